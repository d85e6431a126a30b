#!/usr/bin/env -S python3 -B
"""Check that compatibility.py reports what has outlived its release in a small tree, and nothing else."""
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

CHECK = Path(__file__).resolve().with_name("compatibility.py")
SCHEMA = "sched/shared/state/schema_version.h"
REQUESTS = "core/proto/rpc_methods.h"
ATTRIBUTES = "sched/shared/job/spec/attribute_table.c"
HANDLER = "sched/director/rpc/a.c"
LEVELS = "#define SCHEMA_INITIAL 1u\n#define SCHEMA_OLDEST 9u\n#define SCHEMA_LATEST 9u\n"
TREE = {
    "Makefile": "VERSION := 0.7.0\n",
    "debian/changelog": "".join(f"witan (0.{minor}.0) unstable; urgency=medium\n" for minor in (7, 6, 5, 4)),
    "test/lab/previous": "# Version 0.6.0, state level 9:\nabc1234\n",
    SCHEMA: LEVELS,
    REQUESTS: "",
    ATTRIBUTES: "",
    HANDLER: "",
}
MARKED = {
    "core/a.h": '/* UPGRADE_FROM(0.6.0): the oldest peer.\n * 0.5.0 is refused. */\n#define OLDEST "0.6.0"\n',
    "cli/python/a.py": "flag = True  # UPGRADE_FROM(0.6.0): a director of 0.6.0 tests it\n",
    "net/http/assets/a.js": "// UPGRADE_FROM(0.6.0): delete this,\n// which only 0.6.0 omits.\nlet a;\n",
    "debian/preinst": '# UPGRADE_FROM(0.6.0): raise this.\noldest="0.6.0"\n',
}


def faults(files):
    """The places that the check reports, with these files added to the tree."""
    with tempfile.TemporaryDirectory() as root:
        for name, text in {**TREE, **files}.items():
            path = Path(root, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        result = subprocess.run([sys.executable, CHECK], cwd=root, capture_output=True, text=True)
    assert result.returncode == int(bool(result.stderr)) and "Traceback" not in result.stderr, result.stderr
    return [line.partition(": ")[0] for line in result.stderr.splitlines()]


class Markers(unittest.TestCase):
    def test_markers_of_the_previous_release_pass(self):
        self.assertEqual(faults(MARKED), [])

    def test_beginning_a_release_fails_every_marker_and_the_labs_release(self):
        self.assertCountEqual(faults({**MARKED, "Makefile": "VERSION := 0.8.0\n"}),
                              ["test/lab/previous", *(f"{path}:1" for path in MARKED)])

    def test_marker_of_another_release_fails_even_among_the_readers_of_old_data(self):
        for release in "0.5.0", "0.7.0", "0.6", "":
            self.assertEqual(faults({"sched/shared/old_data/a.c": f"\n/* UPGRADE_FROM({release}): a */\n"}),
                             ["sched/shared/old_data/a.c:2"], release)

    def test_releases_are_ordered_by_number(self):
        self.assertEqual(faults({"Makefile": "VERSION := 0.11.0\n",
                                 "debian/changelog": "witan (0.11.0) a\nwitan (0.10.0) a\nwitan (0.9.0) a\n",
                                 "test/lab/previous": "# Version 0.10.0, state level 9:\n"}), [])


class Levels(unittest.TestCase):
    def test_oldest_level_is_that_of_the_previous_release(self):
        self.assertEqual(faults({"test/lab/previous": "# Version 0.6.0, state level 10:\n"}), [SCHEMA])

    def test_feature_needs_a_level_above_the_oldest(self):
        self.assertEqual(faults({SCHEMA: LEVELS + "#define SCHEMA_TAGS 10u\n"}), [])
        self.assertEqual(faults({SCHEMA: LEVELS + "#define SCHEMA_TAGS  9u\n"}), [SCHEMA])

    def test_gate_needs_a_level_above_the_oldest(self):
        for path, gate in ((REQUESTS, "X(A, .level = %s)"), (ATTRIBUTES, "EXTENSION(4, %s)"),
                           (ATTRIBUTES, ".since = %s,"), (HANDLER, "schema_upgrade_reached(director, %s)")):
            source = "\n".join(gate % level for level in ("9", "1u", "SCHEMA_OLDEST", "0", "10", "SCHEMA_TAGS"))
            self.assertEqual(faults({path: source, SCHEMA: LEVELS + "#define SCHEMA_TAGS 10u\n"}),
                             [f"{path}:{line}" for line in (1, 2, 3)], gate)


class Mentions(unittest.TestCase):
    def test_earlier_release_is_reported(self):
        lines = ["/* As in 0.6.0. */", '"needs 0.4.0"', "v0.1.0", "/* Before 0.5, it did not. */", "Version 0.4 has",
                 'strncmp(name, "0.4.", 4)', 'strverscmp(version, "0.5")', "0.5's rules", "older than 0.6.", "0.5.x"]
        self.assertEqual(faults({"cli/a.c": "\n".join(lines)}), [f"cli/a.c:{n + 1}" for n in range(len(lines))])

    def test_other_numbers_pass(self):
        lines = ["0.7.0", "10.0.4.0", "0.4.0.1", "10.5.0", "x + 0.5", '"like 2 or 0.5"', "umoci 0.4 cannot", "0.4.7",
                 "before 0.5 s have passed", "version=0.0.4", "version 0.45"]
        self.assertEqual(faults({"cli/a.c": "\n".join(lines)}), [])

    def test_readers_of_old_data_may_name_any_release(self):
        self.assertEqual(faults({"sched/shared/old_data/a.h": "/* 0.4.0 wrote these. */\n"}), [])

    def test_marker_covers_only_its_comment_and_one_line_of_code(self):
        for path, source in MARKED.items():
            line = source.count("\n") + 1
            self.assertEqual(faults({path: source + "0.6.0\n/* */\n"}), [f"{path}:{line}"])


if __name__ == "__main__":
    unittest.main()

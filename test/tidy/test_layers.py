#!/usr/bin/env python3
"""Check that layers.py reports each kind of violation, in small trees built with the real compiler."""
import subprocess
import tempfile
import unittest
from pathlib import Path

LAYERS = Path(__file__).resolve().with_name("layers.py")
RULES = "low:\nos*: low\nhigh: low os\npure: strlen\n"
CYCLE = {"low/a.c": "void b(void); void a(void) { b(); }", "low/b.c": "void a(void); void b(void) { a(); }"}


def check(files, rules=RULES):
    files = {"low/base.c": "void base(void) {}", **files}
    with tempfile.TemporaryDirectory() as top:
        for name, text in {**files, "rules": rules}.items():
            Path(top, name).parent.mkdir(parents=True, exist_ok=True)
            Path(top, name).write_text(text + "\n")
        for name in files:
            if name.endswith(".c"):
                subprocess.run(["cc", "-c", name, "-o", name[:-1] + "o"], cwd=top, check=True)
        result = subprocess.run([LAYERS, "rules", ".", *files], cwd=top, capture_output=True, text=True)
    assert result.returncode == bool(result.stderr)
    return result.stderr


class Layers(unittest.TestCase):
    def test_downward_use_passes(self):
        self.assertEqual("", check({"high/a.h": '#include "low/base.h"',
                                    "high/a.c": "void base(void); void a(void) { base(); }"}))

    def test_upward_include_fails(self):
        self.assertIn("may not include high/a.h", check({"low/a.h": '#include "high/a.h"'}))

    def test_upward_call_fails_even_through_an_allowed_header(self):
        files = {"low/a.c": CYCLE["low/a.c"], "high/b.c": "void b(void) {}"}
        self.assertIn("may not use b", check(files, "low: high/b.h\nhigh: low"))

    def test_internal_header_is_private(self):
        self.assertIn("private", check({"high/a.h": '#include "low/internal.h"'}))

    def test_io_needs_a_marked_folder(self):
        source = "#include <unistd.h>\nvoid a(void) { close(0); }"
        self.assertEqual("", check({"os/a.c": source}))
        self.assertIn("close is not listed", check({"low/a.c": source}))
        self.assertIn("may not include os/a.h", check({"high/a.h": '#include "os/a.h"'}))

    def test_only_listed_files_create_processes(self):
        for call in "fork()", "syscall(SYS_clone, 0)":
            files = {"os/a.c": f"#include <sys/syscall.h>\n#include <unistd.h>\nvoid a(void) {{ {call}; }}"}
            self.assertIn("may not create a process", check(files))
            self.assertEqual("", check(files, RULES + "fork: os/a.c"))

    def test_new_folder_needs_a_rule(self):
        self.assertIn("no rule", check({"other/a.h": ""}))

    def test_subfolders_of_a_tree_share_its_rule(self):
        rules = RULES + "tree: low"
        self.assertEqual("", check({"low/x/a.h": '#include "low/y/b.h"', "high/a.h": '#include "low/x/a.h"'}, rules))
        self.assertIn("may not include high/a.h", check({"low/x/a.h": '#include "high/a.h"'}, rules))

    def test_cycle_must_be_listed_exactly(self):
        self.assertIn("call cycle: low/a.c low/b.c", check(CYCLE))
        self.assertEqual("", check(CYCLE, RULES + "cycle low: a b"))
        self.assertIn("no longer exists", check({}, RULES + "cycle low: a b"))


if __name__ == "__main__":
    unittest.main()

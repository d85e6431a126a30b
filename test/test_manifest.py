#!/usr/bin/env -S python3 -B
"""test/manifest agrees with the tree."""
import re
import unittest
from pathlib import Path

from runner.lab_files import LABS, LabFiles, files_below
from runner.manifest import BUILD_TIER, Manifest, matches
from runner.passes import source_files

ROOT = Path(__file__).resolve().parents[1]
MANIFEST = Manifest(ROOT)
ROWS = MANIFEST.rows.values()
LAB_FILES = LabFiles(ROOT)


class RealManifest(unittest.TestCase):
    def test_each_lab_and_vm_suite_has_a_row(self):
        self.assertEqual(LAB_FILES.labs, {row.lab_program for row in ROWS if row.is_lab},
                         "each program in test/lab needs a row in test/manifest, and each row a program")
        suites = {path.stem.removeprefix("test_") for path in ROOT.glob("test/vm/test_*.py")}
        only_on_12 = {"vm13/kubernetes"}  # the release of the example's Dockerfile
        self.assertEqual({f"{kind}/{suite}" for kind in ("vm", "vm13") for suite in suites} - only_on_12,
                         {row.name for row in ROWS if row.name.startswith(("vm/", "vm13/"))})

    def test_each_test_has_a_shard_and_each_lab_a_feature(self):
        self.assertEqual([row.name for row in ROWS if row.tier != BUILD_TIER and not row.shard], [])
        self.assertEqual([row.name for row in ROWS if row.is_lab and not row.page], [],
                         "put a lab's row below a feature's heading, which has page=")

    def test_ci_checks_the_compatibility_promises(self):
        names = ["frozen", "compatibility", "lab/stored-data", "lab/programs",
                 *(row.name for row in ROWS if row.name.startswith("lab/programs-"))]
        self.assertEqual([name for name in names if MANIFEST.rows[name].tier not in ("quick", "ci")], [])

    def test_each_pattern_matches_a_file(self):
        files = sorted(source_files(ROOT))
        patterns = {pattern.removeprefix("!") for row in ROWS for pattern in row.covers + row.required_for + row.inputs
                    if not pattern.startswith(("{B}/", "build/"))}
        self.assertEqual([pattern for pattern in patterns
                          if not (ROOT / pattern).exists() and not any(matches(path, pattern) for path in files)], [])

    def test_a_test_that_runs_a_built_program_has_it_among_its_inputs(self):
        """Otherwise an edit after the build would store the old program's pass under the new sources."""
        self.assertEqual([row.name for row in ROWS if row.builds and not re.search(r"\bmake ", row.command)
                          and not any(path.startswith(("{B}/", "build/")) for path in row.inputs)], [])

    def test_labs_that_use_the_previous_release_wait_for_its_build(self):
        users = {lab for lab in LAB_FILES.labs if re.search(r"\breleases\.previous\(", (ROOT / lab).read_text())}
        self.assertTrue(users)
        self.assertEqual([row.name for row in ROWS if row.lab_program in users and "build/previous" not in row.builds],
                         [], "add builds=previous to these rows")

    def test_the_users_of_each_library_are_known(self):
        used = set().union(*map(LAB_FILES.used_by, LAB_FILES.labs))
        unused = [path for path in files_below(ROOT, "test/lab") - used if not path.endswith((".md", "~", ".swp"))]
        self.assertEqual(unused, [], "a lab must be executable, and runner/lab_files.py must see each use")

    def test_each_subject_links_the_shared_libraries_of_its_labs(self):
        for folder in LAB_FILES.subjects:
            used = set().union(*(LAB_FILES.used_by(lab) for lab in LAB_FILES.labs if lab.startswith(f"{folder}/")))
            shared = {path.name for path in map(Path, used) if path.parent == Path(LABS) and path.suffix == ".py"}
            self.assertEqual({path.name for path in (ROOT / folder).iterdir() if path.is_symlink()}, shared,
                             f"{folder} needs a link to each library in {LABS} that its labs use")


unittest.main()

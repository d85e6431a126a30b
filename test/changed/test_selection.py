#!/usr/bin/python3 -B
"""`make check-changed` picks the right tests for changes to a small repository, and understands the real one."""
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from posixpath import basename

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parent))

from repository import Change, find_base, git, read_change  # noqa: E402
from selection import Selection, select  # noqa: E402
from source_tree import SourceTree  # noqa: E402

MANIFEST = """
lab/* -- test/lab/{NAME} {B}/witan
build/previous build - 1 -- true
gcc quick - 1 covers=* -- true
manual quick - 1 covers=conf/guide -- true
sim quick - 1 covers=core,sched -- true
lives quick - 1 covers=core -- true
sim-fair-share ci - 1 covers=test/sim/fair_share.c -- true
sim-many all - 1 covers=core -- true
lab/expiry ci 5 1
lab/output ci 5 1
lab/mixed ci 5 1 builds=previous covers=cli/cmd required-for=sched/shared/state
lab/slow ci 200 1 covers=cli/cmd
[Workers] covers=sched/worker
lab/outage ci 5 1
lab/soak all 500 1
"""
FILES = {
    ".gitignore": "/build/\n",
    "core/base/crc.h": "",
    "core/base/crc.c": '#include "core/base/crc.h"\n',
    "sched/worker/lease.h": '#include "core/base/crc.h"\n',
    "sched/worker/lease.c": '#include "sched/worker/lease.h"\nlog("job %s: the lease has now expired\\n");\n',
    "sched/worker/os/clock.c": "",
    "cli/cmd/logs.c": "int logs;\n",
    "conf/witan.conf": "",
    "conf/guide/jobs.md": "",
    "test/unit/core/base/test_crc.c": '#include "core/base/crc.h"\n',
    "test/unit/sched/world.h": '#include "sched/worker/lease.h"\n',
    "test/unit/sched/worker/test_exit.c": "",
    "test/unit/net/test_node.c": '#include "test/unit/sched/world.h"\n',
    "test/unit/net/test_settings.c": 'open("conf/witan.conf");\n',
    "test/sim/main.c": '#include "sched/worker/lease.h"\n',
    "test/sim/fair_share.c": "",
    "test/proof/main.c": '#include "core/base/crc.h"\n',
    "sched/shared/state/kv.c": "",
    "sched/shared/state/README.md": "",
    "test/check": '#!/bin/bash\necho "check $* / $TEST / $LINT_ONLY"; exit 3\n',
    "test/manifest": MANIFEST,
    "test/lab/package/levels.py": "",
    "test/lab/previous": "# Version 0.1.0:\nabc123\n",
    "test/lab/proxy.py": "",
    "test/lab/faults.py": "import proxy\n",
}
LAB_PROGRAMS = {
    "expiry": "wait_for_log('lease has now expired')\n",
    "output": "",
    "outage": "from faults import cut\n",
    "mixed": "releases.previous()\n",
    "slow": "",
    "soak": "from package import levels\n",
}


def names(reasons: dict[str, str]) -> set[str]:
    return {basename(path).removesuffix(".c") for path in reasons}


class SmallRepository(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.root)
        git(self.root, "init", "--initial-branch=main")
        for path, text in FILES.items():
            self.write(path, text)
        self.commit()
        for name, text in LAB_PROGRAMS.items():
            self.write(f"test/lab/{name}", text).chmod(0o755)
        self.commit()

    def write(self, path: str, text: str) -> Path:
        file = self.root / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        return file

    def edit(self, *paths: str) -> None:
        for path in paths:
            self.write(path, (self.root / path).read_text() + "edited\n")

    def commit(self, *paths: str) -> None:
        self.edit(*paths)
        git(self.root, "add", "--all")
        git(self.root, "-c", "user.name=test", "-c", "user.email=test@example.org", "-c", "maintenance.auto=false",
            "commit", "--message=change")

    def select(self, *paths: str) -> Selection:
        """The selection if these files were edited too. Their edits are then undone."""
        self.edit(*paths)
        selection = select(SourceTree(self.root), read_change(self.root, "HEAD"))
        if paths:
            git(self.root, "checkout", "--", *paths)
        return selection

    def run_program(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([self.root / "test/changed/run", *arguments], capture_output=True, text=True)

    def install_program(self) -> None:
        shutil.copytree(HERE, self.root / "test/changed")
        shutil.copytree(HERE.parent / "runner", self.root / "test/runner")
        (self.root / "test/check").chmod(0o755)
        self.commit()

    def test_change_has_edited_new_and_deleted_files_and_the_commits_since_the_base(self) -> None:
        git(self.root, "checkout", "-b", "topic")
        self.commit("cli/cmd/logs.c")
        self.edit("core/base/crc.c")
        self.write("cli/new.c", "")
        self.write("build/ignored", "")
        (self.root / "conf/witan.conf").unlink()
        uncommitted = {"core/base/crc.c", "cli/new.c", "conf/witan.conf"}
        self.assertEqual(read_change(self.root, find_base(self.root, None)).paths, uncommitted)
        self.assertEqual(read_change(self.root, find_base(self.root, "main")).paths, uncommitted | {"cli/cmd/logs.c"})
        git(self.root, "branch", "--set-upstream-to=main")
        self.assertEqual(find_base(self.root, None), find_base(self.root, "main"))

    def test_module_picks_the_unit_tests_of_its_folder_and_its_users(self) -> None:
        self.assertEqual(names(self.select("sched/worker/lease.c").unit_tests), {"test_exit", "test_node"})
        self.assertEqual(names(self.select("sched/worker/os/clock.c").unit_tests), {"test_exit"})
        self.assertEqual(names(self.select("core/base/crc.c").unit_tests), {"test_crc"})

    def test_header_or_data_picks_every_unit_test_that_reads_it(self) -> None:
        self.assertEqual(names(self.select("core/base/crc.h").unit_tests), {"test_crc", "test_node"})
        self.assertEqual(names(self.select("test/unit/sched/world.h").unit_tests), {"test_node"})
        self.assertEqual(names(self.select("conf/witan.conf").unit_tests), {"test_settings"})

    def test_simulators_run_for_the_code_that_they_cover(self) -> None:
        for path, parts in (("core/base/crc.c", {"sim", "lives"}), ("sched/worker/lease.c", {"sim"}),
                            ("cli/cmd/logs.c", set())):
            self.assertEqual(self.select(path).parts.keys() & {"sim", "lives", "sim-many"}, parts, path)
        self.assertIn("sim-fair-share", self.select("test/sim/fair_share.c").parts)

    def test_page_picks_the_manual_and_no_tests(self) -> None:
        selection = self.select("conf/guide/jobs.md")
        self.assertIn("manual", selection.parts)
        self.assertEqual((selection.unit_tests, selection.labs), ({}, {}))

    def test_feature_picks_only_its_labs_that_ci_runs(self) -> None:
        self.assertEqual(names(self.select("sched/worker/lease.c").labs), {"outage"})

    def test_reworded_message_picks_the_lab_that_quotes_it(self) -> None:
        self.write("sched/worker/lease.c", FILES["sched/worker/lease.c"].replace("expired", "ended"))
        self.assertEqual(self.select().labs["lab/expiry"], "quotes a changed message")

    def test_library_picks_the_labs_that_use_it_indirectly(self) -> None:
        self.assertEqual(names(self.select("test/lab/proxy.py").labs), {"outage"})

    def test_library_picks_a_user_even_if_that_is_slow_and_outside_ci(self) -> None:
        self.assertEqual(names(self.select("test/lab/package/levels.py").labs), {"soak"})

    def test_required_lab_runs_although_its_release_is_not_built(self) -> None:
        self.assertEqual(names(self.select("sched/shared/state/kv.c").labs), {"mixed"})
        self.assertEqual(self.select("sched/shared/state/README.md").labs, {})

    def test_slow_labs_and_those_of_unbuilt_releases_run_only_if_changed(self) -> None:
        selection = self.select("cli/cmd/logs.c")
        self.assertEqual((selection.labs, names(selection.left_labs)), ({}, {"slow", "mixed"}))
        self.assertEqual(names(self.select("test/lab/slow", "test/lab/mixed", "test/lab/soak").labs),
                         {"slow", "mixed", "soak"})
        self.write("build/previous/abc123/complete", "")
        self.assertEqual(names(self.select("cli/cmd/logs.c").labs), {"mixed"})

    def test_deleted_tests_are_not_picked(self) -> None:
        git(self.root, "rm", "test/lab/soak", "test/unit/net/test_node.c")
        selection = self.select()
        self.assertEqual((selection.unit_tests, selection.labs), ({}, {}))

    def test_program_passes_the_selection_on_and_returns_the_result(self) -> None:
        self.install_program()
        self.edit("sched/worker/os/clock.c")
        result = self.run_program()
        self.assertRegex(result.stdout, "check --mode=debug gcc sim lab/outage unit / unit/sched/worker/test_exit / "
                                        "sched/worker/os/clock.c\n")
        self.assertEqual(result.returncode, 3)
        self.assertEqual(self.run_program("--list").returncode, 0)

    def test_lint_receives_any_file_name_unchanged(self) -> None:
        self.write("test/check", f"#!/bin/sh\nMAKEFLAGS= make --silent --directory='{self.root}' lint\n")
        self.write("Makefile", "lint:\n\tprintf '<%s>' $(LINT_ONLY)\n")
        self.install_program()
        files = sorted(["a b.py", "notes (1).txt", "it's", 'a "b"', "$HOME", "#draft#", "*"])
        for name in files:
            self.write(name, "")
        self.assertIn("".join(f"<{name}>" for name in files), self.run_program().stdout)

    def test_tree_may_be_a_folder_of_a_larger_repository(self) -> None:
        self.edit("sched/worker/lease.c", "cli/cmd/logs.c")
        self.assertEqual(read_change(self.root / "sched", "HEAD").paths, {"worker/lease.c"})

    def test_program_fails_without_a_change_or_with_an_unknown_base(self) -> None:
        self.install_program()
        for base, message in (("HEAD", "nothing has changed"), ("nowhere", "cannot find the changes")):
            result = self.run_program(f"--base={base}")
            self.assertIn(message, result.stderr)
            self.assertEqual(result.returncode, 1)


class RealTree(unittest.TestCase):
    def test_a_change_to_stored_state_or_to_a_lab_picks_its_lab(self) -> None:
        tree = SourceTree(HERE.parents[1])
        for path, lab in (("sched/shared/state/schema_version.h", "lab/upgrade-data"),
                          ("sched/shared/job/records/codec.c", "lab/upgrade-data"),
                          ("sched/shared/auth/records.c", "lab/upgrade-secure"),
                          ("test/lab/jobs/combination/dimensions.py", "lab/combinations/short"),
                          ("test/lab/weather", "lab/weather")):
            self.assertIn(path, tree.files)
            self.assertIn(lab, select(tree, Change({path})).labs, path)


if __name__ == "__main__":
    # Neither the developer's settings nor a surrounding git hook may affect the small repository.
    for variable in [name for name in os.environ if name.startswith("GIT_")]:
        del os.environ[variable]
    os.environ.update(GIT_CONFIG_GLOBAL=os.devnull, GIT_CONFIG_NOSYSTEM="1")
    unittest.main()

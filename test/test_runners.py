#!/usr/bin/env python3
"""test/check and the lab runners must not report success for work that failed or did not run."""
import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

TESTS = Path(__file__).resolve().parent


class Runners(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.root / "test/lab").mkdir(parents=True)
        for name in ("check", "shard", "slice", "allowed-skips", "lab/all", "lab/result", "lab/cluster.py"):
            shutil.copy(TESTS / name, self.root / "test" / name)

    def script(self, name, body):
        path = self.root / "test" / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(f"#!/bin/bash\n{body}\n")
        path.chmod(0o755)

    def run_script(self, name, *arguments, ci="", **variables):
        return subprocess.run([self.root / "test" / name, *arguments], env={**os.environ, "CI": ci, **variables},
                              text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def lab_code(self, body):
        self.script("lab/sample", f'. "$(dirname "$0")/result"\n{body}')
        return self.run_script("lab/sample").returncode

    def test_unknown_part_is_an_error(self):
        for name in ("unitt", "uni.", ""):
            result = self.run_script("check", name)
            self.assertEqual(result.returncode, 64)
            self.assertIn("unknown part", result.stdout)

    def test_named_part_runs_although_it_is_a_long_one(self):
        self.script("vm/run", "exit 0")
        self.assertIn("1 passed, 0 failed", self.run_script("check", "vm").stdout)

    def test_check_fails_if_nothing_passed(self):
        self.script("vm/run", "echo no qemu; exit 77")
        self.assertEqual(self.run_script("check", "vm").returncode, 1)

    def test_second_check_does_not_erase_a_failure_of_the_first(self):
        self.script("dashboard/lint", "exit 0")
        self.script("vm/run", "echo failed >>build/check/ended; test/check dashboard-lint 2>second; exit 0")
        self.assertEqual(self.run_script("check", "vm").returncode, 1)
        self.assertIn("another check is using", (self.root / "second").read_text())
        self.assertEqual(self.run_script("check", "dashboard-lint").returncode, 0)

    def test_check_runs_nothing_if_it_cannot_record_the_results(self):
        (self.root / "build/check/ended").mkdir(parents=True)  # not even root can write this
        self.script("vm/run", "touch ran")
        self.assertIn("cannot write to build/check", self.run_script("check", "vm").stdout)
        self.assertFalse((self.root / "ran").exists())

    def test_ci_allows_only_listed_skips(self):
        self.script("vm/run", "echo 'skipped reboot: no time'")
        self.assertEqual(self.run_script("check", "vm").returncode, 0)
        self.assertEqual(self.run_script("check", "vm", ci="true").returncode, 1)
        (self.root / "test/allowed-skips").write_text("vm/reboot\n")
        self.assertEqual(self.run_script("check", "vm", ci="true").returncode, 0)

    def test_labs_pass_only_if_one_checked_something(self):
        self.script("lab/passes", "echo ok passes: checked")
        self.script("lab/skips", "echo needs root; exit 77")
        self.script("lab/silent", "exit 0")
        for labs, code in (("passes skips", 0), ("skips", 77), ("passes silent", 1), ("", 1), ("passes pases", 64)):
            self.assertEqual(self.run_script("lab/all", "witan", *labs.split()).returncode, code, labs)
        self.assertIn("skipped skips: needs root", self.run_script("lab/all", "witan", "passes", "skips").stdout)

    def test_labs_at_once_each_run_once_and_count(self):
        for name, other, code in (("first", "second", 0), ("second", "first", 1)):
            self.script(f"lab/{name}", f'cd "$(dirname "$0")"; echo >>{name}.ran; echo ok {name}\n'
                        f"timeout 60 sh -c 'until [ -e {other}.ran ]; do sleep 0.01; done' && exit {code}")
        result = self.run_script("lab/all", "witan", LABS_AT_ONCE="2")
        self.assertIn("failed labs: second\nlab: 1 passed, 1 failed", result.stdout)
        self.assertEqual([path.read_text() for path in self.root.glob("test/lab/*.ran")], ["\n", "\n"])

    def test_output_ends_with_the_cause_of_a_failed_lab(self):
        self.script("lab/early", "echo the cause; exit 1")
        self.script("lab/late", "seq 100; echo ok late")
        self.assertIn("early: the cause", self.run_script("lab/all", "witan").stdout.splitlines()[-4:])

    def test_serial_and_parallel_unit_tests_run_once_and_their_failures_count(self):
        self.script("unit/test_a", "")  # creates the folder
        shutil.copy(TESTS / "unit/run", self.root / "test/unit/run")
        self.script("tidy/layers.conf", "gossip: core/base")
        programs = [self.root / "test/unit" / name for name in ("test_a", "gossip/test_b")]
        for failing in programs:
            for program in programs:
                self.script(program, 'echo >>"$0.ran"; echo "[==========] 1 test(s) run."\n'
                            f'echo "[  PASSED  ] 1 test(s)."; exit {int(program == failing)}')
            result = self.run_script("unit/run", self.root / "logs", *programs)
            self.assertEqual(result.returncode, 1)
            self.assertEqual(re.findall(r"--- \S*(test_.): code 1", result.stdout), [failing.name])
        self.assertEqual([path.read_text() for path in self.root.rglob("*.ran")], ["\n\n", "\n\n"])

    def test_long_unit_tests_exist(self):
        names = [line for line in (TESTS / "unit/long").read_text().splitlines() if not line.startswith("#")]
        self.assertEqual([name for name in names if not (TESTS.parent / f"{name}.c").exists()], [])

    def test_shards_cover_every_part_but_the_shortened_ones_of_ci(self):
        parts = set(re.findall(r"(?m)^\t+part (\S+)", (TESTS / "check").read_text()))
        rows = [line.split() for line in (TESTS / "shards").read_text().splitlines() if not line.startswith("#")]
        self.assertEqual({word for row in rows for word in row[2:] if "=" not in word},
                         parts - {"swim-build", "deb-build"})

    def test_failed_shard_fails_the_run_and_the_others_still_run(self):
        (self.root / "test/shards").write_text("vm 2 VM=12 vm\n")
        self.script("vm/run", '[ "$SLICE $1" = "2/2 12" ]')
        result = self.run_script("shard")
        self.assertRegex(result.stdout, r"FAILED +shard vm-1 .*\nok +shard vm-2")
        self.assertEqual(result.returncode, 1)
        self.assertEqual(self.run_script("shard", "vm-2").returncode, 0)
        self.assertEqual(self.run_script("shard", "vm-3").returncode, 64)

    def test_slices_run_each_lab_once(self):
        for name in "abcde":
            self.script(f"lab/{name}", f"echo ok {name}")
        output = "".join(self.run_script("lab/all", "witan", SLICE=f"{i}/3").stdout for i in (1, 2, 3))
        self.assertEqual(sorted(re.findall(r"ok (\w)", output)), list("abcde"))

    def test_failure_reaches_the_exit_code(self):
        self.assertEqual(self.lab_code("at_exit false"), 0)
        for body in ("at_exit true; exit 1", "end() { exit 0; }; at_exit end; exit 1", "(record_failure); true",
                     "record_failure & wait", "record_failure | cat; exit 77", "! misspelled_check"):
            self.assertEqual(self.lab_code(body), 1, body)

    def test_failure_in_a_thread_ends_a_python_lab(self):
        self.script("lab/sample", 'cd "$(dirname "$0")" && python3 -B -c "import cluster, threading\n'
                    't = threading.Thread(target=lambda: 1 / 0); t.start(); t.join()"')
        self.assertEqual(self.run_script("lab/sample").returncode, 1)

    def test_no_lab_sets_its_own_exit_trap(self):
        for path in (TESTS / "lab").iterdir():
            if path.is_file() and path.name not in ("all", "result"):
                self.assertIsNone(re.search(r"(?m)^\s*trap .*EXIT", path.read_text()), f"{path}: use at_exit")


unittest.main()

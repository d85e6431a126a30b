#!/usr/bin/env -S python3 -B
"""Editing or removing a released lab does not hide a break. Only a waiver changes what that lab asserts."""
import subprocess
import unittest

from runner_fixture import SmallTree

LABS = ["build/abc1234 build 1 0 -- true", "lab/greeting ci 1 0", "lab/long all 1 0"]
ASSERTION = "grep -q hello product || exit 1"
WAIVER = f"test/lab/greeting: prose: the greeting is shorter\n-{ASSERTION}\n+grep -q hi product || exit 1\n"


class Contract(SmallTree):
    def setUp(self):
        super().setUp()
        self.write("product", "hello")
        self.script("lab/greeting", f"{ASSERTION}\necho ok greeting")
        self.script("lab/long", "from package import module")
        self.write("test/lab/package/module.py", "import library")
        self.write("test/lab/library.py", 'Path(__file__).with_name("cases.txt")')
        self.write("test/lab/cases.txt", "")
        self.manifest(*LABS)
        self.release = subprocess.check_output(
            "git init -q -b main && git add test && git -c user.name=test -c user.email= -c maintenance.auto=false "
            "commit -qm release && git rev-parse HEAD", shell=True, cwd=self.root, env=self.environment, text=True)
        self.waive("")

    def waive(self, text):
        self.write("test/contract/waivers", f"release {self.release}{text}")

    def contracts(self, tier):
        return [name for name in self.listed(tier) if name.startswith("contract/")]

    def test_released_lab_runs_in_its_tier_once_it_or_a_library_has_changed(self):
        self.assertEqual(self.contracts("all"), [])
        self.write("test/lab/cases.txt", "fewer cases")
        self.assertEqual((self.contracts("ci"), self.contracts("all")), ([], ["contract/long"]))

    def test_moved_lab_runs_twice_only_if_it_differs(self):
        self.write("test/lab/subject/cluster.py", "")
        (self.root / "test/lab/greeting").rename(self.root / "test/lab/subject/greeting")
        self.assertEqual(self.contracts("ci"), [])
        self.script("lab/subject/greeting", "echo ok greeting")
        self.assertIn("2 passed", self.check("ci"))
        self.write("product", "bye")
        self.assertIn("FAILED   contract/greeting", self.check("ci", code=1))

    def test_lab_without_a_row_runs_in_ci(self):
        self.manifest(*LABS[:2])
        self.assertEqual(self.contracts("ci"), ["contract/long"])

    def test_edited_lab_fails_as_released_until_a_waiver_allows_the_change(self):
        if subprocess.run(["unshare", "--mount", "true"], capture_output=True).returncode != 0:
            print("\nskipped released-lab: needs root and mount namespaces")
            self.skipTest("needs root")
        self.write("product", "hi")
        self.script("lab/greeting", "echo ok nothing")
        self.assertIn("failed: contract/greeting\n", self.check("ci", code=1))
        self.waive(WAIVER)
        self.assertIn("ok       contract/greeting", self.check("ci"))
        self.write("product", "")
        self.check("ci", code=1)

    def test_lab_that_equals_its_waived_version_runs_once(self):
        self.script("lab/greeting", "grep -q hi product || exit 1\necho ok greeting")
        self.waive(WAIVER)
        self.assertEqual(self.contracts("all"), [])

    def test_waiver_needs_a_kind_a_reason_and_one_place(self):
        for text, message in ((WAIVER.replace("prose", "break"), "unknown kind"),
                              (WAIVER.replace("the greeting is shorter", ""), "expected"),
                              (WAIVER.replace("hello", "hullo"), "0 times"),
                              (WAIVER.replace("lab/greeting", "lab/absent"), "has no file"),
                              (WAIVER.replace("lab/greeting", "../product"), "expected"),
                              (WAIVER.replace("\n-", "\n+"), "must quote"),
                              (WAIVER + "-more\n" * 8, "at most 8 lines")):
            self.waive(text)
            self.assertRegex(self.check("ci", code=64), f"waivers:2: .*{message}")

    def test_ci_fails_without_the_release(self):
        self.write("test/contract/waivers", "release 0000000")
        self.assertIn("history has commit 0000000", self.check("ci", CI="true", code=1))

    def test_released_lab_is_skipped_with_the_error_of_git(self):
        self.assertIn("not a git repository", self.check("contract/greeting", GIT_DIR="/dev/null/x", code=1))


unittest.main()

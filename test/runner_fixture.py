"""A small tree with the real test/check, for the tests of the runner."""
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

TESTS = Path(__file__).resolve().parent
LAB_DEFAULTS = "lab/* inputs=*,!test,!*.md,{B}/witan* -- {LAB} {B}/witan\n"


class SmallTree(unittest.TestCase):
    def setUp(self):
        self.root = Path(tempfile.mkdtemp(prefix="a tree "))
        self.addCleanup(shutil.rmtree, self.root)
        for name in ("check", "lab/result", "lab/cluster.py"):
            shutil.copy(TESTS / name, self.write(f"test/{name}", ""))
        shutil.copytree(TESTS / "runner", self.root / "test/runner")
        self.write("build/ran", "")
        self.environment = {"PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}", "CPUS": "2",
                            "HOME": str(self.root / "build")}

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def script(self, name, body):
        self.write(Path("test", name), f"#!/bin/bash\n{body}\n").chmod(0o755)

    def manifest(self, *lines):
        self.write("test/manifest", LAB_DEFAULTS + "\n".join(lines) + "\n")

    def run_script(self, name, *arguments, **variables):
        return subprocess.run([self.root / "test" / name, *arguments], env={**self.environment, **variables},
                              text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def check(self, *arguments, code=0, **variables):
        result = self.run_script("check", *arguments, **variables)
        self.assertEqual(result.returncode, code, result.stdout)
        return result.stdout

    def listed(self, *arguments, **variables):
        return [line.split()[0] for line in self.check("--list", *arguments, **variables).splitlines()[1:-1]]

    def take_runs(self):
        """The words that tests have appended to build/ran since the last call."""
        words = (self.root / "build/ran").read_text().split()
        self.write("build/ran", "")
        return words

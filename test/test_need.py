#!/usr/bin/env python3
"""test/need on machines with apt, with dnf and with neither. pkg-config and the compiler are real."""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

DEPENDENCIES = """
build cc              gcc,libc6-dev gcc,glibc-devel
build pkg-config      pkg-config    pkgconf-pkg-config
build stdio.h         libc6-dev     glibc-devel
build one.pc>=2       libone-dev    one-devel
build new.pc|old.pc   libtwo-dev    two-devel
check some-program    some-deb      some-rpm
lab - first second
"""


class Need(unittest.TestCase):
    def setUp(self):
        self.root = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.root)
        for name in "bin", "test":
            (self.root / name).mkdir()
        shutil.copy(Path(__file__).with_name("need"), self.root / "test")
        (self.root / "test/dependencies").write_text(DEPENDENCIES)
        for name in "cp", "dirname", "env", "grep", "mkdir", "sed", "sh", "tail", "tr", "true":
            (self.root / "bin" / name).symlink_to(shutil.which(name))
        for name in "cc", "pkg-config":
            self.program(name, f"PATH='{os.environ['PATH']}' exec {name} \"$@\"")
        self.program("id", "echo 0")
        self.library("old.pc", 1)
        self.library("available", 2)

    def program(self, name, script):
        (self.root / "bin" / name).write_text(f"#!/bin/sh\n{script}\n")
        (self.root / "bin" / name).chmod(0o755)

    def library(self, name, version):
        (self.root / name).write_text(f"Name: x\nDescription: x\nVersion: {version}\n")

    def manager(self, name):
        self.program(name, f'echo {name} "$@" >>calls; [ "$1" = install ] && cp available one.pc')
        if name == "apt-get":
            self.program("dpkg-query", 'case $4 in dpkg | first) echo install ok installed ;; esac')

    def calls(self):
        path = self.root / "calls"
        return path.read_text().splitlines() if path.exists() else []

    def need(self, *arguments, code=0, **variables):
        result = subprocess.run([self.root / "test/need", *arguments], text=True, stdin=subprocess.DEVNULL,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                env={"PATH": self.root / "bin", "PKG_CONFIG_LIBDIR": self.root, **variables})
        self.assertEqual(result.returncode, code, result.stdout)
        return result.stdout

    def test_complete_machine_needs_no_package_manager(self):
        self.library("one.pc", 2)
        self.assertEqual(self.need("build") + self.need("--check", "build"), "")

    def test_flags_are_parsed_as_in_a_recipe(self):
        self.library("one.pc", 2)
        self.need("build", CPPFLAGS="-DX='a b'")

    def test_without_a_package_manager_only_what_is_missing_is_named(self):
        self.assertRegex(self.need("build", code=69),
                         r"\Amissing: one>=2 \(\S+/pkg-config may not see .*\ninstall them .*PKG_CONFIG_PATH")

    def test_library_is_not_called_missing_for_lack_of_a_tool(self):
        self.manager("dnf")
        for name in "cc", "pkg-config":
            (self.root / "bin" / name).unlink()
        self.assertEqual(self.need("--check", "build"), "missing cc pkg-config; run: dnf install gcc glibc-devel "
                         "pkgconf-pkg-config one-devel two-devel\n")

    def test_dnf_installs_what_is_missing(self):
        self.manager("dnf")
        self.program("apt-get", "exit 1")  # without Debian's package database
        self.assertEqual(self.need("build"), "Installing one-devel\n")
        self.assertEqual(self.calls(), ["dnf install one-devel -y"])

    def test_apt_installs_even_if_its_update_fails(self):
        self.manager("apt-get")
        self.need("build", "lab")
        self.assertEqual(self.calls(),
                         ["apt-get update -q", "apt-get install --no-install-recommends libone-dev second -y"])

    def test_user_installs_through_sudo_or_is_told_the_command(self):
        self.manager("dnf")
        self.program("id", "echo 1000")
        self.assertIn("run: sudo dnf install one-devel\n", self.need("build", code=69))
        self.program("sudo", 'shift; echo sudo "$1" >>calls; exec "$@"')
        self.assertIn("run: sudo dnf install one-devel\n", self.need("build", code=69, DEPS="no"))
        self.need("build", code=69, DEPS="0")
        self.assertEqual(self.calls(), [])
        self.need("build")
        self.assertEqual(self.calls(), ["sudo true", "sudo dnf", "dnf install one-devel -y"])

    def test_failed_installation_shows_the_cause(self):
        self.program("dnf", "echo No match for one-devel; exit 1")
        self.assertRegex(self.need("build", code=69), r"(?s)No match for one-devel.*missing: one>=2")

    def test_package_that_is_too_old_is_refused(self):
        self.manager("dnf")
        self.library("available", 1)
        self.assertRegex(self.need("build", code=69), r"missing: one>=2.*\n.*too old")

    def test_program_that_is_too_old_is_refused(self):
        (self.root / "test/dependencies").write_text("build cc>=16 gcc gcc\nbuild cmake>=4.4 cmake cmake\n")
        self.program("cc", "echo 'cc (Debian 12.2.0-14+deb12u1) 12.2.0'")
        self.program("cmake", "echo cmake version 4.3.9")
        self.assertRegex(self.need("build", code=69), r"missing: cc>=16 cmake>=4.4 .*installation.md")
        self.program("clang", "echo Debian clang version 18.1.8")
        self.assertIn("missing: cc>=16", self.need("build", code=69, CC="clang"))
        self.program("new-cc", "echo 'gcc (GCC) 16.1.1 20260501 (Red Hat 16.1.1-1)'")
        self.program("cmake", "echo cmake version 4.10.0")
        self.assertEqual(self.need("build", CC="new-cc"), "")

    def test_tests_go_on_without_their_programs(self):
        self.library("one.pc", 2)
        self.assertRegex(self.need("build", "check", "lab"), r"(?s)Debian .*: lab\nmissing: some-program\n")


unittest.main()

"""The hash of a test's inputs, under which `make check-all` remembers that it has passed."""
from __future__ import annotations

import glob
import hashlib
import os
import re
import subprocess
from pathlib import Path

from .lab_files import LabFiles, files_below
from .manifest import MANIFEST, Row, matches

PASSES = Path("build/passes")
NOT_SOURCES = {"build", ".git", ".cache", "compile_commands.json"}
# These choose the tests or describe the login, and may differ when a run is continued.
IGNORED_VARIABLES = re.compile(r"CHECK|CHECK_LOGS|CPUS|DEPS|LAB|LABS_AT_ONCE|SHARD|TIER|VM|MAKE\w*|MFLAGS|"
                               r"COLUMNS|DISPLAY|LINES|OLDPWD|SHLVL|TERM|(DBUS|SSH|SUDO|TMUX|XDG)\w*")
TOOL_VERSIONS = "uname -rm; dpkg-query -W || rpm -qa | sort; ${CC:-cc} --version; python3 --version; node --version"


def source_files(root: Path) -> set[str]:
    return {path for name in os.listdir(root) if name not in NOT_SOURCES for path in files_below(root, name)}


def environment_hash(root: Path) -> str:
    """Covers the user, the kernel, the installed packages, and each variable that the Makefile or a script names."""
    scripts = [path for path in files_below(root, "test") | files_below(root, "Makefile")
               if not path.endswith((".c", ".h", ".md"))]
    words = {word for path in scripts for word in re.findall(rb"\b[A-Z]\w*", (root / path).read_bytes())}
    variables = sorted((name, value) for name, value in os.environ.items()
                       if os.fsencode(name) in words and not IGNORED_VARIABLES.fullmatch(name))
    tools = subprocess.run(["sh", "-c", TOOL_VERSIONS], capture_output=True).stdout
    return hashlib.sha256(ascii((os.geteuid(), variables, tools)).encode()).hexdigest()


def input_files(root: Path, row: Row) -> set[str]:
    """A pattern adds files, or with ! removes them. A lab adds its libraries, and the pages that these name."""
    sources = source_files(root)
    paths: set[str] = set()
    for pattern in row.inputs or ["*"]:
        if pattern.startswith("!"):
            paths = {path for path in paths if not matches(path, pattern[1:])}
        elif found := {path for path in sources if matches(path, pattern)}:
            paths |= found
        elif built := {file for path in glob.glob(os.path.join(glob.escape(str(root)), pattern))
                       for file in files_below(root, path)}:
            paths |= built
        else:  # its pass would outlast any change
            raise FileNotFoundError(f"inputs={pattern} matches no file; correct line {row.line} of {MANIFEST}")
    if row.lab_program:
        libraries = LabFiles(root).used_by(row.lab_program)
        text = "".join((root / path).read_text(errors="replace") for path in libraries)
        pages = tuple(re.findall(r"([\w/-]*\.md)[\"']", text))
        paths |= libraries | {path for path in sources if path.endswith(pages)}
    return paths


def modification_times(root: Path, row: Row) -> dict[str, int]:
    """Unlike a hash, these also show a file that was changed and then restored."""
    return {path: (root / path).stat().st_mtime_ns for path in input_files(root, row)}


def inputs_hash(root: Path, row: Row, environment: str) -> str:
    digest = hashlib.sha256(ascii((row.name, row.command, environment)).encode())
    for path in sorted(input_files(root, row)):
        content = (root / path).read_bytes()
        digest.update(ascii((path, os.access(root / path, os.X_OK), len(content))).encode())
        digest.update(content)
    return digest.hexdigest()

"""Finds the labs of a tree, and the files under test/ that each of them uses."""
from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterable
from pathlib import Path

TOOLS = {"all", "build-previous", "judge", "line"}  # programs in test/lab, now or in a release, that are not labs
COMMENT = re.compile(r'(?m)\A(#!.*\n)?"""(?s:.*?)"""|^\s*(# |//).*')  # including a module's docstring
IMPORT = re.compile(r"(?m)^\s*(?:from (\w+)[\w.]* import|import ([\w, ]+))")
# In a shell script, after its own folder. In Python, a file name with an extension.
NEIGHBOUR = re.compile(r'(?:\)"?|\$here"?)/([\w./-]+)|["\']([\w-]+\.\w+)["\']')
FROM_ROOT = re.compile(r"\btest/[\w./-]*\w")


def reachable(starts: Iterable[str], neighbours: Callable[[str], Iterable[str]]) -> set[str]:
    seen = set(starts)
    pending = list(seen)
    while pending:
        new = set(neighbours(pending.pop())) - seen
        seen |= new
        pending += new
    return seen


def files_below(root: Path, path: str) -> set[str]:
    """The file itself, or the files of the folder. It may be missing."""
    if (root / path).is_file():
        return {path}
    return {os.path.relpath(file, root) for file in (root / path).rglob("*")
            if file.is_file() and "__pycache__" not in file.parts}


class LabFiles:
    """All files are named by their path from the root."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.labs = {f"test/lab/{path.name}" for path in (root / "test/lab").iterdir()
                     if path.is_file() and os.access(path, os.X_OK) and path.name not in TOOLS}
        self.references: dict[str, set[str]] = {}

    def direct_references(self, path: str) -> set[str]:
        """The files that this one imports, sources, runs or reads. Naming a folder counts for all its files."""
        if path not in self.references:
            text = COMMENT.sub("", (self.root / path).read_text(errors="replace"))
            modules = re.findall(r"\w+", " ".join(map("".join, IMPORT.findall(text))))
            names = [f"{module}.py" for module in modules] + list(map("".join, NEIGHBOUR.findall(text)))
            names += [module for module in modules if (self.root / "test/lab" / module).is_dir()]
            paths = {os.path.normpath(f"test/lab/{name}") for name in names} | set(FROM_ROOT.findall(text))
            self.references[path] = {file for other in paths if other.startswith("test/") and other != "test/lab"
                                     for file in files_below(self.root, other) if not file.endswith(".md")}
        return self.references[path]

    def used_by(self, lab: str) -> set[str]:
        """The lab and its libraries. An empty name, which would mean the whole tree, has none."""
        return reachable(files_below(self.root, lab), self.direct_references) if lab else set()

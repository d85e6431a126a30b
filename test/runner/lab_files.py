"""Finds the labs of a tree, and the files under test/ that each of them uses.

A lab is in test/lab, or in a subject's folder below it. That has a link to each shared library that its labs use.
"""
from __future__ import annotations

import os
import re
from collections.abc import Callable, Iterable
from pathlib import Path

LABS = "test/lab"
TOOLS = {"build-previous", "judge", "line"}  # programs in test/lab that are not labs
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
    """The file itself, or the files of the folder, with links resolved. It may be missing."""
    files = [root / path] if (root / path).is_file() else (root / path).rglob("*")
    return {os.path.relpath(file.resolve(), root.resolve()) if file.is_symlink() else os.path.relpath(file, root)
            for file in files if file.is_file() and "__pycache__" not in file.parts}


def subject_folders(root: Path) -> list[str]:
    return sorted(f"{LABS}/{link.parent.name}" for link in (root / LABS).glob("*/cluster.py"))


def find_lab(root: Path, name: str) -> str:
    """The path of the lab with this name, whether or not it exists."""
    paths = (f"{folder}/{name}" for folder in subject_folders(root))
    return next((path for path in paths if (root / path).is_file()), f"{LABS}/{name}")


class LabFiles:
    """All files are named by their path from the root."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.subjects = subject_folders(root)
        self.labs = {f"{folder}/{path.name}" for folder in (LABS, *self.subjects) for path in (root / folder).iterdir()
                     if path.is_file() and not path.is_symlink() and os.access(path, os.X_OK)
                     and path.name not in TOOLS}
        self.references: dict[str, set[str]] = {}

    def folder_of(self, path: str) -> str:
        """Where the file's imports and neighbours are."""
        return next((folder for folder in self.subjects if path.startswith(f"{folder}/")), LABS)

    def direct_references(self, path: str) -> set[str]:
        """The files that this one imports, sources, runs or reads. Naming a folder counts for all its files."""
        if path not in self.references:
            text = COMMENT.sub("", (self.root / path).read_text(errors="replace"))
            modules = re.findall(r"\w+", " ".join(map("".join, IMPORT.findall(text))))
            names = [f"{module}.py" for module in modules] + list(map("".join, NEIGHBOUR.findall(text)))
            folder = self.folder_of(path)
            names += [module for module in modules if (self.root / folder / module).is_dir()]
            paths = {os.path.normpath(f"{folder}/{name}") for name in names} | set(FROM_ROOT.findall(text))
            paths -= {LABS, *self.subjects}
            self.references[path] = {file for other in paths if other.startswith("test/")
                                     for file in files_below(self.root, other) if not file.endswith(".md")}
        return self.references[path]

    def used_by(self, lab: str) -> set[str]:
        """The lab and its libraries. An empty name, which would mean the whole tree, has none."""
        return reachable(files_below(self.root, lab), self.direct_references) if lab else set()

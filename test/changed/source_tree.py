"""What the source tree says about its tests: where they are, what they include, and how long labs take."""
import os
import re
import statistics
from collections import defaultdict
from collections.abc import Callable, Iterable
from pathlib import Path
from posixpath import basename, dirname

PRODUCT = ("core/", "gossip/", "discovery/", "sched/", "net/", "cli/")
LAB_TIMES = "test/changed/lab-times"


def is_c(path: str) -> bool:
    return path.endswith((".c", ".h"))


def reachable(starts: Iterable[str], neighbours: Callable[[str], Iterable[str]]) -> set[str]:
    seen = set(starts)
    pending = list(seen)
    while pending:
        new = set(neighbours(pending.pop())) - seen
        seen |= new
        pending += new
    return seen


class SourceTree:
    """Files, labs and unit tests are all named by their path from the root."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.texts: dict[str, str] = {}
        self.files = {str(path.relative_to(root)) for folder in (*PRODUCT, "test", "conf")
                      for path in (root / folder).rglob("*") if path.is_file() and "__pycache__" not in path.parts}
        self.unit_tests = {path for path in self.files if re.fullmatch(r"test/unit/.*/test_\w+\.c", path)}
        self.lab_files = {path for path in self.files if path.startswith("test/lab/")}
        tools, = re.findall(r"(?m)^tools='(.*)'", self.text("test/lab/all"))
        self.labs = {path for path in self.lab_files if dirname(path) == "test/lab"
                     and os.access(root / path, os.X_OK) and basename(path) not in tools.split()}
        lists = re.findall(r"(?m)^\s*labs\+?=\(([^)]*)\)", self.text("test/check"))
        self.ci_labs = {f"test/lab/{name}" for name in " ".join(lists).split()}
        self.ci_parts = " ".join(re.findall(r"(?m)^\s*only\+?='([^']*)'", self.text("test/check"))).split()
        times = re.findall(r"(?m)^(\S+) (\d+)$", self.text(LAB_TIMES))
        self.lab_times = {name: int(seconds) for name, seconds in times}
        self.includes: dict[str, set[str]] = defaultdict(set)
        self.included_by: dict[str, set[str]] = defaultdict(set)
        self.read_includes()

    def text(self, path: str) -> str:
        if path not in self.texts:
            self.texts[path] = (self.root / path).read_text(errors="replace")
        return self.texts[path]

    def read_includes(self) -> None:
        """The compiler's .d files would only cover what has been built."""
        for path in filter(is_c, self.files):
            for name in re.findall(r'(?m)^#include "([^"]+)"', self.text(path)):
                header = name if "/" in name else f"{dirname(path)}/{name}"
                self.includes[path].add(header)
                self.included_by[header].add(path)

    def includers(self, header: str, within: str = "") -> set[str]:
        """The files that include `header`, directly or through others, if all their paths start with `within`."""
        return reachable([header], lambda path: (other for other in self.included_by[path] if other.startswith(within)))

    def linked_folders(self, folder: str) -> set[str]:
        """The folders whose code the program in `folder` may use."""
        uses: dict[str, set[str]] = defaultdict(set)
        for path, headers in self.includes.items():
            uses[dirname(path)].update(map(dirname, headers))
        return reachable([folder], uses.__getitem__)

    def unit_tests_beside(self, path: str) -> set[str]:
        """The unit tests of the file's folder, or else of the nearest folder above it that has any."""
        folder = dirname("test/unit/" + path.removeprefix("test/unit/"))
        while folder != "test/unit":
            found = {test for test in self.unit_tests if dirname(test) == folder}
            if found:
                return found
            folder = dirname(folder)
        return set()

    def containing(self, text: str, paths: Iterable[str]) -> set[str]:
        return {path for path in paths if text in self.text(path)}

    def direct_users(self, path: str) -> set[str]:
        """The files of test/lab that import, source, run or name this file."""
        if not path.startswith("test/lab/"):
            return self.containing(path, self.lab_files)
        name = path.removeprefix("test/lab/")
        module = name.removesuffix(".py")
        use = re.compile(rf"(import|from) {re.escape(module)}\b|/{re.escape(name)}(?![\w.-])")
        return {other for other in self.containing(module, self.lab_files) if use.search(self.text(other))}

    def labs_using(self, path: str) -> set[str]:
        return reachable([path], lambda file: () if file in self.labs else self.direct_users(file)) & self.labs

    def feature_labs(self, path: str) -> set[str]:
        """The labs of the features that test/INDEX.md gives for the file's folder."""
        labs = set()
        for row in self.text("test/INDEX.md").splitlines():
            if any(path.startswith(f"{folder}/") for folder in re.findall(r"\(unit/([^)]+)\)", row)):
                labs |= {f"test/{lab}" for lab in re.findall(r"\((lab/[^)]+)\)", row)}
        return labs

    def lab_seconds(self, lab: str) -> int:
        """A lab without a recorded time counts as an average one."""
        return self.lab_times.get(basename(lab), round(statistics.mean(self.lab_times.values())))

    def needs_unbuilt_release(self, lab: str) -> bool:
        """Building an earlier release takes minutes, which the recorded times leave out."""
        if not re.search("previous_release|build-previous", self.text(lab)):
            return False
        releases = re.findall(r"(?m)^\w+$", self.text("test/lab/previous"))
        named = [commit for commit in releases if commit in self.text(lab)]
        if not named or "chosen_commit" in self.text(lab):
            named = releases
        return not all((self.root / "build/previous" / commit / "complete").exists() for commit in named)

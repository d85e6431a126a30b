"""What the source tree says about its tests: where they are, and what they include."""
import re
from collections import defaultdict
from collections.abc import Iterable
from pathlib import Path
from posixpath import dirname

from runner.lab_files import LabFiles, files_below, reachable
from runner.manifest import Manifest, Row

PRODUCT = ("core/", "gossip/", "discovery/", "sched/", "net/", "cli/")


def is_c(path: str) -> bool:
    return path.endswith((".c", ".h"))


class SourceTree:
    """Files and unit tests are named by their path from the root, and labs as in the manifest."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.texts: dict[str, str] = {}
        self.files = {path for folder in (*PRODUCT, "test", "conf") for path in files_below(root, folder)}
        self.unit_tests = {path for path in self.files if re.fullmatch(r"test/unit/.*/test_\w+\.c", path)}
        self.manifest = Manifest(root)
        self.labs = {name: row for name, row in self.manifest.rows.items() if row.is_lab}
        self.ci_labs = {name for name, row in self.labs.items() if row.is_within("ci")}
        lab_files = LabFiles(root)
        self.files_of_lab = {name: lab_files.used_by(row.lab_program) for name, row in self.labs.items()}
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

    def unit_tests_beside(self, path: str) -> set[str]:
        """The unit tests of the file's folder, or else of the nearest folder above it that has any."""
        # The tests of sched/worker/keeper and its like are one level higher.
        part = re.match(r"sched/(?:shared|files|worker)/(\w+/)", path)
        if part and any(test.startswith(f"test/unit/sched/{part[1]}") for test in self.unit_tests):
            path = "sched/" + path[part.start(1):]
        folder = dirname("test/unit/" + path.removeprefix("test/unit/"))
        while folder != "test/unit":
            found = {test for test in self.unit_tests if dirname(test) == folder}
            if found:
                return found
            folder = dirname(folder)
        return set()

    def containing(self, text: str, paths: Iterable[str]) -> set[str]:
        return {path for path in paths if text in self.text(path)}

    def labs_containing(self, text: str) -> set[str]:
        """The labs that have this text, themselves or in a library."""
        files = self.containing(text, set().union(*self.files_of_lab.values()))
        return {lab for lab, used in self.files_of_lab.items() if used & files}

    def labs_using(self, path: str) -> set[str]:
        return {lab for lab, used in self.files_of_lab.items() if path in used}

    def needs_unbuilt_release(self, row: Row) -> bool:
        """Building the previous release takes minutes, which the lab's cost leaves out."""
        commit = re.findall(r"(?m)^\w+$", self.text("test/lab/previous"))[0]
        return "build/previous" in row.builds and not (self.root / "build/previous" / commit / "complete").exists()

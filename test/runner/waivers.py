"""Reads a file of waivers, and applies it to a release's tests. test/contract/waivers describes the format."""
from __future__ import annotations

import re
from dataclasses import dataclass, field
from pathlib import Path

from .manifest import UsageError

KINDS = ("prose", "version", "internal", "wrong-result", "compatible-change")
LINES_MAX = 8  # a waiver is for one assertion


@dataclass
class Waiver:
    place: str
    path: str
    old: list[str] = field(default_factory=list)
    new: list[str] = field(default_factory=list)

    def apply(self, tree: Path) -> None:
        file = tree / self.path
        if not file.is_file():
            raise UsageError(f"{self.place}: the release has no file {self.path}")
        lines = file.read_text().split("\n")
        starts = [start for start in range(len(lines)) if lines[start:start + len(self.old)] == self.old]
        if len(starts) != 1:
            raise UsageError(f"{self.place}: the release's {self.path} has these lines {len(starts)} times, not once; "
                             "copy whole lines with their indentation, and add context if they are not unique")
        lines[starts[0]:starts[0] + len(self.old)] = self.new
        file.write_text("\n".join(lines))


def parse_heading(place: str, line: str) -> Waiver:
    heading = re.fullmatch(r"(test/\S+): +(\S+): +\S.*", line)
    if not heading or ".." in Path(heading[1]).parts:
        raise UsageError(f'{place}: expected "test/FILE: KIND: REASON", or below that a line that starts with -, + '
                         "or a space")
    if heading[2] not in KINDS:
        raise UsageError(f'{place}: unknown kind "{heading[2]}"; the kinds are {", ".join(KINDS)}')
    return Waiver(place, heading[1])


def read_waivers(path: Path) -> tuple[str, list[Waiver]]:
    """Returns the release's commit too."""
    commit = ""
    waivers: list[Waiver] = []
    for number, line in enumerate(path.read_text(encoding="utf-8-sig", errors="replace").split("\n"), 1):
        if not line.strip() or line.startswith("#"):
            continue
        if not commit:
            release = re.fullmatch(r"release +([0-9a-f]{7,40})\s*", line)
            if not release:
                raise UsageError(f'{path}:{number}: expected "release COMMIT"')
            commit = release[1]
        elif line[0] in "-+ " and waivers:
            if line[0] != "+":
                waivers[-1].old.append(line[1:])
            if line[0] != "-":
                waivers[-1].new.append(line[1:])
        else:
            waivers.append(parse_heading(f"{path}:{number}", line))
    if not commit:
        raise UsageError(f'{path}: expected "release COMMIT"')
    for waiver in waivers:
        if not waiver.old or waiver.old == waiver.new:
            raise UsageError(f"{waiver.place}: a waiver must quote a line of the release, and change something")
        if max(len(waiver.old), len(waiver.new)) > LINES_MAX:
            raise UsageError(f"{waiver.place}: a waiver changes one assertion, in at most {LINES_MAX} lines")
    return commit, waivers

"""Reads test/manifest, and updates the costs in it."""
from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from fnmatch import fnmatchcase
from pathlib import Path

from .lab_files import find_lab

MANIFEST = "test/manifest"
TIERS = ("quick", "ci", "all", "release")  # each includes those before it
BUILD_TIER = "build"  # a build runs when a test needs it
LISTS = ("needs", "builds", "locks", "covers", "required-for", "inputs", "may-skip")
VALUES = ("page", "shard", "slices", "each")
COLUMNS = re.compile(r"(\w[\w/-]*) +(\w+) +(-|\d+(?:\.\d+)?) +(\d+(?:\.\d+)?)( .*)?")


class UsageError(Exception):
    """A mistake in the arguments or the manifest."""


@dataclass
class Row:
    name: str
    tier: str
    wall_s: float | None  # None if it only computes, and so cannot be too slow
    cpu_s: float
    command: str
    section: str = ""
    line: int = 0
    parallel: bool = False
    page: str = ""
    shard: str = ""
    slices: str = ""
    each: str = ""
    needs: list[str] = field(default_factory=list)
    builds: list[str] = field(default_factory=list)
    locks: list[str] = field(default_factory=list)
    covers: list[str] = field(default_factory=list)
    required_for: list[str] = field(default_factory=list)
    inputs: list[str] = field(default_factory=list)
    may_skip: list[str] = field(default_factory=list)

    @property
    def seconds(self) -> float:
        return self.cpu_s if self.wall_s is None else self.wall_s

    @property
    def is_lab(self) -> bool:
        return self.name.startswith("lab/")

    @property
    def lab_program(self) -> str:
        """The path of the lab that the command runs, or an empty string."""
        match = re.search(r"(test/lab/\S+) \S*witan\b", self.command)
        return match[1] if match else ""

    def is_within(self, tier: str) -> bool:
        return self.tier in TIERS[:TIERS.index(tier) + 1]


def matches(path: str, pattern: str) -> bool:
    """A pattern is a shell pattern for the file, or for a folder above it."""
    return fnmatchcase(path, pattern) or fnmatchcase(path, f"{pattern}/*")


def set_options(row: Row, words: Iterable[str]) -> None:
    for word in words:
        key, _, value = word.partition("=")
        if word == "parallel":
            row.parallel = True
        elif key in LISTS and value:
            items = (item.removeprefix("./").rstrip("/") for item in value.split(","))
            getattr(row, key.replace("-", "_")).extend(filter(None, items))
        elif key in VALUES and value:
            setattr(row, key, value)
        else:
            raise ValueError(f'unknown option "{word}"; the options are parallel, {"=, ".join(LISTS + VALUES)}=')
    if not re.fullmatch(r"([1-9]\d*)?", row.slices) or not re.fullmatch(r"[^/]*(/[1-9]\d*)?", row.shard):
        raise ValueError("the count in slices=COUNT or shard=NAME/COUNT must be 1 or more")


def parse_row(text: str) -> tuple[Row, list[str]]:
    """Returns the row without its options, and the options."""
    columns, _, command = text.removesuffix(" --").partition(" -- ")
    match = COLUMNS.fullmatch(columns)
    if not match:
        raise ValueError("expected NAME TIER SECONDS CPU_SECONDS [OPTION...] [-- COMMAND]")
    name, tier, wall, cpu, options = match.groups("")
    if tier not in (*TIERS, BUILD_TIER):
        raise ValueError(f'unknown tier "{tier}"; the tiers are {", ".join(TIERS)}')
    if (tier == BUILD_TIER) != name.startswith("build/"):
        raise ValueError(f'the tier "{BUILD_TIER}" is for the names that start with build/, and only for those')
    return Row(name, tier, None if wall == "-" else float(wall), float(cpu), command.strip()), options.split()


def logical_lines(text: str) -> list[tuple[int, str]]:
    """The lines without comments, with their numbers. An indented line continues the one before it."""
    lines: list[tuple[int, str]] = []
    for number, line in enumerate(text.expandtabs().split("\n"), 1):
        if not line.strip() or line.lstrip().startswith("#"):
            continue
        if line[0] == " " and lines:
            if COLUMNS.fullmatch(line.strip()):
                raise UsageError(f"{MANIFEST}:{number}: this looks like a row, but is indented like a continuation")
            lines[-1] = (lines[-1][0], f"{lines[-1][1]} {line.strip()}")
        else:
            lines.append((number, line.strip()))
    return lines


def expand(root: Path, row: Row) -> Iterator[Row]:
    """A row with `slices` or `each` stands for several, which can run at once and are remembered one by one."""
    if row.slices:
        for index in range(1, int(row.slices) + 1):
            yield replace(row, name=f"{row.name}/{index}", command=f"export SLICE={index}/{row.slices}; {row.command}")
    elif row.each:
        paths = sorted(root.glob(row.each))
        if not paths:
            raise ValueError(f"no file matches {row.each}")
        for path in paths:
            yield replace(row, name=f"{row.name}/{path.stem}", command=row.command.replace("{EACH}", path.stem),
                          inputs=[pattern.replace("{EACH}", path.stem) for pattern in row.inputs])
    else:
        yield row


class Manifest:
    def __init__(self, root: Path) -> None:
        self.root = root
        self.rows: dict[str, Row] = {}
        self.sections: dict[str, Row] = {}  # the options of each heading
        self.defaults: dict[str, tuple[list[str], str]] = {}  # for a name's first part: its options and its command
        self.section = ""
        self.section_options: list[str] = []
        for number, text in logical_lines((root / MANIFEST).read_text(encoding="utf-8-sig", errors="replace")):
            try:
                self.parse_line(number, text)
            except ValueError as error:
                raise UsageError(f"{MANIFEST}:{number}: {error}") from None

    def parse_line(self, number: int, text: str) -> None:
        if heading := re.fullmatch(r"\[([^]]+)\](.*)", text):
            self.section, self.section_options = heading[1], heading[2].split()
            self.sections[self.section] = Row(self.section, "", None, 0, "")
            set_options(self.sections[self.section], self.section_options)
        elif default := re.fullmatch(r"([\w-]+)/\*(.*?) -- (.*)", text):
            self.defaults[default[1]] = (default[2].split(), default[3])
        else:
            parsed, options = parse_row(text)
            parsed.section, parsed.line = self.section, number
            for row in expand(self.root, self.complete(parsed, self.section_options + options)):
                if row.name in self.rows:
                    raise ValueError(f"{row.name} is also on line {self.rows[row.name].line}")
                self.rows[row.name] = row

    def complete(self, row: Row, options: list[str]) -> Row:
        """Give a row its options, after those of its kind."""
        kind, _, rest = row.name.partition("/")
        default_options, default_command = self.defaults.get(kind, ([], ""))
        set_options(row, default_options + options)
        row.command = row.command or default_command.replace("{NAME}", rest)
        if "{LAB}" in row.command:
            row.command = row.command.replace("{LAB}", find_lab(self.root, rest))
        if not row.command:
            raise ValueError(f'{row.name} has no command; write one after " -- "')
        row.builds = [f"build/{name}" for name in dict.fromkeys(row.builds)]
        for build in row.builds:
            if build not in self.rows:
                raise ValueError(f"{row.name} needs {build}, which has no row above it")
        if row.lab_program:
            row.locks.append(row.lab_program)  # a lab always uses the same folder
        return row

    def record_costs(self, costs: Mapping[str, tuple[float, float]]) -> None:
        """Store the seconds and CPU seconds of these rows. A line that stands for several rows gets their mean."""
        by_line: dict[int, list[tuple[float, float]]] = {}
        for name in costs.keys() & self.rows.keys():
            by_line.setdefault(self.rows[name].line, []).append(costs[name])
        path = self.root / MANIFEST
        lines = path.read_text(errors="surrogateescape").split("\n")
        for number, samples in by_line.items():
            wall_s, cpu_s = (sum(column) / len(samples) for column in zip(*samples))
            name, tier, old_wall, _, *rest = lines[number - 1].split(maxsplit=4)
            wall = "-" if old_wall == "-" else str(max(round(wall_s), 1))
            lines[number - 1] = "  ".join([f"{name:<30} {tier:<7} {wall:>5} {cpu_s:>7.1f}", *rest])
        path.write_text("\n".join(lines), errors="surrogateescape")

#!/usr/bin/env python3
"""Check that the product keeps nothing for a release before the previous one. Run it in the top folder.

conf/guide/contributing.md has the policy, and conf/design/extending.md the steps for beginning a release.
"""
import re
import sys
from collections.abc import Iterator
from pathlib import Path

FOLDERS = "core", "gossip", "discovery", "sched", "net", "cli", "conf"
CHANGELOG = "debian/changelog"
NOT_SOURCES = CHANGELOG, "debian/NEWS", "debian/files"
FIRST_RELEASE = "0.1.0"  # the changelog begins after it
PREVIOUS = "test/lab/previous"
OLD_DATA = "sched/shared/old_data/"
SCHEMA = "sched/shared/state/schema_version.h"
NOT_FEATURES = "SCHEMA_INITIAL", "SCHEMA_OLDEST", "SCHEMA_LATEST"

MARKER = re.compile(r"\bUPGRADE_FROM\(([^)]*)\)")
# A comment that has a marker at the start of a line, from there to the end of the line of code below it.
MARKED_BLOCK = re.compile(r"^[ \t]*(?:/?\* UPGRADE_FROM\((?s:.*?)\*/.*\n"
                          r"|(#|//) UPGRADE_FROM\(.*\n(?:[ \t]*\1 .*\n)*).*", re.MULTILINE)
# One that follows code, with that code.
MARKED_LINE = re.compile(r"^.*(?:/\* UPGRADE_FROM\((?s:.*?)\*/|(?:#|//) UPGRADE_FROM\().*", re.MULTILINE)
# Two parts can also be a decimal or another program's version, so these need a sign that they are a release.
WORD_BEFORE_RELEASE = r"(?i:\b(?:versions?|releases?|witan|before|since|(?:older|newer) than)[\s*#,\"']+)"
NUMBER_END = r"(?!\w|\.\d)"
UNIT = r" ?(?:%|(?:[mu]?s|seconds?|cores?|[KMG]i?B)\b)"

# Where a level is required of a request, of a job attribute, and by a handler.
GATES = {
    "core/proto/rpc_methods.h": r"\.level = (\w+)",
    "sched/shared/job/spec/attribute_table.c": r"(?:\.since = |\bEXTENSION\(\d+,\s*)(\w+)",
    "sched/director/": r"\bschema_upgrade_reached\([^(),]*,\s*(\w+)\)",
}


def version_key(version: str) -> list[int]:
    return [int(part) for part in version.split(".")]


def earlier_releases(makefile: str, changelog: str) -> list[str]:
    """The releases before the Makefile's VERSION, with the newest last."""
    current = re.findall(r"(?m)^VERSION := (\S+)", makefile)[0]
    releases = {FIRST_RELEASE, *re.findall(r"(?m)^witan \(([\d.]+)\)", changelog)}
    return sorted((release for release in releases if version_key(release) < version_key(current)), key=version_key)


def schema_levels(header: str) -> dict[str, int]:
    return {name: int(level) for name, level in re.findall(r"(?m)^#define (SCHEMA_\w+)\s+\(?(\d+)", header)}


def location(path: str, match: re.Match[str]) -> str:
    line = match.string.count("\n", 0, match.start()) + 1
    return f"{path}:{line}"


def check_previous(text: str, previous: str, oldest_level: int) -> Iterator[str]:
    stated = re.search(r"(?m)^# Version (\S+), state level (\d+):$", text)
    if not stated or stated[1] != previous:
        yield f"{PREVIOUS}: needs the line `# Version {previous}, state level N:`, and that release's commit"
    elif int(stated[2]) != oldest_level:
        yield f"{SCHEMA}: SCHEMA_OLDEST is {oldest_level}, but {PREVIOUS} gives {previous} the level {stated[2]}"


def check_markers(sources: dict[str, str], previous: str) -> Iterator[str]:
    for path, source in sources.items():
        for marker in MARKER.finditer(source):
            if marker[1] != previous:
                yield f"{location(path, marker)}: the previous release is {previous}; do what {marker[0]} says"


def check_levels(sources: dict[str, str]) -> Iterator[str]:
    levels = schema_levels(sources[SCHEMA])
    oldest = levels["SCHEMA_OLDEST"]
    for name, level in levels.items():
        if name not in NOT_FEATURES and level <= oldest:
            yield f"{SCHEMA}: every cluster has level {level}; delete {name} and its gates"
    for prefix, pattern in GATES.items():
        paths = [path for path in sources if path.startswith(prefix)]
        if not paths:
            yield f"{prefix}: does not exist; correct GATES in test/tidy/compatibility.py"
        for path in paths:
            for gate in re.finditer(pattern, sources[path]):
                number = gate[1].removesuffix("u")
                level = int(number) if number.isdigit() else levels.get(gate[1], 0)
                if 0 < level <= oldest:
                    yield f"{location(path, gate)}: every cluster has level {level}; delete this gate"


def release_pattern(releases: list[str]) -> re.Pattern[str]:
    full = "|".join(map(re.escape, releases))
    short = "|".join(re.escape(release.removesuffix(".0")) for release in releases)
    return re.compile(rf"(?<![\d.])(?:{full}){NUMBER_END}"
                      rf"|{WORD_BEFORE_RELEASE}(?:{short}){NUMBER_END}(?!{UNIT})"
                      rf"""|(?<![\d.])(?:{short})(?:'s\b|\.x\b|\.")""")


def without_marked_lines(source: str) -> str:
    """The other lines keep their numbers."""
    if "UPGRADE_FROM(" not in source:
        return source
    for pattern in MARKED_BLOCK, MARKED_LINE:
        source = pattern.sub(lambda marked: "\n" * marked[0].count("\n"), source)
    return source


def check_mentions(sources: dict[str, str], releases: list[str]) -> Iterator[str]:
    pattern = release_pattern(releases)
    for path, source in sources.items():
        if path.startswith(OLD_DATA):
            continue
        for mention in pattern.finditer(without_marked_lines(source)):
            yield (f"{location(path, mention)}: `{' '.join(mention[0].split())}` names an earlier release; "
                   f"only {OLD_DATA} and comments that start with UPGRADE_FROM({releases[-1]}) may")


def read_sources() -> dict[str, str]:
    paths = [*(path for folder in FOLDERS for path in Path(folder).rglob("*")), *Path("debian").iterdir()]
    return {str(path): path.read_text(errors="replace") for path in sorted(paths)
            if path.is_file() and str(path) not in NOT_SOURCES and path.suffix not in (".md", ".png", ".svg", ".pyc")}


def main() -> int:
    sources = read_sources()
    releases = earlier_releases(Path("Makefile").read_text(), Path(CHANGELOG).read_text())
    oldest_level = schema_levels(sources[SCHEMA])["SCHEMA_OLDEST"]
    faults = [*check_previous(Path(PREVIOUS).read_text(), releases[-1], oldest_level),
              *check_markers(sources, releases[-1]), *check_levels(sources), *check_mentions(sources, releases)]
    for fault in faults:
        print(fault, file=sys.stderr)
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())

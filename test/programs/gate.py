#!/usr/bin/env python3
"""Checks that no program, expectation, list of names or fixture has changed without an upgrade step. See README.md.

    gate.py                       check
    gate.py add                   freeze the files that are not listed yet
    gate.py change FILE WORDS     record that FILE has changed or gone, with words from its upgrade step
"""
import hashlib
import re
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

FOLDER = "test/programs"
LIST = "test/programs/frozen"
FIXTURES = "../fixtures"  # like each name in the list, relative to FOLDER
CHANGELOG = "debian/changelog"
REMOVED = "removed"
MIN_WORDS = 5


@dataclass(frozen=True)
class Line:
    """One content of a file. All but a file's first line have a version, and words from one of its upgrade steps."""
    name: str
    hash: str
    version: str = ""
    words: str = ""


def digest(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()[:16]


def current_hash(root: Path, name: str) -> str:
    path = root / FOLDER / name
    return digest(path.read_bytes()) if path.is_file() else REMOVED


def frozen_files(folder: Path) -> list[str]:
    """Every file in a subfolder, here and among the fixtures."""
    paths = [*folder.glob("*/*"), *(folder / FIXTURES).glob("*/*")]
    return sorted(str(path.relative_to(folder)) for path in paths if path.parent.name != "__pycache__")


def parse_list(text: str) -> dict[str, list[Line]]:
    files: dict[str, list[Line]] = {}
    for row in text.splitlines():
        fields = row.split(maxsplit=3)
        if len(fields) >= 2 and not row.startswith("#"):
            files.setdefault(fields[0], []).append(Line(*fields))
    return files


def read_list(root: Path) -> dict[str, list[Line]]:
    return parse_list((root / LIST).read_text())


def upgrade_steps(changelog: str) -> dict[str, list[str]]:
    """The items under "Upgrade steps:" for each version, the newest first."""
    parts = re.split(r"(?m)^witan \((.+?)\).*\n", changelog)
    steps = {}
    for version, entry in zip(parts[1::2], parts[2::2]):
        found = re.search(r"(?m)^  Upgrade steps:\n((?:(?:  \* .*|    .*|)\n)*)", entry)
        items = re.split(r"(?m)^ +[*-] ", found[1]) if found else []
        steps[version] = [" ".join(item.split()) for item in items]
    return steps


def read_steps(root: Path) -> dict[str, list[str]]:
    return upgrade_steps((root / CHANGELOG).read_text())


def hashes_before_newest_steps(root: Path) -> dict[str, str]:
    """For each file that a step of the newest entry has changed, its hash before that."""
    newest = next(iter(read_steps(root)))
    return {name: [line.hash for line in lines if line.version != newest][-1]
            for name, lines in read_list(root).items() if lines[-1].version == newest}


def quoted_steps(line: Line, steps: dict[str, list[str]]) -> set[str]:
    return {step for step in steps.get(line.version, []) if " ".join(line.words.split()) in step}


def step_problems(line: Line, earlier: list[Line], steps: dict[str, list[str]]) -> list[str]:
    if len(line.words.split()) < MIN_WORDS:
        return [f"{line.name}: a change needs a version and at least {MIN_WORDS} words of its upgrade step"]
    quoted = quoted_steps(line, steps)
    if not quoted:
        return [f'{line.name}: no item under "Upgrade steps:" of {line.version} in {CHANGELOG} has "{line.words}"']
    if any(quoted & quoted_steps(other, steps) for other in earlier if other.version == line.version):
        return [f'{line.name}: an earlier change already quotes the step with "{line.words}"; write a new step']
    return []


def fixture_problems(root: Path) -> list[str]:
    return [f"release {version} has no fixtures; run test/fixtures/freeze {version}"
            for version in list(read_steps(root))[1:] if not any((root / FOLDER / FIXTURES / version).glob("*"))]


def file_problems(root: Path) -> list[str]:
    files, steps = read_list(root), read_steps(root)
    problems = [f"{name} is not frozen yet; when it is complete, run {FOLDER}/gate.py add"
                for name in frozen_files(root / FOLDER) if name not in files]
    for name, lines in files.items():
        if current_hash(root, name) != lines[-1].hash:
            problems.append(f"{name} has changed or gone. Undo that, or write an upgrade step in {CHANGELOG} and run "
                            f"{FOLDER}/gate.py change {name} 'WORDS OF THE STEP'")
        for index, line in enumerate(lines[1:], 1):
            problems += step_problems(line, lines[:index], steps)
    return problems + fixture_problems(root)


def git(root: Path, *arguments: str) -> str:
    return subprocess.run(["git", "-C", root, *arguments], check=True, stdout=subprocess.PIPE, text=True).stdout


def text_at(root: Path, commit: str, path: str) -> str:
    """Empty if the clone lacks the commit, or the commit the file."""
    return subprocess.run(["git", "-C", root, "show", f"{commit}:{path}"], capture_output=True, text=True).stdout


def dating_problems(root: Path, lines: list[Line], commits: list[str]) -> list[str]:
    """Whether the step of a file's last line is too old for it. Each line has its commit, or "" if it has none yet."""
    line, commit = lines[-1], commits[-1]
    steps = upgrade_steps(text_at(root, commit, CHANGELOG)) if commit else read_steps(root)
    if line.version in list(steps)[1:]:
        return [f"{line.name} changed after {line.version}, so its step must be in a later entry"]
    # A file that was frozen together with its change has no earlier commit.
    earlier = [other for other in commits if other not in (commit, "")]
    if earlier and quoted_steps(line, upgrade_steps(text_at(root, f"{earlier[-1]}^", CHANGELOG))):
        return [f'{line.name}: "{line.words}" is older than the previous line for this file; write a new step']
    return []


def history_problems(root: Path) -> list[str]:
    """Finds a first line that was replaced, and a change under a step that was written for something earlier."""
    first_hashes: dict[str, str] = {}
    added_by: dict[tuple[str, str, str], str] = {}
    for commit in git(root, "log", "--reverse", "--topo-order", "--format=%H", "--", LIST).split():
        for name, lines in parse_list(text_at(root, commit, LIST)).items():
            first_hashes.setdefault(name, lines[0].hash)
            for line in lines:
                added_by.setdefault((name, line.hash, line.version), commit)

    # The oldest commit of a shallow clone seems to add every line that it has.
    oldest = git(root, "rev-list", "--max-parents=0", "HEAD").split()
    files = read_list(root)
    problems = [f"{name} was frozen as {first}, so that must stay its first line in {LIST}"
                for name, first in first_hashes.items() if name not in files or files[name][0].hash != first]
    for name, lines in files.items():
        commits = [added_by.get((name, line.hash, line.version), "") for line in lines]
        for count in range(2, len(lines) + 1):
            if commits[count - 1] not in oldest:
                problems += dating_problems(root, lines[:count], commits[:count])
    return problems


def check(root: Path) -> list[str]:
    if not (root / ".git").exists():
        print("skipped history: this is not a clone")
        return file_problems(root)
    return file_problems(root) + history_problems(root)


def append(root: Path, line: Line) -> None:
    with open(root / LIST, "a") as output:
        print(f"{line.name:<44} {line.hash} {line.version} {line.words}".rstrip(), file=output)


def add(root: Path) -> None:
    listed = read_list(root)
    for name in frozen_files(root / FOLDER):
        if name not in listed:
            append(root, Line(name, current_hash(root, name)))


def change(root: Path, name: str, words: str) -> list[str]:
    if name not in read_list(root):
        return [f"{name} is not in {LIST}; name it as that file does"]
    steps = read_steps(root)
    line = Line(name, current_hash(root, name), next(iter(steps)), " ".join(words.split()))
    problems = step_problems(line, read_list(root)[name], steps)
    if not problems:
        append(root, line)
    return problems


def main(arguments: list[str]) -> None:
    root = Path(__file__).resolve().parents[2]
    if not arguments:
        problems = check(root)
    elif arguments == ["add"]:
        add(root)
        problems = []
    elif arguments[0] == "change" and len(arguments) == 3:
        problems = change(root, *arguments[1:])
    else:
        sys.exit(__doc__)
    if problems:
        sys.exit("\n".join(problems))


if __name__ == "__main__":
    main(sys.argv[1:])

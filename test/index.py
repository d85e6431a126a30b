#!/usr/bin/env -S python3 -B
"""Writes test/INDEX.md, which leads from a feature to its tests. With --check, fails if that file is out of date."""
import sys
from collections.abc import Callable, Iterable
from pathlib import Path

from runner.lab_files import find_lab
from runner.manifest import Manifest

TESTS = Path(__file__).resolve().parent


def links(names: Iterable[str], path_of: Callable[[str], str]) -> str:
    return ", ".join(f"[{name}]({path_of(name)})" for name in sorted(set(names)))


def generate() -> str:
    manifest = Manifest(TESTS.parent)
    lines = ["# Tests by feature", "",
             "Generated from `test/manifest` by `test/index.py`. Each test starts with a description. Run one with",
             "`make lab LAB=name`, `make vm VM='--suite name 12'` or `make unit TEST='folder/*'`.", "",
             "| Feature | Labs | VM suites | Unit tests |", "|---|---|---|---|"]
    for feature, section in manifest.sections.items():
        if not section.page:
            continue
        names = [row.name.split("/") for row in manifest.rows.values() if row.section == feature]
        cells = [f"[{feature}](../conf/guide/{section.page}.md)",
                 links((name[1] for name in names if name[0] == "lab"),
                       lambda name: find_lab(TESTS.parent, name).removeprefix("test/")),
                 links((name[1] for name in names if name[0] == "vm"), "vm/test_{}.py".format),
                 links((folder for folder in section.covers if (TESTS / "unit" / folder).is_dir()), "unit/{}".format)]
        lines.append(f"| {' | '.join(cells)} |")
    return "\n".join(lines) + "\n"


if sys.argv[1:] != ["--check"]:
    (TESTS / "INDEX.md").write_text(generate())
elif (TESTS / "INDEX.md").read_text() != generate():
    sys.exit("test/INDEX.md is out of date; run test/index.py")

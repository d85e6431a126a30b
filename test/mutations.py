#!/usr/bin/env python3
"""Checks that each mutation still matches its source file exactly once. Running the mutations takes hours."""
import re
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]


def source_of(file: str) -> str:
    return (ROOT / file).read_text() if (ROOT / file).exists() else ""


def script_matches(script: Path) -> Iterator[tuple[str, str, int]]:
    """The name, file and number of matches of each mutation in a script that uses test/breaking."""
    table = script.read_text().split("<<'END'\n")[1].split("\nEND\n")[0]
    for row in re.split(r"\n(?=[a-z-]+ @ )", table):
        name, file, original = row.split(" @ ")[:3]
        yield name, file, source_of(file).count(original)


def table_matches(table: Path) -> Iterator[tuple[str, str, int]]:
    """The same for test/proof/mutations, which matches whole lines without their indentation."""
    for mutation in table.read_text().split("\n= ")[1:]:
        name, *parts = mutation.split("\n@ ")
        for file, *rows in (part.splitlines() for part in parts):
            original = [row[1:].strip() for row in rows if row.startswith("-")]
            lines = [line.strip() for line in source_of(file).splitlines()]
            yield name, file, sum(lines[i:i + len(original)] == original for i in range(len(lines)))


def main() -> int:
    tables = {script: script_matches(script) for script in sorted(ROOT.glob("test/*/mutate*"))
              if "break_each" in script.read_text()}
    tables[ROOT / "test/proof/mutations"] = table_matches(ROOT / "test/proof/mutations")
    total = outdated = 0
    for table, matches in tables.items():
        for name, file, count in matches:
            total += 1
            if count != 1:
                outdated += 1
                print(f"{table.relative_to(ROOT)}: {name} matches {file} {count} times; update it")
    print(f"mutations: {total - outdated} match, {outdated} do not")
    return 1 if outdated else 0


if __name__ == "__main__":
    sys.exit(main())

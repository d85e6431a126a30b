"""Chooses the rows of a run, and adds the builds that they need."""
from __future__ import annotations

import difflib
from collections.abc import Iterable
from dataclasses import replace

from .lab_files import reachable
from .manifest import MANIFEST, Manifest, Row, UsageError


def named(rows: list[Row], name: str) -> list[Row]:
    """The row with this name, or else those whose names continue it after a slash."""
    found = [row for row in rows if row.name == name] or [row for row in rows if row.name.startswith(f"{name}/")]
    if found:
        return found
    if "," in name:
        raise UsageError(f'{MANIFEST} has no test "{name}"; separate names with spaces')
    similar = difflib.get_close_matches(name, [row.name for row in rows])
    hint = f"did you mean {' or '.join(similar)}?" if similar else "`test/check --list release` lists the tests"
    raise UsageError(f'{MANIFEST} has no test "{name}"; {hint}')


def shards(rows: list[Row]) -> dict[str, list[Row]]:
    """With shard=NAME/COUNT, the rows go in turn to NAME-1 up to NAME-COUNT."""
    result = {}
    for shard in dict.fromkeys(row.shard for row in rows if row.shard):
        name, _, count = shard.partition("/")
        members = [row for row in rows if row.shard == shard]
        result[name] = members
        for index in range(int(count or 0)):
            result[f"{name}-{index + 1}"] = members[index::int(count)]
    return result


def in_shard(rows: list[Row], name: str) -> list[Row]:
    every = shards(rows)
    if name not in every:
        raise UsageError(f'unknown shard "{name}"; the shards are: {" ".join(every)}')
    return every[name]


def with_vm_arguments(rows: list[Row], arguments: str) -> list[Row]:
    """One run of test/vm/run with these arguments replaces the VM suites."""
    suites = [row for row in rows if row.name.startswith(("vm/", "vm13/"))]
    if not suites:
        return rows
    locks = sorted({lock for row in suites for lock in row.locks})
    others = [row for row in rows if row not in suites]
    return [*others, replace(suites[0], name="vm", command=f"test/vm/run {arguments}", locks=locks)]


def with_builds(manifest: Manifest, rows: Iterable[Row]) -> list[Row]:
    """The order in which to start them: the builds as in the manifest, then the tests with the longest first."""
    tests = {row.name: row for row in rows}
    builds = reachable((build for row in tests.values() for build in row.builds),
                       lambda build: manifest.rows[build].builds)
    return [*(row for row in manifest.rows.values() if row.name in builds),
            *sorted((row for row in tests.values() if row.name not in builds), key=lambda row: -row.seconds)]


def for_build(row: Row, mode: str, directory: str) -> Row:
    def fill(text: str) -> str:
        return text.replace("{MODE}", mode).replace("{B}", directory)

    return replace(row, command=fill(row.command), locks=list(map(fill, row.locks)), inputs=list(map(fill, row.inputs)))

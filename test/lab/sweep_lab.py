"""Reads results directories, and counts how often a sweep's rows start."""
import csv
import json
import os
from collections.abc import Callable
from pathlib import Path

import cluster

USAGE, INCOMPLETE = 64, 125
STARTS = Path("/run/starts")
# For the script of a job: records that the row with these arguments has started.
COUNT = f'echo "$*" >>{STARTS}'


def rows(directory: str = "out") -> list[dict]:
    return [json.loads(line) for line in Path(directory, "results.jsonl").read_text().splitlines()]


def csv_rows(directory: str = "out") -> list[dict]:
    with open(f"{directory}/results.csv", encoding="utf-8-sig", newline="") as file:
        return list(csv.DictReader(file))


def column(name: str, directory: str = "out") -> list:
    return [row[name] for row in rows(directory)]


def text(path: object) -> str:
    return Path(str(path)).read_text()


def write(path: str, content: str) -> None:
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    Path(path).write_text(content)


def starts() -> list[str]:
    return sorted(STARTS.read_text().splitlines()) if STARTS.exists() else []


def take_starts() -> list[str]:
    """Those since the last call."""
    found = starts()
    STARTS.unlink(missing_ok=True)
    return found


def run_checks(lab: cluster.Lab, *checks: Callable[[], None]) -> None:
    """Each in a directory of its own. The lab's arguments select some."""
    for check in checks:
        if not cluster.is_selected(check.__name__):
            continue
        directory = lab.base / check.__name__
        directory.mkdir()
        os.chdir(directory)
        take_starts()
        check()
        lab.ok(str(check.__doc__))

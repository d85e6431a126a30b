"""Builds and installs the release that the upgrade labs start from. test/lab/previous names it."""
import re
import shutil
import sys
from pathlib import Path

import cluster


def build(*commit: str) -> Path:
    """The witan program of a commit, by default the previous release. Call this before cluster.begin()."""
    result = cluster.run(cluster.ROOT / "test/lab/build-previous", *commit, code=None, timeout=1800)
    if result.returncode:
        print(result.stderr, end="")
        sys.exit(result.returncode)
    return Path(result.stdout.strip())


def previous() -> Path:
    """The witan program of the previous release. Call this before cluster.begin()."""
    return build()


def source_of(witan: Path) -> Path:
    """The source tree of a program that build() has returned."""
    return witan.parents[2]


def latest_level(source: Path = cluster.ROOT) -> int:
    """The state level that a cluster reaches when all its nodes are built from this source tree."""
    header = next((source / "sched").rglob("schema_version.h")).read_text()
    return int(re.findall(r"(?m)^#define SCHEMA_LATEST\s+(\d+)", header)[0])


def oldest_level() -> int:
    """The previous release's state level. An older cluster rises to it without waiting for absent voters."""
    return int(re.findall(r"state level (\d+):", (cluster.ROOT / "test/lab/previous").read_text())[0])


def install(witan: Path, directory: Path) -> None:
    """Like the package manager, this replaces files by renaming, so running programs keep their old version."""
    directory.mkdir(exist_ok=True)
    for program in witan.parent.glob("witan*"):
        shutil.copy(program, directory / "new")
        (directory / "new").rename(directory / program.name)
    for link in (witan.parent / "slurm").iterdir():
        if not (directory / link.name).is_symlink():
            (directory / link.name).symlink_to("witan-slurm")

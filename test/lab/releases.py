"""Chooses and installs the releases that the upgrade labs start from."""
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import cluster


def chosen_commit(oldest: str) -> str:
    """$FROM. Without it, the lab runs once for each release since `oldest`, and this call does not return."""
    if "FROM" in os.environ:
        return os.environ["FROM"]
    commits = re.findall(r"(?m)^\w+$", (cluster.ROOT / "test/lab/previous").read_text())
    for commit in commits[:commits.index(oldest) + 1]:
        code = subprocess.call([sys.executable, "-B", *sys.argv], env={**os.environ, "FROM": commit})
        if code != 0:
            sys.exit(code)
    sys.exit(0)


def install(witan: Path, directory: Path) -> None:
    """Like the package manager, this replaces files by renaming, so running programs keep their old version."""
    directory.mkdir(exist_ok=True)
    for program in witan.parent.glob("witan*"):
        shutil.copy(program, directory / "new")
        (directory / "new").rename(directory / program.name)
    for link in (witan.parent / "slurm").iterdir():
        if not (directory / link.name).is_symlink():
            (directory / link.name).symlink_to("witan-slurm")

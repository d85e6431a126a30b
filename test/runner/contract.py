"""Adds a row contract/NAME for each lab of the last release that differs from today's, or whose libraries do."""
from __future__ import annotations

import hashlib
import os
import shlex
import shutil
import subprocess
import tempfile
from dataclasses import replace
from pathlib import Path
from posixpath import basename

from .lab_files import LabFiles
from .manifest import MANIFEST, Manifest, Row, UsageError
from .waivers import Waiver, read_waivers

WAIVERS = "test/contract/waivers"
NO_RELEASE_ROW = "contract/release"  # stands for all others if git cannot read the release


def commit_error(root: Path, commit: str) -> str:
    """Why git cannot read the commit, or an empty string."""
    if not shutil.which("git"):
        return "git is not installed"
    command = ["git", "-C", str(root), "cat-file", "-e", f"{commit}^{{commit}}"]
    result = subprocess.run(command, capture_output=True, text=True)
    return "" if result.returncode == 0 else result.stderr.partition("\n")[0] or "git failed"


def unpack(root: Path, commit: str, waivers: list[Waiver]) -> Path:
    """The release's test/ with the waivers applied. Other waivers give another folder, so running labs keep theirs."""
    edits = repr([(waiver.path, waiver.old, waiver.new) for waiver in waivers])
    tree = root / "build/contract" / f"{commit}-{hashlib.sha256(edits.encode()).hexdigest()[:12]}"
    if tree.exists():
        return tree
    tree.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=tree.parent) as scratch:
        new = Path(scratch, "tree")
        new.mkdir()
        script = 'set -o pipefail; git archive "$0" test | tar -x -C "$1"'
        unpacking = subprocess.run(["bash", "-c", script, commit, new], cwd=root, capture_output=True, text=True)
        if unpacking.returncode != 0:
            first_error = unpacking.stderr.partition("\n")[0]
            raise OSError(f"cannot unpack the tests of {commit} in {tree.parent}: {first_error}")
        for waiver in waivers:
            waiver.apply(new)
        try:
            new.rename(tree)
        except OSError:
            if not tree.exists():  # otherwise another run has unpacked the same
                raise
    return tree


def contents(files: LabFiles, lab: str) -> dict[str, str]:
    """The lab and its libraries, regardless of their subjects' folders."""
    return {files.without_folders(path): files.without_folders((files.root / path).read_bytes().decode("latin-1"))
            for path in files.used_by(lab)}


def is_unchanged(today: LabFiles, lab: str, released: LabFiles, released_lab: str) -> bool:
    return contents(released, released_lab).items() <= contents(today, lab).items()


def row_for_removed_lab(manifest: Manifest, lab: str) -> Row:
    """Nothing says what it needs any more, and removing a lab must not take it out of CI."""
    if "lab" not in manifest.defaults:
        raise UsageError(f"{MANIFEST} has no line lab/*, with the labs' default command")
    return manifest.complete(Row(f"lab/{basename(lab)}", "ci", 60, 20, ""), [f"builds={manifest.releases[-1]}.."])


def contract_rows(manifest: Manifest) -> list[Row]:
    root = manifest.root
    path = root / (os.environ.get("WAIVERS") or WAIVERS)
    if not path.is_file():
        raise UsageError(f"there is no file of waivers at {path}")
    commit, waivers = read_waivers(path)
    if error := commit_error(root, commit):
        reason = shlex.quote(f"needs a clone whose history has commit {commit} ({error})")
        return [Row(NO_RELEASE_ROW, "ci", None, 0, f"echo {reason}; exit 77")]
    released = LabFiles(unpack(root, commit, waivers))
    tree = str(released.root.relative_to(root))
    today = LabFiles(root)
    rows = []
    for lab in sorted(released.labs):
        current = [row for row in manifest.rows.values() if row.is_lab and basename(row.lab_program) == basename(lab)]
        if current and is_unchanged(today, current[0].lab_program, released, lab):
            continue
        for row in current or [row_for_removed_lab(manifest, lab)]:
            command = row.command.replace(row.lab_program, lab)
            rows.append(replace(row, name=row.name.replace("lab/", "contract/", 1),
                                command=f"test/contract/run {tree} {shlex.quote(command)}",
                                inputs=[*row.inputs, "*.md", "test/contract/run"]))
    return rows

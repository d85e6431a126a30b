"""The cells of lab/workers/disk-matrix with user and group quotas, which many hosts' kernels lack."""
import shutil
from typing import Any

import checks
from machine import Machine, machines
from support import TOP, expect

CELL_TIMEOUT_S = 1200


def setup(release: Any) -> Any:
    root = release.rootfs("disks")
    root.copy_from(release.stock)
    root.install("python3 quota e2fsprogs xfsprogs")
    root.forget_package_lists()
    folder = root.path / "opt/test/lab"
    folder.mkdir(parents=True)
    for name in ("cluster.py", "workers/disk-matrix"):
        shutil.copy(TOP / "test/lab" / name, folder)
    return machines(release, root, "disks", 1)


def check_cell(a: Machine, cell: str) -> None:
    """A cell may take longer than one command is allowed to."""
    a.root(f"setsid --fork sh -c '/opt/test/lab/disk-matrix /usr/bin/witan {cell}; echo $? >/run/{cell}.code' "
           f">/run/{cell}.log 2>&1")
    code = a.until(f"sleep 5; cat /run/{cell}.code", r"\d", CELL_TIMEOUT_S)
    output = a.root(f"cat /run/{cell}.log")
    a.attempt(f"tail -n 100 /opt/build/lab/disk-matrix/{cell}.log", "root")
    assert code == "0", output
    expect(output, f"^ok disk-matrix: {cell}:")


def test_user_quota_on_ext4(a: Machine) -> None:
    a.run(checks.INSTALL)
    check_cell(a, "ext4-quota")


def test_group_quota_on_ext4(a: Machine) -> None:
    check_cell(a, "ext4-group-quota")


def test_user_quota_on_xfs(a: Machine) -> None:
    check_cell(a, "xfs-quota")

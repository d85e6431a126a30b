"""A temporary cgroup for the jobs of a lab's workers."""
import atexit
import secrets
from pathlib import Path

from cluster import Node, run, skip, wait_for

CGROUPS = Path("/sys/fs/cgroup")


def remove(cgroup: Path, workers: tuple[Node, ...]) -> None:
    for worker in workers:
        keeper = (worker.data / "keeper.sock.pid").read_text().strip()
        worker.kill()
        run("kill", keeper, code=None)  # it kills its jobs as it exits
    wait_for("empty cgroups", lambda: run("find", CGROUPS, "-type", "d", "-path", f"*/{cgroup.name}*", "-delete"))


def start_with_cgroup(*workers: Node) -> Path:
    """Start the workers with a job_cgroup that is removed at exit. Without cgroup v2, skip the rest of the lab."""
    name = workers[0].lab.name
    trees = [tree for tree in (CGROUPS / "unified", CGROUPS) if (tree / "cgroup.procs").exists()]
    if not trees:
        skip(f"{name}: needs cgroup v2")
    cgroup = trees[0] / f"witan-{name}-{secrets.token_hex(4)}"
    for worker in workers:
        worker.settings["job_cgroup"] = cgroup
        worker.start()
    atexit.register(remove, cgroup, workers)
    return cgroup

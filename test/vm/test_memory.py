"""The cells of lab/memory_matrix.py on cgroup v2, also with the memory.oom.group that a pod has."""
import shutil
import sys
from typing import Any

import checks
from machine import Machine, machines
from support import TOP

sys.path.append(str(TOP / "test/lab"))
import memory_matrix  # noqa: E402


def setup(release: Any) -> Any:
    root = release.rootfs("memory")
    root.copy_from(release.stock)
    root.install("python3")
    root.forget_package_lists()
    shutil.copy(TOP / "test/lab/memory/workload.py", root.path / "opt")
    return machines(release, root, "memory", 1)


def check_cells(a: Machine, name: str, has_job_cgroups: bool, kills_all: bool) -> None:
    pod = memory_matrix.Pod(a.root, "witan", "/opt/workload.py", "/sys/fs/cgroup", f"/srv/{name}")
    with pod.running(has_job_cgroups, kills_all):
        for kind in memory_matrix.CGROUP_KINDS if has_job_cgroups else memory_matrix.KINDS:
            memory_matrix.check_culprits(pod, kind)
            memory_matrix.check_limit(pod, kind)
        memory_matrix.check_files_of_others(pod)
        if not kills_all:
            memory_matrix.check_shared_log(pod)
            memory_matrix.check_spike(pod)
            memory_matrix.check_job_that_fits(pod)
            memory_matrix.check_stall(pod)
            memory_matrix.check_kernels_choice(pod)
            memory_matrix.check_earlier_kill(pod)


def test_with_job_cgroups(a: Machine) -> None:
    a.run(checks.INSTALL)
    check_cells(a, "with", has_job_cgroups=True, kills_all=False)


def test_without_job_cgroups(a: Machine) -> None:
    check_cells(a, "without", has_job_cgroups=False, kills_all=False)


def test_in_a_pod_that_the_kernel_would_kill_whole(a: Machine) -> None:
    check_cells(a, "pod", has_job_cgroups=False, kills_all=True)

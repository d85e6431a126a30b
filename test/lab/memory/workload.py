"""Holds memory of one kind, for memory_matrix.py.

    workload.py KIND hold MIB GATE    holds that much, prints `ready`, and exits once the file GATE exists
    workload.py KIND leak MIB         goes on to take that much
    workload.py KIND flood MIB        the same, as fast as it can
    workload.py KIND crowd POD        takes nearly all of that cgroup's memory, for a moment
    workload.py KIND exhaust POD      takes all but the last few MiB, and reads a larger file again and again
"""
import ctypes
import itertools
import mmap
import os
import signal
import sys
import time
from collections.abc import Iterator
from pathlib import Path

MIB = 1 << 20
STEP = 4 * MIB
STEP_S = 0.015
MCL_CURRENT = 1
MARGIN = 25 * MIB  # the keeper's, in a pod of 400 MiB
SHM = Path("/dev/shm/witan-matrix")
# Each kind takes one more STEP whenever it is resumed.
Steps = Iterator[None]


def fill(mapping: mmap.mmap, start: int = 0, size: int = STEP) -> mmap.mmap:
    for offset in range(start, start + size, mmap.PAGESIZE):
        mapping[offset] = 1
    return mapping


def append(descriptor: int) -> None:
    for _ in range(STEP // MIB):
        os.write(descriptor, b"x" * MIB)


def fork_reader(mappings: list[mmap.mmap]) -> None:
    if os.fork() == 0:
        for mapping in mappings:
            assert all(mapping[::mmap.PAGESIZE])
        signal.pause()


def private() -> Steps:
    held = []
    while True:
        held.append(fill(mmap.mmap(-1, STEP, flags=mmap.MAP_PRIVATE)))
        yield


def locked() -> Steps:
    """The kernel cannot evict this program's code, so it kills at once instead of stalling."""
    assert ctypes.CDLL(None).mlockall(MCL_CURRENT) == 0
    return private()


def anonymous_shared() -> Steps:
    """Further processes map the same pages."""
    held = []
    while True:
        held.append(fill(mmap.mmap(-1, STEP, flags=mmap.MAP_SHARED)))
        if len(held) in (11, 12):
            fork_reader(held)
        yield


def copy_on_write() -> Steps:
    """Four processes share 48 MiB. Each further one copies that, which changes no process's resident size."""
    table = mmap.mmap(-1, 48 * MIB, flags=mmap.MAP_PRIVATE)
    for start in range(0, len(table), STEP):
        fill(table, start)
        yield
    for _ in range(3):
        fork_reader([table])
    while True:
        order_end, order = os.pipe()
        done, done_end = os.pipe()
        if os.fork() == 0:
            for start in range(0, len(table), STEP):
                os.read(order_end, 1)
                fill(table, start)
                os.write(done_end, b".")
            signal.pause()
        os.close(done_end)
        for _ in range(0, len(table), STEP):
            os.write(order, b".")
            if not os.read(done, 1):
                os.kill(os.getpid(), signal.SIGKILL)  # as the kernel has done to the child
            yield


def written_and_mapped(descriptor: int, mapped_mib: int = 32) -> Steps:
    """The start of the file is mapped too."""
    held = []
    for start in itertools.count(0, STEP):
        append(descriptor)
        if start < mapped_mib * MIB:
            held.append(fill(mmap.mmap(descriptor, STEP, offset=start)))
        yield


def memfd() -> Steps:
    return written_and_mapped(os.memfd_create("held"))


def deleted_tmpfs() -> Steps:
    return written_and_mapped(os.open(SHM, os.O_RDWR | os.O_TMPFILE))


def tmpfs(mapped_mib: int = 32) -> Steps:
    return written_and_mapped(os.open(SHM / f"{sys.argv[2]}-{os.getpid()}", os.O_RDWR | os.O_CREAT), mapped_mib)


def mapped_tmpfs() -> Steps:
    return tmpfs(mapped_mib=sys.maxsize)


def closed_files() -> Steps:
    for number in itertools.count():
        descriptor = os.open(f"part-{number}", os.O_WRONLY | os.O_CREAT)
        append(descriptor)
        os.close(descriptor)
        yield


def closed_temporary_files() -> Steps:
    os.chdir(os.environ["WITAN_TMPDIR"])
    return closed_files()


def used_by(cgroup: Path) -> int:
    """Without its children. The kernel's sums over them can lag by two seconds."""
    stat = {key: int(value) for key, value in map(str.split, (cgroup / "memory.stat").read_text().splitlines())}
    return stat.get("rss", stat.get("anon", 0)) + stat["shmem"]


def left_in(pod: Path) -> int:
    limit = int(next(path for path in (pod / "memory.max", pod / "memory.limit_in_bytes") if path.exists()).read_text())
    used = sum(used_by(cgroup) for cgroup in pod.glob("**") if (cgroup / "cgroup.procs").read_text())
    return limit - used


def crowd(steps: Steps, pod: Path) -> None:
    """Leave less than the keeper's margin, and enough for the kernel to kill nothing."""
    while left_in(pod) >= MARGIN - STEP:
        next(steps)
        time.sleep(STEP_S)


def exhaust(steps: Steps, pod: Path) -> None:
    descriptor = os.open("table", os.O_RDWR | os.O_CREAT)
    for _ in range(4):
        append(descriptor)
    os.fsync(descriptor)
    table = mmap.mmap(descriptor, 0, prot=mmap.PROT_READ)
    table.madvise(mmap.MADV_RANDOM)
    crowd(steps, pod)
    held = []
    while left_in(pod) > MARGIN // 4 - MIB // 2:
        held.append(b"x" * (MIB // 4))
        time.sleep(STEP_S)
    while all(table[::mmap.PAGESIZE]):
        time.sleep(STEP_S)


def main(kind: str, action: str, argument: str, gate: str = "") -> None:
    steps = globals()[kind]()
    if action == "exhaust":
        exhaust(steps, Path(argument))
    if action == "crowd":
        if os.getpgrp() != os.getpid():
            os.setpgid(0, 0)
        crowd(steps, Path(argument))
        time.sleep(1.2)
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        os.killpg(0, signal.SIGTERM)
        return
    for _ in itertools.islice(steps, int(argument) * MIB // STEP):
        time.sleep(STEP_S if action == "leak" else 0)
    print("ready", flush=True)
    if action != "hold":
        time.sleep(10)
    while action == "hold" and not os.path.exists(gate):
        time.sleep(0.05)


main(*sys.argv[1:])

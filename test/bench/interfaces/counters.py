"""What the processes of a lab use: CPU time, syncs and memory. The lab's own process is left out."""
import contextlib
import ctypes
import os
import platform
import re
import struct
import time
from pathlib import Path

import cluster

SYS_PERF_EVENT_OPEN = {"x86_64": 298, "aarch64": 241}
TYPE_SOFTWARE, TYPE_TRACEPOINT, TASK_CLOCK = 1, 2, 1
DISABLED, INHERIT, ENABLE_ON_EXEC = 1 << 0, 1 << 1, 1 << 12
FD_CLOEXEC = 1 << 3
ATTRIBUTES = struct.Struct("IIQ24xQ16x")  # of struct perf_event_attr: type, size, config and flags
SYNC_CALLS = "fsync", "fdatasync", "syncfs", "sync"
TRACING = Path("/run/tracing")
HAS_ENDED = FileNotFoundError, ProcessLookupError


def open_event(kind: int, config: int, flags: int = DISABLED | INHERIT | ENABLE_ON_EXEC) -> int:
    attributes = ATTRIBUTES.pack(kind, ATTRIBUTES.size, config, flags)
    numbers = map(ctypes.c_long, (0, -1, -1, FD_CLOEXEC))  # this thread, any CPU, no group
    fd = ctypes.CDLL(None, use_errno=True).syscall(SYS_PERF_EVENT_OPEN[platform.machine()],
                                                   ctypes.create_string_buffer(attributes), *numbers)
    if fd < 0:
        raise OSError(ctypes.get_errno(), "perf_event_open has failed")
    return int(fd)


def read_event(fd: int) -> int:
    return int(struct.unpack("Q", os.read(fd, 8))[0])


class Counters:
    """Counts in all programs that this thread starts from now on, and in their descendants."""

    def __init__(self) -> None:
        self.clock = open_event(TYPE_SOFTWARE, TASK_CLOCK)
        ids = [int((TRACING / f"events/syscalls/sys_enter_{call}/id").read_text()) for call in SYNC_CALLS]
        self.calls = [open_event(TYPE_TRACEPOINT, number) for number in ids]
        self.idle_ms_per_s = 0.0

    def measure_idle_rate(self) -> None:
        """That of gossip and heartbeats."""
        rates = []
        for _ in range(5):
            started, cpu_ms = time.monotonic(), self.cpu_ms()
            cluster.let_time_pass(0.5, "the nodes are idle")
            rates.append((self.cpu_ms() - cpu_ms) / (time.monotonic() - started))
        self.idle_ms_per_s = min(rates)

    def busy_ms(self) -> float:
        """Only differences between two calls have a meaning."""
        return self.cpu_ms() - self.idle_ms_per_s * time.monotonic()

    def cpu_ms(self) -> float:
        return read_event(self.clock) / 1e6

    def syncs(self) -> int:
        return sum(map(read_event, self.calls))

    def close(self) -> None:
        for fd in self.clock, *self.calls:
            os.close(fd)


def begin() -> Counters:
    """Call it in the lab's namespaces, before any node starts."""
    TRACING.mkdir()
    try:
        cluster.run("mount", "-t", "tracefs", "-o", "ro", "none", TRACING)
        # If a child inherits all events, the kernel may swap them with ours, and its exec() then changes the originals.
        open_event(TYPE_SOFTWARE, TASK_CLOCK, DISABLED)
        return Counters()
    except (cluster.CommandError, OSError) as error:
        cluster.skip(f"needs perf events and the tracepoints of system calls: {error}")
        raise


def other_processes() -> list[str]:
    return [name for name in os.listdir("/proc") if name.isdigit() and int(name) != os.getpid()]


def is_asleep(pid: str) -> bool:
    """None of its threads computes, waits for a CPU or waits for the disk."""
    with contextlib.suppress(*HAS_ENDED):
        for thread in os.listdir(f"/proc/{pid}/task"):
            with open(f"/proc/{pid}/task/{thread}/stat", "rb", buffering=0) as stat:
                if stat.read(512).rpartition(b") ")[2][:1] in (b"R", b"D"):
                    return False
    return True


def read_peaks_kib() -> dict[str, int]:
    peaks = {}
    for pid in other_processes():
        with contextlib.suppress(*HAS_ENDED):
            if match := re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text()):
                peaks[pid] = int(match[1])
    return peaks


class MemoryRise:
    """How far the resident memory of the processes that exist now rises above its present size, at its peak."""

    def __init__(self) -> None:
        for pid in other_processes():
            with contextlib.suppress(*HAS_ENDED):
                Path(f"/proc/{pid}/clear_refs").write_text("5")
        self.start = read_peaks_kib()

    def mib(self) -> float:
        return sum(max(0, peak - self.start.get(pid, peak)) for pid, peak in read_peaks_kib().items()) / 1024

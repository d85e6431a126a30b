"""Measures what each idle node holds, and finds what keeps growing."""
import collections
import contextlib
import re
import statistics
from pathlib import Path

from cluster import run

from .site import until

# What a node may gain between the middle and the last third of a run. The store's log grows in segments of 8 MiB.
SLACK = {"processes": 1, "descriptors": 16, "memory_kib": 2 << 10, "disk_kib": 20 << 10}


def measure(site):
    """Returns {quantity: {node: value}}. A node's processes are those in its network namespace."""
    for worker in site.workers:  # the launcher keeps idle supervisors for up to 30 s
        until(f"the supervisors of {worker.name} to exit",
              lambda: not run("pgrep", "-P", worker.launcher.pid(), code=None).stdout)
    nodes = site.schedulers + site.workers
    names = {Path(f"/proc/{node.process.pid}/ns/net").readlink(): node.name for node in nodes}
    sample = {quantity: collections.Counter() for quantity in SLACK}
    sample["pid"] = {node.name: node.process.pid for node in nodes}
    sample["replicas"] = [node.name for node in site.workers if (node.data / "witan/worker/store").exists()]
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            name = names.get((process / "ns/net").readlink())
            memory = re.search(r"RssAnon:\s*(\d+)", (process / "status").read_text())
            if name and memory:
                sample["processes"][name] += 1
                sample["memory_kib"][name] += int(memory[1])
                sample["descriptors"][name] += len(list((process / "fd").iterdir()))
    for node in nodes:
        # Cached images have a limit of their own, for each owner. Containers' roots are outside `rootfs`.
        usage = run("du", "-sk", "--exclude=rootfs", node.data, code=None)
        sample["disk_kib"][node.name] = int(usage.stdout.split()[0])
    return sample


def series(samples, quantity, node):
    """A worker that was once asked to vote keeps its replica. What it gains in that one round does not count."""
    values, step = [], 0
    for previous, sample in zip([samples[0], *samples], samples):
        if node in sample["replicas"] and node not in previous["replicas"]:
            step = max(step, sample[quantity][node] - previous[quantity][node])
        values.append(sample[quantity][node] - step)
    return values


def growing(samples, quantities):
    """The first third of the samples is the warm-up. A node that has restarted opens its connections anew,
    on demand, so its descriptors may return to their level in the first third."""
    third = len(samples) // 3
    for quantity in quantities:
        for node in samples[0][quantity]:
            values = series(samples, quantity, node)
            level = statistics.median(values[third:-third])
            if quantity == "descriptors" and len({sample["pid"][node] for sample in samples}) > 1:
                level = max(level, statistics.median(values[:third]))
            if statistics.median(values[-third:]) > level + SLACK[quantity]:
                yield f"{quantity} of {node}: {[sample[quantity][node] for sample in samples]}"

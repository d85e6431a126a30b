"""The CPU time and peak memory of a command, beside those of its peer."""
import statistics
import subprocess
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any


@dataclass
class Cost:
    cpu_s: float
    memory_mb: float


def measure(timer: str, command: list[object], **options: Any) -> Cost:
    """GNU time starts the command, because a process inherits the peak memory of the one that has forked it."""
    result = subprocess.run([timer, "--format=%U %S %M", *map(str, command)], stdout=subprocess.DEVNULL,
                            stderr=subprocess.PIPE, text=True, **options)
    assert result.returncode == 0, result.stderr
    user_s, system_s, memory_kib = map(float, result.stderr.splitlines()[-1].split())
    return Cost(user_s + system_s, memory_kib * 1024 / 1e6)


def compare(name: str, ours: Callable[[], Cost], peer_name: str, peer: Callable[[], Cost], rounds: int) -> Cost:
    """Prints the medians, and returns their ratios."""
    pairs = [(ours(), peer()) for _ in range(rounds)]
    ratios = {}
    for figure, unit in ("cpu_s", "s"), ("memory_mb", "MB"):
        own, other = (statistics.median(getattr(cost, figure) for cost in costs) for costs in zip(*pairs))
        label, ratios[figure] = f"figure {name}_{figure.partition('_')[0]}", own / other
        print(f"{label} {own:.2f} {unit}\n{label}_{peer_name} {other:.2f} {unit}\n{label}_ratio {own / other:.2f} x",
              flush=True)
    return Cost(**ratios)

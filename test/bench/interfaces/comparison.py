"""Measures cases at a size and at ten times that, and finds the costs that grow faster than they should."""
import json
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from case import Case, Cost

ROOT = Path(__file__).resolve().parents[3]
FACTOR = 10
COUNTS = "round_trips", "syncs"
# Differences up to these are noise, such as gossip, a snapshot, or a period's usage totals.
NOISE = {"round_trips": 4, "syncs": 12, "client_cpu_ms": 15, "nodes_cpu_ms": 25, "client_peak_mib": 3,
         "nodes_rise_mib": 6}
BYTES_PER_ROUND_TRIP = 64 << 10  # a long answer comes in pages
SEPARATE_SYNCS_MAX = 64  # PENDING_SYNCS_MAX
SHORT_ANSWER_BYTES = 200


@dataclass(frozen=True)
class Gap:
    line: str
    metric: str
    small: float
    large: float
    allowed: float

    @property
    def excess(self) -> float:
        return self.large / self.allowed

    def __str__(self) -> str:
        return (f"{self.excess:5.1f}x  {self.metric} {self.small:.0f} -> {self.large:.0f}, "
                f"allowed {self.allowed:.0f}: {self.line}")


@dataclass(frozen=True)
class Comparison:
    case: Case
    small: Cost
    large: Cost

    def growth_of_work(self) -> float:
        """That of the arguments, or else that of the answer."""
        if self.small.has_sized_arguments:
            return FACTOR
        return max(1, (self.large.answer_bytes + SHORT_ANSWER_BYTES) / (self.small.answer_bytes + SHORT_ANSWER_BYTES))

    def allowed(self, metric: str) -> float:
        small = float(getattr(self.small, metric))
        if metric == "round_trips":
            return small + NOISE[metric] + self.large.answer_bytes / BYTES_PER_ROUND_TRIP
        if metric == "syncs" and not self.case.syncs_grow:
            return small + NOISE[metric] + (SEPARATE_SYNCS_MAX if self.case.fetches_files else 0)
        return 1.2 * small * self.growth_of_work() + NOISE[metric]

    def depends_on_time(self, metric: str) -> bool:
        return (metric == "round_trips" and self.case.polls) or (metric == "syncs" and self.case.opens_sessions)

    def gaps(self) -> Iterator[Gap]:
        for metric in NOISE:
            gap = Gap(self.case.line, metric, getattr(self.small, metric), getattr(self.large, metric),
                      self.allowed(metric))
            if gap.excess > 1 and not self.depends_on_time(metric):
                yield gap


def measure_size(binary: Path, cases: list[Case], lab: str, size: int, seed: int,
                 smaller: dict[str, Cost]) -> dict[str, Cost]:
    """Leaves out the cases that have failed. The Python package is that of the build's source tree, if it is in one."""
    results = ROOT / f"build/lab/{lab}-{size}.jsonl"
    results.parent.mkdir(parents=True, exist_ok=True)
    results.write_text("")
    packages = [tree / "cli/python" for tree in (*binary.parents, ROOT) if (tree / "cli/python").is_dir()]
    request = {"lab": f"{lab}-{size}", "size": size, "seed": seed, "python_package": str(packages[0]),
               "cases": [case.line for case in cases], "results": str(results),
               "smaller": {line: vars(cost) for line, cost in smaller.items()}}
    request_file = results.with_suffix(".request")
    request_file.write_text(json.dumps(request))
    program = Path(__file__).with_name("one_size.py")
    if code := subprocess.run([sys.executable, "-B", program, binary, request_file]).returncode:
        sys.exit(code)
    outcomes = map(json.loads, results.read_text().splitlines())
    return {outcome["line"]: Cost(**outcome["cost"]) for outcome in outcomes if "cost" in outcome}


def compare(binary: Path, cases: list[Case], lab: str, size: int, seed: int) -> list[Comparison]:
    """Leaves out the cases that have failed at either size."""
    small = measure_size(binary.resolve(), cases, lab, size, seed, {})
    large = measure_size(binary.resolve(), cases, lab, FACTOR * size, seed, small)
    return [Comparison(case, small[case.line], large[case.line]) for case in cases
            if case.line in small and case.line in large]

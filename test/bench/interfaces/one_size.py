"""one_size.py WITAN REQUEST: measure cases on one cluster, in namespaces of its own. comparison.py starts it.

REQUEST is a JSON file. Each case's cost or failure is appended, as a line of JSON, to the file that it names.
"""
import asyncio
import dataclasses
import json
import os
import shutil
import signal
import sys
import time
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[3]
sys.path += [str(ROOT / "test/lab"), str(ROOT / "cli/python")]
import cluster  # noqa: E402
import counters  # noqa: E402
import databases  # noqa: E402
import witan_cluster  # noqa: E402
from case import Case, Cost, Stage  # noqa: E402
from cases import CASES  # noqa: E402
from comparison import Comparison  # noqa: E402
from measure import CaseFailure, Run  # noqa: E402
from node_objects import NodeObjects  # noqa: E402
from testbed import Testbed  # noqa: E402

TRIES = 3


def hide_installation(lab: cluster.Lab) -> None:
    """The setup commands must not find or change a node of this machine."""
    for name in "etc", "overlay":
        Path("/run", name).mkdir()
    cluster.run("mount", "-t", "overlay", "-o", "lowerdir=/etc,upperdir=/run/etc,workdir=/run/overlay", "none", "/etc")
    cluster.run("rm", "-rf", "/etc/witan")  # it may be a link
    cluster.run("mount", "-t", "tmpfs", "none", "/var/lib")
    os.environ["HOME"] = str(lab.base)


def measure(case: Case, bed: Testbed, everything: counters.Counters) -> Cost:
    if case.stage is Stage.SECURE:
        bed.convert_to_secure_mode()
    objects = NodeObjects(bed)
    with objects.cleanup:
        run = Run(case, objects)
        cost = asyncio.run(run.measure(everything))
        run.check_jobs()
    shutil.rmtree(objects.home)
    return cost


def measure_against(smaller: dict[str, Any] | None, case: Case, bed: Testbed, everything: counters.Counters) -> Cost:
    """The nodes' own work, such as a snapshot, only adds to a cost. So a gap counts if it is there in every try."""
    cost = measure(case, bed, everything)
    for _ in range(TRIES - 1):
        if smaller and case.stage is Stage.ORDINARY and any(Comparison(case, Cost(**smaller), cost).gaps()):
            again = measure(case, bed, everything)
            cost = Cost(*map(min, dataclasses.astuple(cost), dataclasses.astuple(again)))
    return cost


def main() -> None:
    request = json.loads(Path(sys.argv[2]).read_text())
    if not shutil.which("time"):
        cluster.skip("GNU time is not installed")
    selected = [case for case in CASES if case.line in request["cases"]]
    if any("etcd" in case.line for case in selected):
        databases.etcd_program()  # a download must come before the namespaces
    lab = cluster.begin(request["lab"])
    signal.signal(signal.SIGINT, signal.default_int_handler)  # a shell's & ignores it, also for the endless cases
    hide_installation(lab)
    everything = counters.begin()
    bed = Testbed(lab, request["size"], request["seed"], Path(request["python_package"]))
    everything.measure_idle_rate()
    for case in selected:
        started = time.monotonic()
        try:
            cost = measure_against(request["smaller"].get(case.line), case, bed, everything)
            outcome = {"cost": dataclasses.asdict(cost)}
        except (CaseFailure, cluster.CommandError, witan_cluster.WitanError, AssertionError, TimeoutError) as error:
            outcome = {"failure": str(error).strip()}
            print(f"FAILED at size {bed.size}: {case.line}: {outcome['failure']}", file=sys.stderr, flush=True)
        with open(request["results"], "a") as results:
            print(json.dumps({"line": case.line, "wall_s": round(time.monotonic() - started, 1), **outcome}),
                  file=results)
    for node in lab.nodes:
        node.check_log()


main()

"""How the lab ends the attempt that waits for it."""
import contextlib
import os
import secrets
import signal
import threading
import time

from . import model
from .site import until


@contextlib.contextmanager
def emptying(site, workers):
    """Keep the workers disabled until their attempts have ended, so that no job is hit twice."""
    for worker in workers:
        site.api.post(f"/v1/workers/{worker.name}/disable")
    yield
    for worker in workers:
        until(f"{worker.name} to empty", lambda: site.api.get(f"/v1/workers/{worker.name}")["slots_used"] == 0)
    for worker in workers:
        site.api.post(f"/v1/workers/{worker.name}/enable")


def drain(site, workers):
    with emptying(site, workers):
        for worker in workers:
            site.api.post(f"/v1/workers/{worker.name}/drain", {"deadline_ms": 1})


def preempt(site, workers):
    """Run a job that needs all of these workers, which are one pool."""
    pool, = (name for name, members in site.pools.items() if members == workers)
    request = {"command": ["true"], "group": pool, "nodes": len(workers), "exclusive": True, "run_as": "root"}
    job = site.api.post("/v1/jobs", request, {"Idempotency-Key": secrets.token_hex(8)})["id"]
    until("the preempting job to succeed", lambda: site.api.get(f"/v1/jobs/{job}")["succeeded"])


def kill_keepers(site, workers):
    with emptying(site, workers):
        for worker in workers:  # or the second could abort its tasks of a job that the first has lost
            os.kill(worker.keeper.pid(), signal.SIGSTOP)
        for worker in workers:
            worker.keeper.kill()


def kill_agents(site, workers):
    for worker in workers:
        assert worker.process.poll() is None, f"{worker.name} has exited with {worker.process.returncode}"
        worker.kill()
        worker.start()
    site.wait_for_workers(workers)


def kill_director(site, workers):
    with site.stable:
        site.wait_for_standby()
        director = site.lab.director()
        if director in site.spared:
            director.witan("director", "switch-over")
            until("the switch-over", lambda: site.lab.director() not in site.spared)
            site.wait_for_standby()
            director = site.lab.director()
        director.kill()
        site.lab.director()
        director.start()
        site.wait_for_standby()
        site.wait_for_workers(workers)


DISRUPTIONS = {"preemption": preempt, "drain": drain, "agent": kill_agents, "keeper": kill_keepers,
               "director": kill_director}


class Meeting:
    """A job's side of a disruption, which comes once every job of the batch is ready or has failed."""

    def __init__(self):
        self.ready = threading.Event()
        self.disrupted = threading.Event()

    def attend(self):
        self.ready.set()
        self.disrupted.wait()


def requeue(case):
    """It is refused while the director cannot reach the job's worker."""
    pool = case.job["account"]
    with case.site.reachable[pool], case.site.stable:
        case.site.wait_for_workers(case.site.pools[pool])
        case.act("requeue", case.held_index)


def finish(case):
    """Do what the job's ending needs besides a disruption."""
    match case.job["ending"]:
        case "failure":
            case.release(0, model.FAILED)
        case "warning":
            case.wait("its warning", lambda: case.has_markers("warned"))
            case.release(0, model.FAILED)
        case "cancel" | "kill":
            with case.site.stable:
                case.cancelled_at = time.time()
                case.act("cancel")
        case "requeue" if model.refuses_requeue(case.job):
            case.act("requeue", case.held_index, status=409)
            case.release(0, 0)
        case "requeue":
            requeue(case)
        case "success" | "agent" | "director":
            for rank in model.script_ranks(case.job):
                case.release(rank, 0)

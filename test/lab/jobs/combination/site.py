"""The secure cluster that the jobs run on: three schedulers, and a pool of two workers for each account mode."""
import contextlib
import http.client
import itertools
import os
import re
import shutil
import threading
import time
from pathlib import Path

import api_client
import cluster
import launcher_node
import oci_images
from cluster import run, wait_for
from launcher_node import BIN, UIDS

from .dimensions import KILL_AFTER_S, WORKER
from .workers import UNIFIED, Worker

PATIENCE_S = int(os.environ.get("PATIENCE_S", 240))
ACCOUNTS = {f"user{number}": 2000 + number for number in range(400)}
POOLS = {"node": {"job_isolation": "no"},
         "isolated": {"job_isolation": "yes"},
         "submitter": {"job_account": "submitter"}}
# Long enough that neither load nor a cut link expires a lease.
SETTINGS = {"lease_s": 120, "kill_after_s": KILL_AFTER_S, "heartbeat_ms": 200, "election_ms": 2000}
CAPACITY = {"slots": 128, "cpus": WORKER.cores, "memory": f"{WORKER.memory_mib}MiB",
            "resources": f"gpu={WORKER.gpus},licence={WORKER.licences}"}
SHARED = Path("/home/shared")  # on all workers, but not in containers
IMAGE = SHARED / "image.tar"


def begin(name):
    if not all(map(shutil.which, ["skopeo", "umoci", oci_images.BUSYBOX])) or not (UNIFIED / "cgroup.procs").exists():
        cluster.skip(f"{name}: needs skopeo, umoci, busybox-static and cgroup v2")
    return cluster.begin(os.environ.get("LAB_NAME", name), secure=True)


def until(description, probe, timeout=PATIENCE_S):
    """Like wait_for(), but it polls ever more slowly, because many jobs wait at once."""
    deadline = time.monotonic() + timeout
    pause = 0.1
    while not (result := probe()):
        assert time.monotonic() < deadline, f"timed out waiting for {description}"
        time.sleep(pause)
        pause = min(pause * 1.5, 1.5)
    return result


class FailoverClient(api_client.Client):
    """Repeats a request on the next scheduler until one answers."""

    def __init__(self, urls, ca, token):
        super().__init__(urls[0], ca, token)
        self.urls = urls

    def request(self, *arguments, may_have_gap=False, **options):
        """Output with a gap breaks off in the same way each time. With `may_have_gap`, that raises IncompleteRead."""
        urls = itertools.cycle(self.urls)
        broken_transfers = set()

        def answer():
            try:
                response = api_client.Client.request(self.using(url=next(urls)), *arguments, **options)
            except http.client.IncompleteRead as error:
                if may_have_gap and error.partial in broken_transfers:
                    raise
                broken_transfers.add(error.partial)
                return None
            except (OSError, http.client.HTTPException):
                return None
            return None if response.status in (429, 503) else response
        return until(f"an answer to {arguments[:2]}", answer)


class Owner:
    """A Unix account, with a linked token for each role."""

    def __init__(self, admin, name):
        self.name, self.uid = name, ACCOUNTS[name]
        self.home = Path("/home", name)
        self.home.mkdir(0o700)
        os.chown(self.home, self.uid, self.uid)
        self.tokens = {}
        for role in ("operator", "admin"):
            self.tokens[role] = admin.post("/v1/tokens", {"name": f"{name}-{role}", "role": role})["token"]
            admin.put(f"/v1/users/{name}-{role}/account", {"account": name})


def prepare_files(lab):
    os.umask(0o022)
    launcher_node.prepare(lab)
    run("umount", "/sys/fs/cgroup")  # prepare() has hidden it, but these keepers start in cgroups of their own
    run("mount", "-t", "tmpfs", "-o", "mode=755", "none", "/dev/shm")
    launcher_node.write_accounts({**UIDS, **ACCOUNTS})
    for command in ("sbatch", "squeue"):
        (BIN / command).symlink_to("witan-slurm")
    for folder in ("/etc/witan", "/etc/containers", SHARED):
        Path(folder).mkdir()
    Path("/etc/containers/policy.json").write_text('{"default": [{"type": "insecureAcceptAnything"}]}')
    (SHARED / "mounted").write_text("mounted\n")
    files = {"in-image": b"yes\n", "start/": b"", "elsewhere/": b""}
    for name in ("own", "other"):
        files[f"bin/{name}-entry"] = f'#!/bin/sh\nexport ENTRY={name}\nexec "$@"\n'.encode()
    oci_images.write_archive(IMAGE, files, Entrypoint=["/bin/own-entry"], WorkingDir="/start")


class Site:
    def __init__(self, lab, **settings):
        self.lab = lab
        prepare_files(lab)
        settings = {**SETTINGS, **settings}
        self.schedulers = lab.cluster(schedulers=3, workers=0, in_process_worker="no", on_stop="hand-over", **settings)
        self.addresses = ",".join(node.ip for node in self.schedulers)
        client = api_client.connect(self.schedulers[0])
        self.api = FailoverClient([node.url for node in self.schedulers], client.ca, client.token)
        self.fingerprint = re.search(r"sha256:\w{64}", self.schedulers[0].witan("certificate").stdout)[0]
        self.pools = {pool: self.start_pool(pool, settings) for pool in POOLS}
        self.workers = [worker for pool in self.pools.values() for worker in pool]
        self.wait_for_workers(self.workers)
        self.spared = []  # nodes that are never restarted, so that a leak has time to show
        self.unused_accounts = iter(ACCOUNTS)
        self.idle_owners = {pool: [] for pool in POOLS}
        # Held during a fault of a scheduler, and during a request that is not safe to repeat.
        self.stable = threading.RLock()
        # Held during a fault of one of the pool's workers, and while output is read from them.
        self.reachable = {pool: threading.Lock() for pool in POOLS}

    def start_pool(self, pool, settings):
        settings = {**settings, **CAPACITY, **POOLS[pool], "seeds": self.addresses, "job_root": "yes",
                    "labels": f"pool={pool},disk=ssd"}
        workers = []
        for number in (1, 2):
            invite = self.schedulers[0].witan("invite", "create").stdout.split()[-1]
            workers.append(Worker(self.lab, f"{pool}{number}", invite, settings))
        self.schedulers[0].witan("group", "set", pool, "--on", f"pool={pool}")
        return workers

    def wait_for_workers(self, workers):
        def is_connected(worker):
            return self.api.request("GET", f"/v1/workers/{worker.name}").data.get("state") == "connected"
        for worker in workers:
            until(f"{worker.name} to answer", worker.answers)
            until(f"{worker.name} to connect", lambda: is_connected(worker))

    def wait_for_standby(self):
        wait_for("a standby", lambda: "witan_failure_tolerance 1" in self.lab.director().witan("metrics").stdout,
                 PATIENCE_S)
        for node in self.schedulers:
            wait_for(f"{node.name} to know the director", lambda: node.status()["director"], PATIENCE_S)

    @contextlib.contextmanager
    def owner(self, pool):
        """An owner that has no other job, so that its limits and usage are this job's."""
        try:
            owner = self.idle_owners[pool].pop()
        except IndexError:
            with self.stable:
                owner = Owner(self.api, next(self.unused_accounts))
        yield owner
        self.idle_owners[pool].append(owner)

    def check_nodes(self):
        for node in self.schedulers + self.workers:
            assert node.process.poll() is None, f"{node.name} has exited with {node.process.returncode}"
        for log in self.lab.base.glob("*.log"):
            crashes = re.findall(r"(?:ERROR: \w+Sanitizer|runtime error:|Aborted|Segmentation fault).*",
                                 log.read_text(errors="replace"))
            assert not crashes, f"{log}: {crashes}"

"""A cluster whose state is filled with varied jobs and other records, in proportion to a size."""
import math
import random
import string
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import api_client
import cluster
import witan_cluster
from cluster import wait_for

WAITING_JOBS, ENDED_JOBS = 50, 25  # for each unit of the size
SIZE_PER_WORKER = 20
WINDOWS_MAX = 60
CURL_CANNOT_VERIFY = 60
PASSWORD = "an example password"
FAR_FUTURE = "2099-01-01T00:00:00Z"
Json = dict[str, Any]


class Testbed:
    def __init__(self, lab: cluster.Lab, size: int, seed: int, python_package: Path) -> None:
        self.lab, self.size, self.python_package = lab, size, python_package
        self.random = random.Random(seed)
        self.is_secure = self.is_stopped = False
        lab.defaults.update(witnesses="none", confirm_after_s=5, lease_s=15, kill_after_s=2, slots=size + 8,
                            cpus=size + 8)
        self.scheduler = lab.node("s1", "scheduler", in_process_worker="no").start()
        self.workers = [self.add_worker(f"w{number + 1}", labels=f"disk=ssd,row={number}")
                        for number in range(math.ceil(size / SIZE_PER_WORKER))]
        self.connect("admin")
        self.owners = [self.add_owner(f"owner{number}") for number in range(math.ceil(size / 4))]
        self.add_records()
        self.add_jobs()

    def connect(self, token_name: str) -> None:
        api = api_client.connect(self.scheduler, token_name)
        self.token, self.ca_file = api.token, self.lab.secret_file("ca.pem", api.ca)
        self.client = self.client_with(self.token)

    def client_with(self, token: str) -> witan_cluster.Client:
        return witan_cluster.Client(self.scheduler.url, token=token, ca_file=str(self.ca_file))

    def add_worker(self, name: str, **settings: object) -> cluster.Node:
        node = self.lab.node(name, "worker", seeds=self.scheduler.ip, **settings).start()
        wait_for(f"{name} to register", lambda: any(
            row["name"] == name and row["status"] == "connected" for row in self.scheduler.rows("workers")))
        return node

    def add_owner(self, name: str) -> witan_cluster.Client:
        return self.client_with(self.call("POST", "/v1/tokens", {"name": name, "role": "operator"})["token"])

    def call(self, method: str, path: str, body: Json | None = None) -> Any:
        return self.client.request(method, path, body)

    def word(self, length_max: int = 12) -> str:
        return "".join(self.random.choices(string.ascii_lowercase, k=self.random.randint(length_max // 2, length_max)))

    def varied_job(self) -> Json:
        return {"command": ["true", *(self.word(30) for _ in range(self.random.randint(0, 8)))],
                "name": self.random.choice(["train", "align", "render", self.word()]),
                "env": {self.word().upper(): self.word(60) for _ in range(self.random.choice([0, 0, 3, 20]))},
                "priority": self.random.choice([0, 0, 0, 1, 5]),
                "timeout_ms": self.random.randint(1, 48) * 3_600_000}

    def obstacle(self) -> Json:
        """The attributes of a job that goes on waiting."""
        return self.random.choice([{"constraints": [f"rack=r{self.random.randrange(self.size)}"]},
                                   {"constraints": ["disk=tape"]}, {"resources": {"gpu": self.random.randint(1, 4)}},
                                   {"start_at": FAR_FUTURE}])

    def submit(self, jobs: Iterable[Json], owners: list[witan_cluster.Client] | None = None) -> list[str]:
        submissions = [(self.random.choice(owners or [self.client]), job) for job in jobs]
        with ThreadPoolExecutor(8) as pool:
            return list(pool.map(lambda pair: pair[0].request("POST", "/v1/jobs", pair[1])["id"], submissions))

    def wait(self, jobs: Iterable[str]) -> None:
        for job in jobs:
            self.client.job(job).wait(timeout=120)

    def add_service(self, name: str) -> str:
        self.call("PUT", f"/v1/services/{name}", {"file": f"[job]\nrun = echo {self.word(200)}\n"})
        return name

    def add_calendar_entry(self, name: str) -> str:
        self.call("PUT", f"/v1/calendar/{name}", {"cron": f"{self.random.randrange(60)} 3 29 2 *",
                                                  "command": ["echo", self.word(200)]})
        return name

    def add_group(self, name: str) -> str:
        self.call("PUT", f"/v1/groups/{name}", {"constraints": [self.random.choice(["disk=ssd", "row=0"])]})
        return name

    def add_limit(self, owner: str) -> str:
        self.call("PUT", f"/v1/limits/{owner}", {"running": self.random.randint(100, 999), "queued": 100_000})
        return owner

    def add_window(self, name: str) -> str:
        self.scheduler.witan("window", "add", name, "--all", f"--from=+{self.random.randint(100, 900)}d", "--for=1h")
        return name

    def add_user(self, name: str) -> str:
        self.call("POST", "/v1/users", {"name": name, "role": "operator", "password": PASSWORD})
        return name

    def add_records(self) -> None:
        for number in range(self.size):
            for add in self.add_service, self.add_calendar_entry, self.add_group, self.add_limit:
                add(f"{self.word()}{number}")
        for number in range(min(math.ceil(self.size / 10), WINDOWS_MAX)):
            self.add_window(f"{self.word()}{number}")
            self.add_user(f"user{number}")

    def add_jobs(self) -> None:
        ended = self.submit(({**self.varied_job(), "noop": True} for _ in range(ENDED_JOBS * self.size)), self.owners)
        self.submit((self.varied_job() | self.obstacle() for _ in range(WAITING_JOBS * self.size)), self.owners)
        self.wait(ended[-self.size:])

    def convert_to_secure_mode(self) -> None:
        """A case may have done so already. The conversion replaces the certificate."""
        if not self.is_secure:
            if "shared" in self.scheduler.witan("keys").stdout.splitlines()[0]:
                self.scheduler.witan("secure", "--yes")
            wait_for("the new certificate", lambda: cluster.run(
                "curl", "--cacert", self.ca_file, f"{self.scheduler.url}/healthz", code=CURL_CANNOT_VERIFY))
            self.connect("secure-admin")
            for _ in range(self.size):
                self.call("POST", "/v1/invites", {"role": self.random.choice(["worker", "member"])})
            self.is_secure = True

    def stop(self) -> None:
        self.is_stopped = True
        for node in *self.workers, self.scheduler:
            if node.process.poll() is None:
                node.witan("node", "abort", "--yes")
                node.process.wait(60)

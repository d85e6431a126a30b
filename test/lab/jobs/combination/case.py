"""One run of a generated job: its files, its owner's limits, the jobs that it depends on, and its markers."""
import os
import secrets
import shutil
import time
from pathlib import Path

from . import model
from .dimensions import LINES
from .site import SHARED, until

ENDED = ("executed", "done", "failed", "aborted", "cancelled")
PREREQUISITES = {"after": "exit 1", "after_ok": "exit 0", "input": "echo produced >product"}


class Case:
    def __init__(self, site, job, owner, allowance):
        self.site, self.job, self.owner = site, job, owner
        self.times = model.Times(job, allowance)
        self.name = f"case-{secrets.token_hex(6)}"
        self.api = site.api.using(token=owner.tokens["admin" if job["user"] else "operator"])
        self.markers = Path("/dev/shm", self.name)
        self.folder = SHARED / self.name  # where it is submitted
        self.id = None
        self.not_before = 0
        self.cancelled_at = 0
        self.closed_at = None
        self.prerequisites = {}
        self.pipes = {}
        self.problems = []
        self.write_files()

    def write_files(self):
        job = self.job
        for folder in (self.markers, self.folder, self.folder / "directory"):
            folder.mkdir()
            folder.chmod(0o777)
        files = {"sign": "submitted", "directory/sign": "chosen", "payload": job["upload"], "secret": job["secret"],
                 "stdin": job["stdin_id"], "lines": "\n\n".join(LINES),
                 "rows": "\r\n".join(["text", *LINES])}
        if job["upload"] and job["overlay"]:
            files["payload"] += "\n" * 200_000  # a small upload would be copied
        for name, text in files.items():
            if text:
                (self.folder / name).write_text(text + "\n")
        shutil.copy(Path(__file__).with_name("job.sh"), self.markers)
        warning = (job["warn_signal"] or "TERM") if self.times.warns else "none"
        flags = (job["max_output"], job["checkpoint"], model.first_steps_must_meet(job))
        orders = [job["ending"], warning, *("yes" if flag else "no" for flag in flags)]
        (self.markers / "orders").write_text(" ".join(orders) + "\n")
        for rank in model.script_ranks(job):
            path = self.markers / f"release.{rank}"
            os.mkfifo(path)
            path.chmod(0o666)
            self.pipes[rank] = os.open(path, os.O_RDWR)

    def close(self):
        self.closed_at = time.monotonic()
        for pipe in self.pipes.values():
            os.close(pipe)
        shutil.rmtree(self.markers)
        if not self.problems:
            shutil.rmtree(self.folder)

    def submit_prerequisites(self):
        """They run until release_prerequisites()."""
        for name, script in PREREQUISITES.items():
            if self.job[name]:
                script = f"until [ -e {self.markers}/submitted ]; do sleep 0.5; done; {script}"
                request = {"command": ["sh", "-c", script], "group": self.job["account"]}
                if name == "input":
                    request["download"] = ["product"]
                key = {"Idempotency-Key": f"{self.name}-{name}"}
                self.prerequisites[name] = self.api.post("/v1/jobs", request, key)["id"]

    def release_prerequisites(self):
        (self.markers / "submitted").touch()

    def set_limits(self, limits):
        self.site.api.put(f"/v1/limits/{self.owner.name}", limits)

    def usage(self):
        rows = self.api.items(f"/v1/usage?owner={self.owner.name}")
        return rows[0] if rows else {}

    def path(self, index=0):
        return f"/v1/jobs/{self.id}.{index}" if index else f"/v1/jobs/{self.id}"

    @property
    def held_index(self):
        """The element whose first attempt waits for the lab."""
        return 1 if model.is_array(self.job) else 0

    @property
    def indexes(self):
        return [1, 2] if model.is_array(self.job) else [0]

    def record(self, index=0):
        """It is empty if the job is not found."""
        response = self.api.request("GET", self.path(index))
        return response.data if response.status == 200 else {}

    def attempts(self, index):
        return self.api.request("GET", f"{self.path(index)}/attempts").data.get("items", [])

    def has_ended(self, index=0):
        return self.record(index).get("state") in ENDED

    def act(self, action, index=0, status=None):
        with self.site.stable:
            self.api.post(f"{self.path(index)}/{action}", status=status)

    def has_markers(self, name):
        return all((self.markers / f"{name}.{rank}").exists() for rank in self.pipes)

    def release(self, rank, exit_code):
        os.write(self.pipes[rank], b"%d\n" % exit_code)

    def wait(self, description, probe):
        """Meanwhile, resume the job wherever it pauses before a step."""
        def step():
            has_ended = self.has_ended()
            if probe():
                return True
            assert not has_ended, f"the job ended before {description}"
            if self.job["pause_before"]:
                self.resume()
            return False
        until(description, step)

    def resume(self):
        for index in self.indexes:
            record = self.record(index)
            if record.get("state") == "stopped" and not (record.get("reason") or "").startswith("its array"):
                (self.markers / f"resumed.{index}").touch()
                self.act("resume", index)

    def require(self, condition, problem):
        """Note a problem and go on, so that one fault does not hide the next."""
        if not condition:
            self.problems.append(problem)
        return condition

    def expect(self, what, actual, expected):
        return self.require(actual == expected, f"{what}: {actual!r}, but the model says {expected!r}")

"""Three workers with a shared directory, which an ordinary account uses through the Slurm commands."""
import os
import shutil
import subprocess
from pathlib import Path
from typing import Any

import cluster
from cluster import run, wait_for

UID = 1501
BIN = Path("/run/bin")
HOME = Path("/run/alice")
CPUS = 4


class Site:
    def __init__(self, lab: cluster.Lab, schedulers: int = 3, **worker_settings: Any):
        self.lab = lab
        BIN.mkdir()
        for program in lab.binary.parent.glob("witan*"):
            shutil.copy(program, BIN)
        for link in (lab.binary.parent / "slurm").iterdir():
            (BIN / link.name).symlink_to("witan-slurm")
        HOME.mkdir()
        os.chown(HOME, UID, UID)
        # The checkout may be in a directory that alice cannot enter.
        Path("/run/lab").mkdir()
        run("mount", "--bind", lab.base, "/run/lab")
        self.replace("/etc/passwd", f"root:x:0:0::/root:/bin/sh\nalice:x:{UID}:{UID}::{HOME}:/bin/sh\n")
        self.schedulers = [lab.node(f"s{i + 1}", "scheduler", in_process_worker="no").start()
                           for i in range(schedulers)]
        settings = {"job_user": "alice", "cpus": CPUS, "resources": "gpu=2", **worker_settings}
        self.workers = [lab.node(name, "worker", data_dir=f"/run/lab/{name}", **settings)
                        for name in ("w1", "w2", "w3")]
        self.replace("/etc/hosts", "127.0.0.1 localhost\n" + "".join(f"{w.ip} {w.name}\n" for w in self.workers)
                     + f"{cluster.HUB} login\n")
        for worker in self.workers:
            Path(f"/run/{worker.name}.uts").touch()
            run("unshare", f"--uts=/run/{worker.name}.uts", "hostname", worker.name)
            worker.enter.append(f"--uts=/run/{worker.name}.uts")
            worker.start()
        self.admin = self.workers[0]
        wait_for("the workers", lambda: [row["status"] for row in self.admin.rows("workers")] == ["connected"] * 3)
        self.wait_for_standby()
        os.chmod(self.admin.settings["socket"], 0o666)
        self.environment = {"PATH": f"{BIN}:/usr/bin:/bin", "HOME": str(HOME), "USER": "alice", "LANG": "C.UTF-8",
                            "WITAN_SOCKET": self.admin.settings["socket"], "WITAN_CONFIG": "/dev/null"}

    @staticmethod
    def replace(path: str, text: str) -> None:
        copy = Path("/run", Path(path).name)
        copy.write_text(text)
        run("mount", "--bind", copy, path)

    def wait_for_standby(self) -> None:
        if len(self.schedulers) > 1:
            wait_for("a standby", lambda: "witan_failure_tolerance 1" in self.lab.director().witan("metrics").stdout)

    def kill_director(self) -> None:
        """It starts again once another has taken over."""
        self.wait_for_standby()
        director = self.lab.director()
        director.kill()
        self.lab.director()
        director.start()

    def options(self, **options: Any) -> dict[str, Any]:
        return {"user": UID, "group": UID, "extra_groups": [], "cwd": HOME, **options,
                "env": {**self.environment, **options.get("env", {})}}

    def call(self, line: str, **options: Any) -> subprocess.CompletedProcess:
        """Run a shell's command line as alice."""
        return run("bash", "-c", line, **self.options(**options))

    def out(self, line: str, **options: Any) -> str:
        return self.call(line, **options).stdout.strip()

    def spawn(self, name: str, line: str) -> subprocess.Popen:
        return self.lab.spawn(name, "bash", "-c", line, **self.options())

    def finish(self, name: str, process: subprocess.Popen) -> None:
        assert process.wait(240) == 0, (self.lab.base / f"{name}.log").read_text()[-4000:]

    def write(self, name: str, text: str) -> None:
        (HOME / name).write_text(text, newline="")
        os.chown(HOME / name, UID, UID)

    def wait_for_state(self, job: str, state: str) -> None:
        wait_for(f"job {job} to be {state}", lambda: set(self.out(f"sacct -nP -o state -j {job}").split()) == {state})

    def wait_for_file(self, name: str, timeout: int = 60) -> None:
        wait_for(name, (HOME / name).exists, timeout)


def read(name: str) -> str:
    return (HOME / name).read_text()

"""Machines that can reboot within a lab. Each boot has new PID and mount namespaces, a new /run and a new boot id.

Their reboot_command only creates a file, upon which process 1 of the machine stops the agent and exits. Run as a
program, this file is that process. Call launcher_node.prepare() first.
"""
import json
import os
import signal
import socket
import subprocess
import sys
import threading
import time
import uuid
from pathlib import Path
from typing import Any

import cluster
from cluster import run, wait_for
from launcher_node import BIN, SOCKET, UIDS, Unit, as_user

REQUEST = Path("/run/reboot-requested")
# The files that a lab uses to steer a machine are in its /etc/witan, which survives a reboot.
REBOOT_COMMAND = f"echo >>/etc/witan/commands; test ! -e /etc/witan/refuse && touch {REQUEST}"
HEALTH_CHECK = "test ! -e /etc/witan/broken"


class Machine(cluster.Host):
    def __init__(self, lab: cluster.Lab, name: str, role: str, first: "Machine | None", *flags: str):
        super().__init__()
        self.lab, self.name = lab, name
        self.disk = Path("/run/disks", name)
        self.etc = self.disk / "etc"
        self.boot_count = 0
        self.stays_off = False
        self.init_pid = ""
        for folder in ("etc", "lib"):
            (self.disk / folder).mkdir(parents=True)
        (self.disk / "machine-id").write_text(f"{uuid.uuid4().hex}\n")
        if first:
            invite = first.witan("invite", "create", f"--role={role}").split()[-1]
            setup = ["join", invite, f"--role={role}", "--discovery=static", f"--seeds={first.ip}"]
        else:
            setup = ["init", "--discovery=none"]
        self.witan_while_off(*setup, "--no-start", f"--name={name}", "--job_cgroup=none", "--job_isolation=no",
                             "--log=stderr", "--slots=2", f"--socket=/run/witan/{role}.sock",
                             f"--health_check={HEALTH_CHECK}", "--health_check_interval_s=1", *flags)
        self.power_on()

    def mounts(self) -> str:
        return (f"mkdir -p /etc/witan; touch /etc/machine-id; mount --bind {self.disk}/machine-id /etc/machine-id; "
                f"mount --bind {self.etc} /etc/witan; mount --bind {self.disk}/lib /var/lib")

    def witan_while_off(self, *arguments: Any) -> None:
        run(*self.enter, "unshare", "--mount", "sh", "-ec", f'{self.mounts()}; exec "$@"', "-", BIN / "witan",
            *arguments)

    def power_on(self) -> None:
        self.stays_off = False
        self.process = self.lab.spawn(f"m-{self.name}", *self.enter, "unshare", "--mount", "--pid", "--mount-proc",
                                      "--kill-child", "sh", "-ec", f'{self.mounts()}; exec "$@"', "-", sys.executable,
                                      "-B", __file__)
        self.init_pid = wait_for("process 1", lambda: run("pgrep", "-P", self.process.pid).stdout.strip())
        self.boot_count += 1
        threading.Thread(target=self.boot_again, args=[self.process], daemon=True).start()

    def boot_again(self, process: subprocess.Popen) -> None:
        if process.wait() == 0 and not self.stays_off:
            self.power_on()

    def cut_power(self) -> None:
        """Process 1 ends only after all others of its namespace, so the machine's ports are free on return."""
        os.kill(int(self.init_pid), signal.SIGKILL)
        self.process.wait()

    def is_off(self) -> bool:
        return self.process.poll() is not None

    def command_count(self) -> int:
        """How often its reboot_command has run."""
        path = self.etc / "commands"
        return len(path.read_text()) if path.exists() else 0

    def command(self, *words: Any, user: str = "root") -> list[Any]:
        return ["nsenter", f"--target={self.init_pid}", "--net", "--mount", "--pid", *as_user(user), *words]

    def call(self, *words: Any, user: str = "root", **options: Any) -> subprocess.CompletedProcess:
        return run(*self.command(*words, user=user), **options)

    def witan(self, *arguments: Any, **options: Any) -> str:
        return self.call(BIN / "witan", *arguments, **options).stdout.strip()

    def rows(self, *arguments: Any, **options: Any) -> list[dict[str, Any]]:
        return [json.loads(line) for line in self.witan(*arguments, "-o", "jsonl", **options).splitlines()]


class Spawner:
    """What a Unit needs of a lab. The output goes to the machine's log."""

    def spawn(self, name: str, *command: Any, **options: Any) -> subprocess.Popen:
        return subprocess.Popen([str(word) for word in command], **options)


def init() -> None:
    assert os.getpid() == 1
    programs = os.open(BIN, os.O_PATH)
    run("mount", "-t", "tmpfs", "-o", "mode=755", "none", "/run")
    BIN.mkdir()
    run("mount", "--no-canonicalize", "--bind", f"/proc/1/fd/{programs}", BIN)
    Path("/run/boot_id").write_text(f"{uuid.uuid4()}\n")
    run("mount", "--bind", "/run/boot_id", "/proc/sys/kernel/random/boot_id")
    Path("/run/witan").mkdir()
    os.chown("/run/witan", UIDS["witan"], UIDS["witan"])
    spawner: Any = Spawner()
    units = [Unit(spawner, "keeper", "/run/keeper.sock", socket.SOCK_SEQPACKET, f"{BIN}/witan keeper --service"),
             Unit(spawner, "launcher", SOCKET, socket.SOCK_STREAM, f"{BIN}/witan-launcher")]
    agent = spawner.spawn("agent", *as_user("witan"), BIN / "witan", "start", "--keeper_socket=/run/keeper.sock")
    while not REQUEST.exists():
        assert agent.poll() is None and all(unit.loop.poll() is None for unit in units)
        time.sleep(0.1)
    run(BIN / "witan", "node", "stop", "--deadline=0s", "--wait")  # as the unit's ExecStop does


if __name__ == "__main__":
    init()

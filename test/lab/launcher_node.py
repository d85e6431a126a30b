"""A node with real accounts, whose keeper and launcher are started as their systemd units start them.

prepare() replaces /etc, /home and /var/lib in the lab's mount namespace.
"""
import json
import os
import shutil
import signal
import socket
import subprocess
from pathlib import Path
from typing import Any

import cluster
from cluster import run, wait_for

UIDS = {"witan": 900, "daemon2": 901, "alice": 1501, "bob": 1502}
LAB_GID = 1600
BIN = Path("/run/bin")
CONFIG = Path("/etc/witan/witan.conf")
SOCKET = "/run/witan-launcher.sock"


def write_accounts(uids: dict[str, int]) -> None:
    Path("/etc/passwd").write_text("root:x:0:0::/root:/bin/sh\n" + "".join(
        f"{name}:x:{uid}:{uid}::/home/{name}:/bin/bash\n" for name, uid in uids.items()))


def prepare(lab: cluster.Lab) -> None:
    """The data is on the lab's disk, at paths that only root can change and everyone can reach."""
    for name in ("etc", "lib", "home"):
        (lab.base / name).mkdir(0o755)
    for name in ("alternatives", "ld.so.cache"):
        run("cp", "-a", f"/etc/{name}", lab.base / "etc")
    BIN.mkdir()
    for program in lab.binary.parent.glob("witan*"):
        shutil.copy(program, BIN)
    for name, target in (("etc", "/etc"), ("lib", "/var/lib"), ("home", "/home")):
        run("mount", "--bind", lab.base / name, target)
    Path("/etc/nsswitch.conf").write_text("passwd: files\ngroup: files\n")
    write_accounts(UIDS)
    Path("/etc/group").write_text(f"root:x:0:\nlab:x:{LAB_GID}:alice\n" + "".join(
        f"{name}:x:{uid}:{'alice,bob,daemon2' if name == 'witan' else ''}\n" for name, uid in UIDS.items()))
    for name, uid in UIDS.items():
        Path("/home", name).mkdir(0o700)
        os.chown(f"/home/{name}", uid, uid)
    # The keeper claims its own cgroup, which must not be the test runner's.
    run("mount", "-t", "tmpfs", "none", "/sys/fs/cgroup")
    os.chdir("/")


def as_user(name: str) -> list[str]:
    return ["setpriv", f"--reuid={name}", f"--regid={name}", "--init-groups"]


class Unit:
    """A listening socket, and a program that is started again whenever it exits."""

    def __init__(self, lab: cluster.Lab, name: str, path: str, kind: int, command: str):
        self.listener = socket.socket(socket.AF_UNIX, kind)
        self.listener.bind(path)
        self.listener.listen(128)
        os.chown(path, UIDS["witan"], 0)
        os.chmod(path, 0o600)
        self.pid_file = Path(f"/run/{name}.pid")
        start = (f"echo $BASHPID >{self.pid_file}; "
                 f"LISTEN_FDS=1 LISTEN_PID=$BASHPID exec {command} 3<&{self.listener.fileno()}")
        self.loop = lab.spawn(name, "bash", "-c", f"while :; do ({start}); sleep 0.05; done",
                              pass_fds=[self.listener.fileno()], extra_groups=[])

    def pid(self) -> int:
        return int(wait_for("the unit's pid", self.pid_file.read_text))

    def kill(self) -> None:
        pid = self.pid()
        os.kill(pid, signal.SIGKILL)
        wait_for("a new process", lambda: self.pid() != pid)


class Node(cluster.Host):
    """A secure cluster of one scheduler that runs jobs."""

    def __init__(self, lab: cluster.Lab, *flags: str):
        super().__init__()
        self.lab = lab
        self.data = Path("/var/lib/witan/scheduler")
        Path("/run/witan").mkdir()
        os.chown("/run/witan", UIDS["witan"], UIDS["witan"])
        self.witan("root", "init", "--secure", "--no-start", "--discovery=none", "--job_cgroup=none", "--log=stderr",
                   "--socket=/run/witan/scheduler.sock", *flags)
        self.keeper = Unit(lab, "keeper", "/run/keeper.sock", socket.SOCK_SEQPACKET,
                           f"{' '.join(self.enter)} {BIN}/witan keeper --service")
        self.launcher = Unit(lab, "launcher", SOCKET, socket.SOCK_STREAM, f"{BIN}/witan-launcher")
        self.start()

    def start(self) -> None:
        self.process = self.lab.spawn("agent", *self.command("witan", "start", "--keeper_socket=/run/keeper.sock"))
        wait_for("the worker", lambda: self.worker()["status"] != "disconnected" and self.rows("status")[0]["limits"])

    def restart(self) -> None:
        self.process.terminate()
        self.process.wait()
        self.start()

    def command(self, user: str, *arguments: Any) -> list[Any]:
        return [*self.enter, *as_user(user), BIN / "witan", *arguments]

    def call(self, user: str, *command: Any, **options: Any) -> subprocess.CompletedProcess:
        return run(*self.command(user, *command), **options)

    def witan(self, user: str, *command: Any, **options: Any) -> str:
        return self.call(user, *command, **options).stdout.strip()

    def rows(self, *command: str) -> list[dict[str, Any]]:
        return [json.loads(line) for line in self.witan("root", *command, "-o", "jsonl").splitlines()]

    def worker(self) -> dict[str, Any]:
        return (self.rows("workers") or [{"status": "disconnected"}])[0]

    def job(self, user: str, script: str, *flags: str, **options: Any) -> str:
        return self.witan(user, "run", *flags, "--", "sh", "-ec", script, **options)


class Worker(cluster.Host):
    """It has its own host name, /run, /var/lib and configuration, and shares /home."""

    def __init__(self, scheduler: Node, name: str, *flags: str, role: str = "worker"):
        super().__init__()
        lab = scheduler.lab
        Path("/run/old").mkdir(exist_ok=True)
        private = Path("/run", name)
        for folder in ("bin", "old", "witan"):
            (private / folder).mkdir(parents=True)
        os.chown(private / "witan", UIDS["witan"], UIDS["witan"])
        holder = lab.spawn(name, *self.enter, "unshare", "--mount", "--uts", "sh", "-ec", f"""hostname {name}
            for folder in /etc/witan /var/lib; do mount -t tmpfs -o mode=755 none $folder; done
            for folder in bin old; do mount --bind /run/$folder {private}/$folder; done
            mount --rbind {private} /run; touch /run/mounted; exec sleep infinity""")
        wait_for("the mounts", (private / "mounted").exists)
        self.pid = holder.pid
        self.enter = ["nsenter", f"--target={holder.pid}", "--net", "--mount", "--uts"]
        invite = scheduler.witan("root", "invite", "create", f"--role={role}").split()[-1]
        run(*self.enter, BIN / "witan", "join", invite, "--no-start", f"--name={name}", "--discovery=static",
            f"--seeds={scheduler.ip}", "--job_cgroup=none", "--log=stderr", "--socket=/run/witan/worker.sock",
            f"--role={role}", *flags)
        enter = " ".join(self.enter)
        Unit(lab, f"{name}-keeper", f"{private}/keeper.sock", socket.SOCK_SEQPACKET,
             f"{enter} {BIN}/witan keeper --service")
        Unit(lab, f"{name}-launcher", f"{private}/witan-launcher.sock", socket.SOCK_STREAM,
             f"{enter} {BIN}/witan-launcher")
        self.process = lab.spawn(name, *self.enter, *as_user("witan"), BIN / "witan", "start",
                                 "--keeper_socket=/run/keeper.sock")

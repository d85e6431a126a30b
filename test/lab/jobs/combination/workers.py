"""A worker whose agent, keeper and launcher run as under the systemd units, with its own mounts and cgroups."""
import atexit
import os
import secrets
import socket
from pathlib import Path

import cluster
from cluster import run, wait_for
from launcher_node import BIN, UIDS, Unit, as_user

CGROUPS = Path("/sys/fs/cgroup")
UNIFIED = CGROUPS if (CGROUPS / "cgroup.controllers").exists() else CGROUPS / "unified"
# Like systemd, start each keeper in new cgroups, after killing what the previous one has left.
START_KEEPER = """set -e
[ ! -d {unified} ] || echo 1 >{unified}/cgroup.kill
for group in {groups}; do
    [ ! -d $group ] || find $group -depth -type d -delete
    mkdir $group
    chown -R witan $group
    echo $$ >$group/cgroup.procs
done
exec {enter} {bin}/witan keeper --service
"""


def cgroup_parents():
    """The v2 hierarchy, and the lab's own group for each controller that is still on v1."""
    parents = [UNIFIED]
    for line in Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        if {"cpu", "memory", "pids"} & set(controllers.split(",")):
            parents.append(CGROUPS / controllers / path.lstrip("/"))
    return parents


class Worker(cluster.Host):
    def __init__(self, lab, name, invite, settings):
        super().__init__()
        self.lab, self.name = lab, name
        self.data = lab.base / name  # its /var/lib
        self.runtime = Path("/run", name)  # its /run
        self.make_mounts()
        run(*self.enter, BIN / "witan", "join", invite, "--no-start", f"--name={name}", "--discovery=static",
            "--log=stderr", "--socket=/run/witan/worker.sock", *(f"--{key}={value}" for key, value in settings.items()))
        self.start_units()
        self.start()

    def make_mounts(self):
        for folder in (self.data, self.runtime / "bin", self.runtime / "witan"):
            folder.mkdir(parents=True)
        os.chown(self.runtime / "witan", UIDS["witan"], UIDS["witan"])
        holder = self.lab.spawn(self.name, *self.enter, "unshare", "--mount", "--uts", "sh", "-ec", f"""
            hostname {self.name}
            mount -t tmpfs -o mode=755 none /etc/witan
            mount --bind {self.data} /var/lib
            mount --bind {BIN} {self.runtime}/bin
            mount --rbind {self.runtime} /run
            touch /run/mounted
            exec sleep infinity""")
        wait_for("the mounts", (self.runtime / "mounted").exists)
        self.enter = ["nsenter", f"--target={holder.pid}", "--net", "--mount", "--uts"]

    def start_units(self):
        enter = " ".join(self.enter)
        group = f"witan-combination-{secrets.token_hex(4)}"
        self.cgroups = [parent / group for parent in cgroup_parents()]
        script = self.runtime / "start-keeper"
        script.write_text(START_KEEPER.format(unified=self.cgroups[0], groups=" ".join(map(str, self.cgroups)),
                                              enter=enter, bin=BIN))
        self.keeper = Unit(self.lab, f"{self.name}-keeper", f"{self.runtime}/keeper.sock", socket.SOCK_SEQPACKET,
                           f"sh {script}")
        atexit.register(self.remove_cgroups)
        self.launcher = Unit(self.lab, f"{self.name}-launcher", f"{self.runtime}/witan-launcher.sock",
                             socket.SOCK_STREAM, f"{enter} {BIN}/witan-launcher")

    def remove_cgroups(self):
        self.keeper.loop.kill()
        self.keeper.loop.wait()
        (self.cgroups[0] / "cgroup.kill").write_text("1")
        for group in self.cgroups:
            wait_for(f"{group} to empty", lambda: run("find", group, "-depth", "-type", "d", "-delete"))

    def start(self):
        self.process = self.lab.spawn(self.name, *self.enter, *as_user("witan"), BIN / "witan", "start",
                                      "--keeper_socket=/run/keeper.sock")

    def answers(self):
        """Whether a request through its agent reaches the director."""
        return run(*self.enter, BIN / "witan", "workers", code=None).returncode == 0

    def kill(self):
        self.process.kill()
        self.process.wait()

    def stop(self):
        self.process.terminate()
        self.process.wait(120)

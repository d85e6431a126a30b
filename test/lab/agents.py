"""Machines that run `witan agent` as an unprivileged user, and share a home directory."""
import json
import os
import re
import shutil
import signal
from pathlib import Path

import cluster
from cluster import run, wait_for

USER, OTHER_USER = 4001, 4002
WITAN = "/run/bin/witan"  # the build directory may be closed to these users


def begin(name):
    """Like cluster.begin(). Also adds the users, and hides this machine's installation."""
    Machine.lab = cluster.begin(name)
    os.mkdir("/run/bin")
    for program in Machine.lab.binary.parent.glob("witan*"):
        if program.is_file() and os.access(program, os.X_OK):
            shutil.copy(program, "/run/bin")
    for directory in ("/etc/witan", "/var/lib/witan"):
        if os.path.isdir(directory):
            run("mount", "-t", "tmpfs", "none", directory)
    for uid in (USER, OTHER_USER):
        os.mkdir(f"/run/{uid}")
        os.chown(f"/run/{uid}", uid, uid)
    accounts = [f"u{uid}:x:{uid}:{uid}::/run/{uid}:/bin/sh\n" for uid in (0, USER, OTHER_USER)]
    Path("/run/passwd").write_text("".join(accounts))
    run("mount", "--bind", "/run/passwd", "/etc/passwd")
    os.chdir("/run")
    return Machine.lab


def as_user(uid):
    return ["setpriv", f"--reuid={uid}", f"--regid={uid}", "--clear-groups", "env", "-i", f"HOME=/run/{uid}",
            "PATH=/usr/bin:/bin"]


def keygen(name):
    path = f"/run/{USER}/{name}.key"
    run(*as_user(USER), WITAN, "keygen", f"--cluster={name}", path)
    return path


class Machine(cluster.Host):
    lab: cluster.Lab  # set by begin()

    def __init__(self, name):
        super().__init__()
        self.name = name
        self.process = None
        Path(f"/run/{name}.uts").touch()
        run("unshare", f"--uts=/run/{name}.uts", "hostname", name)
        self.enter.append(f"--uts=/run/{name}.uts")

    def start(self, *flags, wrapper=(), slots=1):
        """Without flags, repeat the last command."""
        self.flags = flags or self.flags
        self.process = self.lab.spawn(self.name, *self.enter, *wrapper, *as_user(USER), WITAN, "agent",
                                      f"--slots={slots}", *self.flags, start_new_session=True)

    def stop(self, number=signal.SIGINT):
        os.killpg(self.process.pid, number)  # as a terminal does
        return self.process.wait(60)

    def witan(self, *words, uid=USER, **options):
        return run(*self.enter, *as_user(uid), WITAN, *words, **options)

    def rows(self, *words):
        return [json.loads(line) for line in self.witan(*words, "--no-wait", "-o", "jsonl").stdout.splitlines()]

    def status(self):
        return self.rows("status")[0]

    def log(self):
        return (self.lab.base / f"{self.name}.log").read_text()

    def wait_for_log(self, text):
        wait_for(f"`{text}` on {self.name}", lambda: text in self.log())


def machines_named(prefix, count):
    return [Machine(f"{prefix}{i + 1}") for i in range(count)]


def roles(machine):
    alive = machine.rows("members", "--state", "alive")
    return sorted("scheduler" if "scheduler" in row["roles"] else "worker" for row in alive)


def expect_cluster(machines):
    """They agree on one director, and each runs a job as the user."""
    schedulers = min(len(machines), 3)
    expected = ["scheduler"] * schedulers + ["worker"] * (len(machines) - schedulers)
    for machine in machines:
        wait_for(f"the roles on {machine.name}", lambda: roles(machine) == expected)
    wait_for("one director", lambda: {m.status()["director"] for m in machines} in [{m.name} for m in machines])
    if schedulers == 3:  # only a replica makes the role final
        wait_for("three replicas", lambda: re.findall(r"  (director|standby)\b.* yes$",
                                                      machines[0].witan("director").stdout, re.MULTILINE)[2:])
    wait_for("all workers", lambda: len(machines[0].rows("workers")) == len(machines))
    output = machines[-1].witan("run", "--nodes", len(machines), "--", "sh", "-c", "echo $(hostname):$(id -u)").stdout
    assert sorted(output.split()) == sorted(f"{machine.name}:{USER}" for machine in machines), output
    for machine in machines:
        assert "found two stores" not in machine.log()


def expect_one_join_each(machines):
    """A machine's restart as a worker must not look like a departure, in either view."""
    for machine in machines:
        changes = re.findall(r"(?:member|(?:all|schedulers): \S+) (?:left|returned|restarted|failed).*|"
                             r"(?:all|schedulers): (?:\+\d+ )?-\d+", machine.log())
        assert not changes, f"{machine.name}: {changes}"
        assert not re.search(r"director is [0-9a-f]{8}-", machine.log()), f"{machine.name} lacks the director's name"
        history = [row for row in machine.rows("events") if row["what"] in ("joined", "left", "restarted", "failed")]
        others = [other.name for other in machines if other is not machine]
        assert sorted((row["name"], row["what"]) for row in history) == [(name, "joined") for name in sorted(others)]


def stop_all(machines):
    for machine in machines:
        machine.process.kill()
        machine.process.wait()
        assert "sudo" not in machine.log() and "Sanitizer" not in machine.log(), machine.name

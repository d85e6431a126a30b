"""Machines that run `witan agent` as an unprivileged user, and share a home directory."""
import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import threading
from pathlib import Path

import cluster
from cluster import run, wait_for

USER, OTHER_USER = 4001, 4002
WITAN = "/run/bin/witan"  # the build directory may be closed to these users


def install(witan, directory):
    """Copy a build's programs to where every user can run them. Returns the new path of witan."""
    os.mkdir(directory)
    for program in witan.parent.glob("witan*"):
        if program.is_file() and os.access(program, os.X_OK):
            shutil.copy(program, directory)
    return f"{directory}/witan"


def begin(name):
    """Like cluster.begin(). Also adds the users, and hides this machine's installation."""
    Machine.lab = cluster.begin(name)
    os.umask(0o022)  # those users must read what the lab writes
    install(Machine.lab.binary, "/run/bin")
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
        self.program = WITAN
        Path(f"/run/{name}.uts").touch()
        run("unshare", f"--uts=/run/{name}.uts", "hostname", name)
        self.enter.append(f"--uts=/run/{name}.uts")

    def start(self, *flags, wrapper=(), slots=1):
        """Without flags, repeat the last command."""
        self.flags = flags or self.flags
        self.process = self.lab.spawn(self.name, *self.enter, *wrapper, *as_user(USER), self.program, "agent",
                                      f"--slots={slots}", *self.flags, start_new_session=True)

    def start_on_terminal(self, *flags):
        """Like start(). What the terminal shows is appended to the log."""
        self.flags = flags or self.flags
        self.terminal, device = os.openpty()
        command = [*self.enter, "setsid", "--ctty", *as_user(USER), self.program, "agent", "--slots=2", *self.flags]
        self.process = subprocess.Popen([str(word) for word in command], stdin=device, stdout=device, stderr=device)
        os.close(device)
        log = open(self.lab.base / f"{self.name}.log", "ab", buffering=0)

        def copy(terminal):
            with log, contextlib.suppress(OSError):
                while data := os.read(terminal, 4096):
                    log.write(data.replace(b"\r", b""))
        self.copier = threading.Thread(target=copy, args=(self.terminal,), daemon=True)
        self.copier.start()

    def press_ctrl_c(self):
        """Returns the terminal's last line, once no process has the terminal open."""
        os.write(self.terminal, b"\x03")
        assert self.process.wait(30) == 0
        self.copier.join(30)
        assert not self.copier.is_alive(), "a process still has the terminal"
        os.close(self.terminal)
        return self.log().splitlines()[-1]

    def processes(self):
        """The command lines of this machine's processes, by their ids."""
        found = {}
        for path in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if (path / "ns/net").samefile(self.enter[1].split("=")[1]):
                    found[int(path.name)] = (path / "cmdline").read_text().split("\0")
        return found

    def agent_runs(self):
        return any(words[1:2] == ["agent"] for words in self.processes().values())

    def power_off(self):
        """Call reconnect() before the next start."""
        self.disconnect()
        while processes := self.processes():
            for pid in processes:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
        self.process.wait()

    def rename(self, name):
        run(*self.enter, "hostname", name)

    def is_tolerant(self):
        return "witan_failure_tolerance 1" in self.witan("metrics").stdout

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


def start_with_schedulers_first(machines, key, *flags, start=Machine.start):
    """The first three become the schedulers."""
    for machine in machines[:3]:
        start(machine, "--key-file", key, "--expect", 3, *flags)
    expect_cluster(machines[:3])
    wait_for("a spare voter", machines[0].is_tolerant)
    for machine in machines[3:]:
        start(machine, "--key-file", key, *flags)
    expect_cluster(machines)


def schedulers_among(machines):
    return [machine for machine in machines if machine.status()["role"] == "scheduler"]


def has_healed(machines):
    """Three of these machines vote as schedulers, and the director says that any one may fail."""
    director = next((machine for machine in machines if machine.status()["director"] == machine.name), None)
    if not director or not director.is_tolerant():
        return False
    voters = re.findall(r"(?m)^\S+ +(\S+) +(?:director|standby) +yes\b", director.witan("director").stdout)
    return len(voters) == 3 and set(voters) <= {machine.name for machine in machines}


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

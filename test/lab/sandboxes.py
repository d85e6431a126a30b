"""Clusters of one machine whose node is not installed, with tokens for other submitters."""
import json
import os
import re
from pathlib import Path

import agents
import cluster
from agents import USER, WITAN, as_user
from cluster import run, wait_for


def begin(name):
    lab = agents.begin(name)
    landlock_abi = run("python3", "-c", "import ctypes; print(ctypes.CDLL(None).syscall(444, 0, 0, 1))").stdout
    if int(landlock_abi) < 6 or run(*as_user(USER), "unshare", "--user", "true", code=None).returncode:
        cluster.skip(f"{name}: needs user namespaces without root, and Linux 6.12 with Landlock")
    return lab


class Site(cluster.Host):
    """`kind` is agent or dev. Commands run as the node's user, or with a token as another uid."""

    def __init__(self, name, kind, *flags, uid=USER, parent=None, wrapper=(), variables=()):
        super().__init__()
        self.name, self.uid, self.home = name, uid, Path(f"/run/{uid}")
        self.home.mkdir(exist_ok=True)
        self.home.chmod(0o700)
        self.data = (parent or self.home) / name
        self.socket = self.home / f"{name}.socket"
        if kind == "agent":
            key = self.home / f"{name}.key"
            run(*as_user(uid), WITAN, "keygen", key)
            flags += (f"--key-file={key}", "--expect=1", "--discovery=none", "--public_port=8080",
                      f"--socket={self.socket}")
        else:
            flags += ("--schedulers=1", "--workers=0")
            self.socket = self.data / "s1/socket"
        self.process = agents.Machine.lab.spawn(name, *self.enter, *wrapper, *as_user(uid), *variables, WITAN, kind,
                                                "--slots=4", f"--data_dir={self.data}", *flags)
        wait_for("the worker", lambda: self.witan(None, "workers", "-o", "name"))
        log = agents.Machine.lab.base / f"{name}.log"
        self.address = self.ip
        if kind == "dev":
            self.address = wait_for("the link", lambda: re.search(r"https://(\S+)/#", log.read_text()))[1]

    def command(self, token, *words):
        if token is None:
            return [*self.enter, *as_user(self.uid), f"WITAN_SOCKET={self.socket}", WITAN, *words]
        return [*self.enter, *as_user(agents.OTHER_USER), *token, WITAN, *words]

    def witan(self, token, *words, **options):
        return run(*self.command(token, *words), **options).stdout.strip()

    def fingerprint(self):
        return wait_for("HTTPS", lambda: re.findall(r"sha256:\w+", self.witan(None, "certificate")))[0]

    def token(self, name, role="operator"):
        secret = wait_for("a token", lambda: self.witan(None, "token", "create", name, "--role", role))

        def log_in():
            fingerprint = self.fingerprint()
            token = [f"WITAN_ADDRESS={self.address}", f"WITAN_TOKEN={secret}", f"WITAN_CA_FINGERPRINT={fingerprint}"]
            return self.witan(token, "whoami") and token
        return wait_for("the API", log_in)

    def job(self, token, script, *flags, **options):
        return self.witan(token, "run", *flags, "--", "sh", "-ec", script, **options)

    def start_job(self, token, script, *flags):
        """Returns its ID and its first line."""
        job = self.witan(token, "submit", *flags, "--", "sh", "-ec", script)
        return job, wait_for("the job's first line", lambda: self.witan(token, "logs", job)).splitlines()[0]

    def show(self, job):
        return json.loads(self.witan(None, "job", "show", job, "-o", "jsonl"))

    def pids(self, word):
        """Of this machine's processes that have `word` as an argument."""
        found = []
        for path in Path("/proc").glob("[0-9]*"):
            try:
                if os.path.samefile(path / "ns/net", self.enter[1].split("=")[1]) and \
                        word in (path / "cmdline").read_text().split("\0"):
                    found.append(int(path.name))
            except OSError:
                continue
        return found

    def stop(self):
        self.process.terminate()
        self.process.wait(60)

"""What a case acts on. Each object is made when the case first names it, and before the measurement."""
import contextlib
import functools
import itertools
import json
import string
import time
from collections.abc import Callable
from functools import cached_property
from pathlib import Path
from typing import Any

import cluster
import relay
from testbed import PASSWORD, Testbed

numbers = itertools.count(1)


def sized(make: Callable[[Any], Any]) -> cached_property:
    """An object that grows with the size. A case that names one may cost more in proportion."""
    @functools.wraps(make)
    def note_and_make(self: "BasicObjects") -> Any:
        self.has_sized_member = True
        return make(self)
    return cached_property(note_and_make)


class BasicObjects:
    password = PASSWORD

    def __init__(self, bed: Testbed) -> None:
        self.bed = bed
        self.name = f"case{next(numbers)}"  # of everything that the case makes
        self.home = bed.lab.base / self.name
        self.directory = self.home / "work"
        self.directory.mkdir(parents=True)
        self.has_sized_member = False
        self.cleanup = contextlib.ExitStack()

    def __getitem__(self, name: str) -> str:
        """A list gives words; with the suffix _commas, _colons or _json, one word."""
        for suffix, join in ("_commas", ",".join), ("_colons", ":".join), ("_json", json.dumps):
            if name.endswith(suffix):
                return join(getattr(self, name.removesuffix(suffix)))
        value = getattr(self, name)
        if isinstance(value, cluster.Node):
            return str(value.name)
        return " ".join(value) if isinstance(value, list) else str(value)

    def fill(self, text: str) -> str:
        return string.Template(text).substitute(self)

    def write(self, name: str, text: str) -> Path:
        path = self.home / name
        path.write_text(text)
        return path

    @cached_property
    def admin_token(self) -> str:
        return str(self.bed.token)

    @cached_property
    def next_month(self) -> str:
        return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 30 * 86400))

    @cached_property
    def status_request(self) -> Path:
        """RPC_STATUS, in MessagePack."""
        (self.home / "request").write_bytes(b"\x95\x01\xc4\x10" + bytes(16) + b"\x00\x00\xc4\x01\x90")
        return self.home / "request"

    @sized
    def size(self) -> int:
        return self.bed.size

    @sized
    def words(self) -> list[str]:
        return [f"{self.bed.word()}{number}" for number in range(self.bed.size)]

    @sized
    def env_flags(self) -> list[str]:
        return [f"--env={word.upper()}={self.bed.word(80)}" for word in self.words]

    @sized
    def table(self) -> Path:
        rows = (f"{self.bed.word()},{self.bed.random.random()}\n" for _ in range(100 * self.bed.size))
        return self.write("table.csv", "sample,rate\n" + "".join(rows))

    @sized
    def tree(self) -> Path:
        """Five files for each unit of the size, from empty to 64 KiB."""
        for number in range(5 * self.bed.size):
            path = self.directory / "tree" / f"d{number // 16}" / f"{self.bed.word()}{number}"
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(self.bed.random.randbytes(int(2 ** self.bed.random.uniform(0, 16)) - 1))
        return Path("tree")

    @sized
    def content(self) -> Path:
        """For one request."""
        (self.home / "content").write_bytes(self.bed.random.randbytes(min(8000 * self.bed.size, 2_000_000)))
        return self.home / "content"

    @sized
    def job_text(self) -> str:
        steps = (f"[step {word}]\nrun = echo {word}\n" for word in self.words[:250])
        return f"[job]\nname = {self.name}\non = disk=tape\n" + "".join(steps)

    @sized
    def job_file(self) -> Path:
        return self.write("steps.job", self.job_text)

    @sized
    def batch_script(self) -> Path:
        return self.write("batch.sh", "#!/bin/sh\n" + "".join(f"echo {word}\n" for word in self.words))

    @cached_property
    def service(self) -> str:
        return self.bed.add_service(self.name)

    @cached_property
    def calendar_entry(self) -> str:
        return self.bed.add_calendar_entry(self.name)

    @cached_property
    def paused_entry(self) -> str:
        self.bed.call("POST", f"/v1/calendar/{self.calendar_entry}/pause")
        return self.name

    @cached_property
    def group(self) -> str:
        return self.bed.add_group(self.name)

    @cached_property
    def limit(self) -> str:
        return self.bed.add_limit(self.name)

    @cached_property
    def window(self) -> str:
        return self.bed.add_window(self.name)

    @cached_property
    def user(self) -> str:
        return self.bed.add_user(self.name)

    @cached_property
    def linked_user(self) -> str:
        self.bed.call("PUT", f"/v1/users/{self.user}/account", {"account": "nobody"})
        return self.name

    @cached_property
    def session(self) -> str:
        return str(self.bed.call("POST", "/v1/login", {"user": self.user, "password": PASSWORD})["token"])

    @cached_property
    def saved_login(self) -> str:
        cluster.run(self.bed.lab.binary, "login", self.user, "--password-stdin", f"--address={self.bed.scheduler.ip}",
                    f"--ca-file={self.bed.ca_file}", input=PASSWORD, env={"HOME": str(self.home)})
        logins = self.home / ".config/witan/logins"
        logins.write_text(logins.read_text().replace(f"{self.bed.scheduler.ip}:8080", f"localhost:{relay.PORT}"))
        return self.name

    @cached_property
    def token(self) -> str:
        self.bed.add_owner(self.name).close()
        return self.name

    @cached_property
    def invite(self) -> str:
        return str(self.bed.call("POST", "/v1/invites", {})["id"])

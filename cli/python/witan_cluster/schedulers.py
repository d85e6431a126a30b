"""The addresses at which a cluster can be tried: those that the user gave, and the schedulers that it has named.

What is learned is shared with the CLI, in the file that cli/client/known_schedulers.h describes.
"""
from __future__ import annotations

import hashlib
import ipaddress
import os
import re
import stat
import tempfile
import time
from contextlib import suppress
from pathlib import Path
from typing import Sequence

from .login import Address, Login, config_path, format_address

LEARNED_MAX, FORMER_KEPT_MAX, LINES_MAX = 16, 4, 64
PREFERENCE_S = 3600
LEARNED_ADDRESS = re.compile(r"([a-z0-9._-]{1,253}@)?(?:([0-9.]+)|\[([0-9a-f:.]+)\]):([0-9]{1,5})")


def parse_learned(text: str) -> list[Address]:
    """Skips what is invalid. A host is an IP address, or NAME@IP if the certificate must be checked for that name."""
    addresses = []
    for match in filter(None, map(LEARNED_ADDRESS.fullmatch, text.lower().replace(",", " ").split())):
        name, ipv4, ipv6, port = match.groups("")
        with suppress(ValueError):
            if ipaddress.ip_address(ipv4 or ipv6) and 0 < int(port) < 1 << 16:
                addresses.append((name + (ipv4 or ipv6), int(port)))
    return list(dict.fromkeys(addresses))[:LEARNED_MAX]


def format_addresses(addresses: Sequence[Address]) -> str:
    return ",".join(map(format_address, addresses))


def read_lines(path: Path) -> list[str]:
    """Tokens go where the file says, so it counts only if nobody else can have written it."""
    with suppress(OSError):
        info = path.stat()
        if stat.S_ISREG(info.st_mode) and info.st_uid == os.geteuid() and not info.st_mode & 0o022:
            return path.read_text("ascii", "ignore").splitlines()
    return []


def replace_file(path: Path, text: str) -> None:
    """Under `sudo -E`, root must leave nothing in the user's home."""
    missing = [directory for directory in path.parents if not directory.exists()]
    if path.parents[len(missing)].stat().st_uid != os.geteuid():
        return
    for directory in reversed(missing):
        directory.mkdir(0o700, exist_ok=True)
    fd, temporary = tempfile.mkstemp(dir=path.parent, prefix=f"{path.name}.")
    try:
        with open(fd, "w") as file:
            file.write(text)
        os.replace(temporary, path)
    except BaseException:
        os.unlink(temporary)
        raise


def successor(addresses: Sequence[Address], last: Address | None) -> Address:
    return addresses[(addresses.index(last) + 1) % len(addresses)] if last in addresses else addresses[0]


class Schedulers:
    """Safe to share between threads, because its lists are replaced and never changed."""

    def __init__(self, login: Login) -> None:
        self.given = login.addresses
        self.learned: list[Address] = []
        self.preferred = self.given[0]
        self._preferred_since_s = 0
        self._last_news: tuple[str, Address] | None = None
        self._failed_given: Address | None = None
        self._failed_learned: Address | None = None
        trust = f"sha256:{login.fingerprint}" if login.fingerprint else login.ca_file
        self._key = hashlib.sha256(os.fsencode(f"{trust}\n{format_addresses(self.given)}")).hexdigest()[:32]
        self._path = config_path("schedulers")
        self._load()

    def _load(self) -> None:
        words = next((line for line in read_lines(self._path) if line.startswith(f"{self._key} ")), "").split(" ")
        if len(words) < 4 or not words[3].isdigit():
            return
        self.learned = parse_learned(words[1])
        preferred = [address for address in self.all() if format_address(address) == words[2]]
        if preferred and 0 <= time.time() - int(words[3]) < PREFERENCE_S:
            self.preferred, self._preferred_since_s = preferred[0], int(words[3])

    def _save(self) -> None:
        preferred = format_address(self.preferred) if self._preferred_since_s else "-"
        others = [line for line in read_lines(self._path) if not line.startswith(f"{self._key} ")]
        lines = [f"{self._key} {format_addresses(self.learned)} {preferred} {self._preferred_since_s}", *others]
        with suppress(OSError):  # this process still knows them
            if self._path.is_absolute():
                replace_file(self._path, "".join(f"{line}\n" for line in lines[:LINES_MAX]))

    def all(self) -> list[Address]:
        return list(dict.fromkeys([*self.given, *self.learned]))

    def learn(self, header: str, answering: Address) -> None:
        """`header` must have come over a verified connection. A few former schedulers stay: one may be restarting."""
        if self._last_news == (header, answering) or not (current := parse_learned(header)):
            return
        self._last_news = header, answering
        former = [address for address in self.learned if address not in current]
        learned = (current + former[:FORMER_KEPT_MAX])[:LEARNED_MAX]
        if (learned, answering) == (self.learned, self.preferred):
            return
        if answering != self.preferred:
            self.preferred, self._preferred_since_s = answering, 0 if answering == self.given[0] else int(time.time())
        self.learned, self._failed_learned = learned, None
        self._save()

    def after(self, failed: Address) -> Address:
        """Given and learned addresses take turns, because all of one kind may be dead, or behind a firewall."""
        learned = [address for address in self.learned if address not in self.given]
        if failed in self.given:
            self._failed_given = failed
        else:
            self._failed_learned = failed
        if failed in self.given and learned:
            return successor(learned, self._failed_learned)
        return successor(self.given, self._failed_given)

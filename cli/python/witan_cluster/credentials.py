"""Recognizes the credentials that an upload leaves out unless they are named.

sched/worker/os/credential_files.c does the same.
"""
from __future__ import annotations

import codecs
import hashlib
import ipaddress
import os
import re
import stat

SIZE_MAX = 128 << 10
INVITE_FILE_MAX, INVITE_TEXT_MAX = 4096, 512
SHOWN_MAX = 5
# By name: the type, and how the path of the directory above ends.
KNOWN_NAMES = {
    ".ssh": (stat.S_IFDIR, ""),
    ".aws": (stat.S_IFDIR, ""),
    ".gnupg": (stat.S_IFDIR, ""),
    "gcloud": (stat.S_IFDIR, "/.config"),
    ".netrc": (stat.S_IFREG, ""),
    ".git-credentials": (stat.S_IFREG, ""),
    ".pgpass": (stat.S_IFREG, ""),
    ".pypirc": (stat.S_IFREG, ""),
    ".vault-token": (stat.S_IFREG, ""),
    "config.json": (stat.S_IFREG, "/.docker"),
    "config": (stat.S_IFREG, "/.kube"),
    "logins": (stat.S_IFREG, "/.config/witan"),
    "job.key": (stat.S_IFREG, "/witan"),
    "slurm.key": (stat.S_IFREG, "/witan"),
}
BASE58 = b"123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"
SECRET = rb"[0-9a-fA-F]{64}"
INVITE = re.compile(rb"wi([12])-([%s]+)(?:@[^\0]+)?" % BASE58)
JOB_KEY = re.compile(rb"%s (\S+) (?:sha256:%s)?\n?" % (SECRET, SECRET))
TEXT_FORMATS = re.compile(b"|".join([
    rb"witan-node-key 1\nSECRET\n",
    rb"witan-keyring 1\ncluster [^\n]+\n(?:key SECRET\n)+(?:store SECRET\n)?",
    rb"\s*witan_SECRET\s*",
    rb"\[(?:default|login)\]\naddress = [^\n]*\ntoken = [^\S\n]*witan_SECRET\s*(?:\n.*)?",
]).replace(b"SECRET", SECRET), re.S)


def is_invite(content: bytes) -> bool:
    """`witan keygen` writes one too. As `witan join` does, this ignores white space and quotes."""
    if len(content) > INVITE_FILE_MAX:
        return False
    if content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        content = content.decode("utf-16", "replace").encode()
    word = content.removeprefix(codecs.BOM_UTF8).translate(None, b" \t\n\v\f\r\"'")
    match = INVITE.fullmatch(word)
    if not match or len(word) >= INVITE_TEXT_MAX:
        return False
    number = 0
    for digit in match[2]:
        number = number * len(BASE58) + BASE58.index(digit)
    raw = number.to_bytes((number.bit_length() + 7) // 8, "big")
    return hashlib.blake2b(raw[:-4], digest_size=32, key=b"witan-invite-" + match[1]).digest()[:4] == raw[-4:]


def is_node_credentials(content: bytes) -> bool:
    return (content.startswith(b"witan-credentials 1\n")
            and hashlib.blake2b(content[:-16], digest_size=16).digest() == content[-16:])


def is_address_with_port(text: bytes) -> bool:
    host, _, port = text.rpartition(b":")
    try:
        if host.startswith(b"[") and host.endswith(b"]"):
            ipaddress.IPv6Address(host[1:-1].decode())
        else:
            ipaddress.IPv4Address(host.decode())
        return port.isdigit() and 0 < int(port) < 1 << 16
    except ValueError:
        return False


def is_job_key(content: bytes) -> bool:
    match = JOB_KEY.fullmatch(content)
    return match is not None and all(map(is_address_with_port, match[1].split(b",")))


def content_matches(content: bytes) -> bool:
    return (bool(TEXT_FORMATS.fullmatch(content)) or is_invite(content) or is_node_credentials(content)
            or is_job_key(content))


def file_matches(path: str) -> bool:
    try:
        if not os.path.isfile(path) or os.path.getsize(path) > SIZE_MAX:
            return False
        with open(path, "rb") as file:
            return content_matches(file.read(SIZE_MAX))
    except OSError:  # packing reports it
        return False


def is_data_directory(path: str) -> bool:
    """A copy of a node's key does not make a directory one, so the node's lock must be there too."""
    return file_matches(os.path.join(path, "node.key")) and os.path.exists(os.path.join(path, "lock"))


def path_matches(path: str, mode: int) -> bool:
    """`path` is absolute, and has no links before its last component. `mode` gives its type."""
    directory, _, name = path.rpartition(os.sep)
    kind, parent = KNOWN_NAMES.get(name, (None, ""))
    if kind == stat.S_IFMT(mode) and directory.replace(os.sep, "/").endswith(parent):
        return True
    return stat.S_ISDIR(mode) and is_data_directory(path)


def list_first(paths: list[str]) -> str:
    more = f" and {len(paths) - SHOWN_MAX} more" if len(paths) > SHOWN_MAX else ""
    return ", ".join(paths[:SHOWN_MAX]) + more


def named_keys_warning(paths: list[str]) -> str:
    return f"witan: warning: the upload names and sends witan's own credentials: {list_first(paths)}"


def warning(paths: list[str]) -> str:
    return (f"witan: warning: the upload leaves out credentials: {list_first(paths)}; to send one, "
            "add its path to the upload, or else list it in .witanignore")

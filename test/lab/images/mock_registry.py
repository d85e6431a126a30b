"""A registry with one image and a token server, and an HTTP proxy. Both fail as they are told.

A real registry cannot be made to answer in most of these ways.
"""
import base64
import http.server
import json
import select
import socket
import ssl
import struct
import sys
import tarfile
import threading
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Optional, Union

import oci_images
from oci_images import MEDIA_TYPE, sha256


@dataclass
class Answer:
    status: int
    body: bytes = b""
    headers: dict[str, str] = field(default_factory=dict)


def error(status: int, code: str, message: str, **headers: str) -> Answer:
    """In the format of the distribution specification."""
    body = json.dumps({"errors": [{"code": code, "message": message}]}).encode()
    return Answer(status, body, {"Content-Type": "application/json", **headers})


# hangup, reset, garbage and silence replace the answer. truncate, reset-body, unsized and corrupt damage its body.
# An event delays it.
Fault = Union[Answer, str, threading.Event]


class Image:
    """The blobs of an OCI archive. With `is_index`, the tag names an index of two platforms."""

    def __init__(self, archive: Path, is_index: bool = False):
        with tarfile.open(archive) as files:
            contents = {entry.name: file.read() for entry in files if (file := files.extractfile(entry))}
        self.blobs = {sha256(content): content for content in contents.values()}
        manifest = json.loads(contents["index.json"])["manifests"][0]
        self.tagged = self.blobs[manifest["digest"]]
        if is_index:
            platforms = [{**manifest, "platform": {"os": "linux", "architecture": name}}
                         for name in ("mips", oci_images.ARCHITECTURE)]
            self.tagged = json.dumps({"schemaVersion": 2, "mediaType": MEDIA_TYPE + "index.v1+json",
                                      "manifests": platforms}).encode()
            self.blobs[sha256(self.tagged)] = self.tagged


class Handler(http.server.BaseHTTPRequestHandler):
    server: "Server"

    def reset(self) -> None:
        self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        socket.socket(fileno=self.connection.detach()).close()

    def answer(self, answer: Answer, fault: Optional[Fault] = None) -> None:
        if isinstance(fault, Answer):
            answer = fault
        if isinstance(fault, threading.Event):
            fault.wait()
        if fault == "garbage":
            self.wfile.write(b"\0garbage\r\n\r\n")
        elif fault == "silence":
            self.rfile.read()
        elif fault not in ("hangup", "reset"):
            self.send_response(answer.status)
            for name, value in answer.headers.items():
                self.send_header(name, value)
            if fault != "unsized":
                self.send_header("Content-Length", str(len(answer.body)))
            self.end_headers()
            body = answer.body[::-1] if fault == "corrupt" else answer.body
            if self.command != "HEAD":
                self.wfile.write(body[:len(body) // 2] if fault in ("truncate", "reset-body", "unsized") else body)
        if fault in ("reset", "reset-body"):
            self.reset()

    def log_message(self, *_: Any) -> None:
        pass


class RegistryHandler(Handler):
    server: "Registry"

    def route(self) -> tuple[str, Answer]:
        image, name = self.server.image, self.path.rsplit("/", 1)[1]
        if self.headers.get("Authorization", "").startswith("Basic "):
            self.server.logins.add(base64.b64decode(self.headers["Authorization"].split()[1]).decode())
        if self.path.startswith("/token"):
            return "token", Answer(200, b'{"token": "granted"}')
        if self.headers["Authorization"] != "Bearer granted":
            challenge = f'Bearer realm="{self.server.scheme}://{self.headers["Host"]}/token",service="mock"'
            return "ping" if self.path == "/v2/" else "challenge", Answer(401, b"", {"WWW-Authenticate": challenge})
        if "/blobs/" in self.path:
            return "config" if image.blobs[name].startswith(b"{") else "layer", Answer(200, image.blobs[name])
        manifest = image.blobs.get(name, image.tagged)
        headers = {"Content-Type": json.loads(manifest)["mediaType"], "Docker-Content-Digest": sha256(manifest)}
        return "head" if self.command == "HEAD" else "manifest", Answer(200, manifest, headers)

    def do_GET(self) -> None:
        kind, answer = self.route()
        self.answer(answer, self.server.take_fault(kind))

    do_HEAD = do_GET


class ProxyHandler(Handler):
    def do_CONNECT(self) -> None:
        fault = self.server.take_fault("connect")
        if fault:
            self.answer(Answer(200), fault)
            return
        host, port = self.path.split(":")
        with socket.create_connection((host, int(port))) as upstream:
            self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n")
            peers = {upstream: self.connection, self.connection: upstream}
            while data := (ready := select.select(list(peers), [], [])[0][0]).recv(65536):
                peers[ready].sendall(data)


class Server(http.server.ThreadingHTTPServer):
    """`faults` has, for a kind of request, the answers to the next ones. `requests` lists the kinds so far."""

    def __init__(self, host: str, handler: type[Handler]):
        super().__init__((host, 0), handler)
        self.address = f"{host}:{self.server_port}"
        self.faults: dict[str, list[Fault]] = {}
        self.requests: list[str] = []
        self.lock = threading.Lock()
        threading.Thread(target=self.serve_forever, args=(60,), daemon=True).start()

    def take_fault(self, kind: str) -> Optional[Fault]:
        with self.lock:
            self.requests.append(kind)
            return self.faults[kind].pop(0) if self.faults.get(kind) else None

    def handle_error(self, request: Any, client_address: Any) -> None:
        if not isinstance(sys.exception(), OSError):
            super().handle_error(request, client_address)


class Registry(Server):
    """The kinds are handshake (only hangup and silence), ping, challenge, token, head, manifest, config and layer."""

    def __init__(self, host: str, image: Image, tls: Optional[ssl.SSLContext]):
        self.image, self.tls, self.scheme = image, tls, "https" if tls else "http"
        self.logins: set[str] = set()  # each USER:PASSWORD that it has been sent
        super().__init__(host, RegistryHandler)

    def finish_request(self, request: Any, client_address: Any) -> None:
        if not self.tls:
            super().finish_request(request, client_address)
            return
        fault = self.take_fault("handshake")
        if fault == "silence":
            request.makefile("rb").read()
        elif not fault:
            with self.tls.wrap_socket(request, server_side=True) as connection:
                super().finish_request(connection, client_address)


class Proxy(Server):
    def __init__(self, host: str):
        super().__init__(host, ProxyHandler)

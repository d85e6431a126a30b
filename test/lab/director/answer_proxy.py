"""A proxy on a node's socket that closes the connection in place of one answer."""
import select
import socket
import threading
from collections.abc import Callable

PROXY = "/run/proxy.sock"


class Proxy:
    """Forwards `budget` requests. It drops the answer to the next, or with `by_bytes` cuts after that many bytes."""

    def __init__(self, upstream: str) -> None:
        self.upstream = upstream
        self.budget: int | None = None
        self.by_bytes = False
        self.dropped_text: bytes | None = None  # a request that contains this ends the connection
        self.before_cut: Callable[[], object] | None = None
        self.listener = socket.socket(socket.AF_UNIX)
        self.listener.bind(PROXY)
        self.listener.listen()
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self) -> None:
        while True:
            with self.listener.accept()[0] as client, socket.socket(socket.AF_UNIX) as upstream:
                upstream.connect(self.upstream)
                try:
                    self.relay(client, upstream)
                except ConnectionError:
                    pass  # the command has exited

    def relay(self, client: socket.socket, upstream: socket.socket) -> None:
        while True:
            source = select.select([client, upstream], [], [])[0][0]
            data = source.recv(65536)
            if not data or (self.dropped_text and source is client and self.dropped_text in data):
                return
            if self.budget is not None and source is client and not self.by_bytes:
                self.budget -= 1
            if self.budget is not None and source is upstream:
                self.budget -= len(data) if self.by_bytes else 0
                if self.budget < 0:
                    self.budget = None
                    if self.before_cut:
                        self.before_cut()
                    return
            (upstream if source is client else client).sendall(data)

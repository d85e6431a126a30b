"""A relay that counts a client's round trips, whatever its protocol and however busy the machine is.

It acts as a link that is slower than any computation: requests pass at once, and responses are held until all
processes are idle. Requests that a client sends without waiting, on any number of connections, thus share one round
trip. TLS adds one round trip for each connection. TCP's handshake is not counted.
"""
import asyncio
import contextlib
import time
from collections.abc import AsyncIterator, Awaitable, Callable

from counters import Counters, is_asleep, other_processes

PORT = 9001
SOCKET = "/run/relay.sock"
HOLD_MAX_S = 0.5  # a job may compute for longer
PAUSE_S = 0.002
IDLE_CPU_MS = 1
Streams = tuple[asyncio.StreamReader, asyncio.StreamWriter]


class Relay:
    def __init__(self, everything: Counters) -> None:
        self.everything = everything
        self.round_trips = 0
        self.bytes = 0
        self.has_request = False
        self.held: list[tuple[asyncio.StreamWriter, bytes]] = []  # empty bytes are the end of a stream
        self.has_held = asyncio.Event()
        self.writers: list[asyncio.StreamWriter] = []

    async def observe(self, deadline: float) -> bool:
        """Waits until each process has been asleep, and returns whether little has happened meanwhile.

        On a busy machine, nodes that gossip are seldom all asleep at the same time."""
        earlier_bytes, earlier_ms = self.bytes, self.everything.busy_ms()
        awake = other_processes()
        while awake and time.monotonic() < deadline:
            awake = [pid for pid in awake if not is_asleep(pid)]
            await asyncio.sleep(PAUSE_S)
        return self.bytes == earlier_bytes and self.everything.busy_ms() - earlier_ms < IDLE_CPU_MS

    async def wait_until_idle(self, limit_s: float) -> None:
        """One look is not enough: a thread may wake another that has been passed, and then fall asleep."""
        deadline = time.monotonic() + limit_s
        while time.monotonic() < deadline:
            if await self.observe(deadline) and await self.observe(deadline):
                return

    async def release_responses(self) -> None:
        while await self.has_held.wait():
            await self.wait_until_idle(HOLD_MAX_S)
            if self.has_request and any(data for _, data in self.held):
                self.round_trips += 1
                self.has_request = False
            for writer, data in self.held:
                send(writer, data)
            self.held.clear()
            self.has_held.clear()

    def pass_request(self, writer: asyncio.StreamWriter, data: bytes) -> None:
        self.has_request |= bool(data)
        send(writer, data)

    def hold_response(self, writer: asyncio.StreamWriter, data: bytes) -> None:
        self.held.append((writer, data))
        self.has_held.set()

    async def carry(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter,
                    take: Callable[[asyncio.StreamWriter, bytes], None]) -> None:
        self.writers.append(writer)
        with contextlib.suppress(OSError):
            while data := await reader.read(1 << 20):
                self.bytes += len(data)
                take(writer, data)
        take(writer, b"")

    def handler(self, connect: Callable[[], Awaitable[Streams]]) -> Callable[..., Awaitable[None]]:
        async def relay(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
            with contextlib.suppress(OSError, asyncio.CancelledError), contextlib.closing(writer):
                far_reader, far_writer = await connect()
                await asyncio.gather(self.carry(reader, far_writer, self.pass_request),
                                     self.carry(far_reader, writer, self.hold_response))
        return relay

    @contextlib.asynccontextmanager
    async def serving(self, https_host: str, node_socket: str) -> AsyncIterator[None]:
        """Relays PORT to a scheduler's HTTPS server, and SOCKET to a node's socket."""
        https = self.handler(lambda: asyncio.open_connection(https_host, 8080))
        local = self.handler(lambda: asyncio.open_unix_connection(node_socket))
        servers = await asyncio.start_server(https, "127.0.0.1", PORT), await asyncio.start_unix_server(local, SOCKET)
        releasing = asyncio.create_task(self.release_responses())
        try:
            yield
        finally:
            releasing.cancel()
            for opened in *servers, *self.writers:
                opened.close()


def send(writer: asyncio.StreamWriter, data: bytes) -> None:
    if not data:
        writer.close()
    elif not writer.is_closing():
        writer.write(data)

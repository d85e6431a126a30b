"""The network between the machines of a suite: sockets that carry one Ethernet frame in each datagram."""
import contextlib
import select
import socket
import threading
from collections.abc import Iterator

FRAME_MAX = 65536


def forward(ports: list[socket.socket], stop: threading.Event) -> None:
    """Act as a hub. Frames for a machine that is off are dropped once its buffer is full."""
    while not stop.is_set():
        for source in select.select(ports, [], [], 0.5)[0]:
            frame = source.recv(FRAME_MAX)
            for port in ports:
                if port is not source:
                    with contextlib.suppress(BlockingIOError):
                        port.send(frame, socket.MSG_DONTWAIT)


@contextlib.contextmanager
def links(count: int) -> Iterator[list[socket.socket]]:
    """One socket for each machine."""
    if count <= 2:
        cable = socket.socketpair(type=socket.SOCK_DGRAM)
        yield list(cable[:count])
        return
    cables = [socket.socketpair(type=socket.SOCK_DGRAM) for _ in range(count)]
    stop = threading.Event()
    hub = threading.Thread(target=forward, args=([ours for ours, _ in cables], stop))
    hub.start()
    try:
        yield [theirs for _, theirs in cables]
    finally:
        stop.set()
        hub.join()

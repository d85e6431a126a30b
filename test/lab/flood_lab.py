"""Invalid datagrams and stalled handshakes, for the labs flood and member-flood.

All traffic stays on the lab's private bridge. DURATION (12) is the least time under load, in seconds.
"""
import itertools
import multiprocessing
import os
import re
import resource
import selectors
import socket
import time
from pathlib import Path

import cluster
from cluster import wait_for

DURATION = int(os.environ.get("DURATION") or 12)
RATE = 50000
STALLED = 1000
BURST, SIZE = 50, 200
UDP_SEGMENT = 103  # lets one system call send a burst
GROWTH_MAX_KB = 16 * 1024


def record_first_message(lab):
    """Have doctor dial the lab as a seed. Its message shows the header that a valid datagram has."""
    node = lab.nodes[-1]
    with socket.create_server((cluster.HUB, 8081)) as server:
        server.settimeout(60)
        doctor = lab.spawn("doctor", *node.enter, lab.binary, "doctor", f"--config={node.config}",
                           f"--seeds={cluster.HUB}")
        with server.accept()[0] as connection:
            message = connection.recv(2048)
    doctor.wait(60)
    return message


def send_datagrams(ip, header, sent):
    """Four in five have a valid header, and so cost a decryption."""
    starts = itertools.cycle([header] * 12 + [b"", header[:1], header[:5]])
    burst = b"".join((next(starts) + os.urandom(SIZE))[:SIZE] for _ in range(BURST))
    sender = socket.socket(type=socket.SOCK_DGRAM)
    sender.setsockopt(socket.SOL_UDP, UDP_SEGMENT, SIZE)
    started = time.monotonic()
    while True:
        sender.sendto(burst, (ip, 10081))
        sent.value += BURST
        time.sleep(max(0, started + sent.value / RATE - time.monotonic()))


def stall_handshakes(ip, message, opened):
    """Stop before, within or after the first message. Replace each connection that the node closes."""
    hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard_limit, hard_limit))
    openings = itertools.cycle([b"", b"\x00\x08" + bytes(2000), message])
    selector = selectors.DefaultSelector()
    while True:
        while len(selector.get_map()) < STALLED:
            connection = socket.create_connection((ip, 8081))
            connection.send(next(openings))
            selector.register(connection, selectors.EVENT_READ)
            opened.value += 1
        for key, _ in selector.select():
            try:
                if key.fileobj.recv(4096):
                    continue
            except ConnectionResetError:
                pass
            selector.unregister(key.fileobj)
            key.fileobj.close()


def metric(node, pattern):
    return sum(map(float, re.findall(rf"(?m)^witan_{pattern} (\S+)", node.witan("metrics").stdout)))


def peak_kb(node):
    return int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{node.process.pid}/status").read_text())[1])


class Flood:
    """Loads `target` until finish() returns."""

    def __init__(self, lab, target):
        message = record_first_message(lab)
        self.lab, self.target = lab, target
        self.memory_before, self.log_before = peak_kb(target), len(target.log().splitlines())
        self.sent, self.opened = multiprocessing.RawValue("q"), multiprocessing.RawValue("q")
        fork = multiprocessing.get_context("fork")
        self.senders = [fork.Process(target=send_datagrams, args=(target.ip, message[2:11], self.sent), daemon=True),
                        fork.Process(target=stall_handshakes, args=(target.ip, message, self.opened), daemon=True)]
        self.started, self.elapsed = time.monotonic(), None
        for sender in self.senders:
            sender.start()
        wait_for("the stalled handshakes", lambda: metric(target, "links") >= STALLED)

    def finish(self):
        """Send the rest of the load. No node may have lost a member."""
        while self.sent.value < RATE * DURATION or self.opened.value < 3 * STALLED:
            assert all(sender.is_alive() for sender in self.senders)
            assert self.target.status()["members"] == len(self.lab.nodes)
            time.sleep(0.5)
        self.elapsed = time.monotonic() - self.started
        for sender in self.senders:
            sender.terminate()
        for node in self.lab.nodes:
            assert node.status()["members"] == len(self.lab.nodes)
            events = node.witan("events").stdout
            assert not re.search(r"\b(dead|failed|left)\b", events), events
        assert metric(self.target, 'packets_dropped_total{reason="forged"}') > RATE

    def growth_kb(self):
        return peak_kb(self.target) - self.memory_before

    def check_bounds(self):
        sanitized = "san.so" in Path(f"/proc/{self.target.process.pid}/maps").read_text()
        assert sanitized or self.growth_kb() < GROWTH_MAX_KB, self.growth_kb()
        assert len(self.target.log().splitlines()) - self.log_before < 100 + self.elapsed
        wait_for("the connections to close", lambda: metric(self.target, "links") < 100)

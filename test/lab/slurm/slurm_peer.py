"""The connections of cli/slurm/runtime/connection.h, written from that description, with libsodium's primitives."""
import ctypes
import ctypes.util
import hashlib
import os
import socket
import struct

SODIUM = ctypes.CDLL(ctypes.util.find_library("sodium"))
JOIN, ALLOCATION = 0, 1


def keyed_hash(key: bytes, data: bytes) -> bytes:
    return hashlib.blake2b(data, key=key, digest_size=32).digest()


def direction_key(key: bytes, is_client: bool, sender: bytes, receiver: bytes) -> bytes:
    return keyed_hash(key, bytes([is_client]) + sender + receiver)


def nonce(counter: int) -> bytes:
    return struct.pack("<Q", counter) + bytes(16)


def open_box(key: bytes, counter: int, box: bytes) -> bytes | None:
    plain = ctypes.create_string_buffer(len(box) - 16)
    failed = SODIUM.crypto_secretbox_open_easy(plain, box, ctypes.c_ulonglong(len(box)), nonce(counter), key)
    return None if failed else plain.raw


def split_boxes(stream: bytes) -> list[bytes]:
    boxes = []
    while stream:
        end = 4 + struct.unpack("<I", stream[:4])[0]
        boxes.append(stream[4:end])
        stream = stream[end:]
    return boxes


class Peer:
    """The constructor receives the other side's greeting. finish() sends this side's."""

    def __init__(self, connection: socket.socket, key: bytes, is_client: bool):
        self.connection, self.is_client = connection, is_client
        self.sent = self.received = 0
        self.secret = os.urandom(32)
        ours = ctypes.create_string_buffer(32)
        SODIUM.crypto_scalarmult_base(ours, self.secret)
        connection.sendall(ours.raw)
        self.theirs = self.read(32)
        self.send_key = direction_key(key, is_client, ours.raw, self.theirs)
        self.receive_key = direction_key(key, not is_client, self.theirs, ours.raw)
        self.receive()

    def finish(self, version: int = 1) -> "Peer":
        self.send(JOIN, version, b"")
        if version == 0:
            return self
        shared = ctypes.create_string_buffer(32)
        assert SODIUM.crypto_scalarmult(shared, self.secret, self.theirs) == 0
        self.send_key = keyed_hash(self.send_key, shared.raw)
        self.receive_key = keyed_hash(self.receive_key, shared.raw)
        if self.is_client:
            self.receive()
        else:
            self.send(JOIN, version, b"")
        return self

    def read(self, size: int) -> bytes:
        data = b""
        while len(data) < size:
            part = self.connection.recv(size - len(data))
            if not part:
                raise ConnectionResetError
            data += part
        return data

    def send(self, kind: int, number: int, body: bytes) -> None:
        plain = struct.pack("<BI", kind, number) + body
        box = ctypes.create_string_buffer(len(plain) + 16)
        SODIUM.crypto_secretbox_easy(box, plain, ctypes.c_ulonglong(len(plain)), nonce(self.sent), self.send_key)
        self.sent += 1
        self.connection.sendall(struct.pack("<I", len(box)) + box.raw)

    def receive(self) -> tuple[int, int, bytes]:
        plain = open_box(self.receive_key, self.received, self.read(struct.unpack("<I", self.read(4))[0]))
        assert plain is not None, "the other side has another key"
        self.received += 1
        return plain[0], struct.unpack("<I", plain[1:5])[0], plain[5:]

"""A FUSE file system that never answers a write, and a process whose address space waits for it.

    hung_mount.py serve FOLDER    mounts it until it is killed, and prints `mounted`
    hung_mount.py block FOLDER    makes reads of its smaps_rollup and environ block, until the server ends
"""
import ctypes
import mmap
import os
import signal
import struct
import sys
import threading
import time

LOOKUP, FORGET, GETATTR, OPEN, READ, WRITE, INIT, INTERRUPT = 1, 2, 3, 14, 15, 16, 26, 36
ENOSYS = 38


def attributes(node: int) -> bytes:
    mode = 0o40755 if node == 1 else 0o100666
    return struct.pack("6Q10I", node, mmap.PAGESIZE, 8, 0, 0, 0, 0, 0, 0, mode, 1, 0, 0, 0, 0, 0)


def serve(folder: str) -> None:
    device = os.open("/dev/fuse", os.O_RDWR)
    options = f"fd={device},rootmode=40000,user_id=0,group_id=0,allow_other"
    assert ctypes.CDLL(None).mount(b"hung", folder.encode(), b"fuse", 0, options.encode()) == 0
    print("mounted", flush=True)
    while True:
        _, opcode, unique, node = struct.unpack_from("IIQQ", os.read(device, 1 << 20))
        if opcode == LOOKUP:
            node = unique + 2  # each name is a new file
        if opcode in (WRITE, FORGET, INTERRUPT):
            continue
        body = {INIT: struct.pack("4I2HI", 7, 22, 0, 0, 0, 0, 4096),
                LOOKUP: struct.pack("4Q2I", node, 0, 3600, 3600, 0, 0) + attributes(node),
                GETATTR: struct.pack("Q2I", 3600, 0, 0) + attributes(node),
                OPEN: bytes(16),
                READ: bytes(mmap.PAGESIZE)}.get(opcode, b"")
        os.write(device, struct.pack("IiQ", 16 + len(body), 0 if body else -ENOSYS, unique) + body)


def block(folder: str) -> None:
    """munmap() keeps the mmap lock while FUSE writes the page. Another writer then queues before all readers."""
    child = os.fork()
    if child == 0:  # it keeps the job changing, so that its page tables are due for a walk
        while True:
            mmap.mmap(-1, mmap.PAGESIZE)[0] = 1
            time.sleep(0.05)
    time.sleep(1.5)  # the keeper's next sample finds out whose process this is
    mapping = mmap.mmap(os.open(f"{folder}/{os.getpid()}", os.O_RDWR), mmap.PAGESIZE)
    mapping[0] = 1
    address = ctypes.byref(ctypes.c_char.from_buffer(mapping))
    threading.Thread(target=ctypes.CDLL(None).munmap, args=(address, mmap.PAGESIZE)).start()
    time.sleep(0.2)
    print("ready", flush=True)
    mmap.mmap(-1, mmap.PAGESIZE)
    os.kill(child, signal.SIGKILL)
    os._exit(0)


{"serve": serve, "block": block}[sys.argv[1]](sys.argv[2])

"""`witan dev` on a machine of its own, as the example of a healthy cluster."""
import contextlib
import json
import re
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import cluster


@contextlib.contextmanager
def lists_no_problems(lab: cluster.Lab) -> Iterator[None]:
    """While the block runs, `witan dev` runs one job after another, and its list of problems must stay empty."""
    lab.spawn("dev", *cluster.Host().enter, lab.binary, "dev", "--data_dir=/run/dev")
    log = lab.base / "dev.log"
    socket = cluster.wait_for("`witan dev`", lambda: re.search(r"WITAN_SOCKET=(\S+)", log.read_text()))[1]
    stopping = threading.Event()

    def witan(*words: str) -> str:
        return cluster.run(lab.binary, *words, env={"WITAN_SOCKET": socket, "WITAN_CONFIG": "/dev/null"}).stdout

    def listed() -> list:
        return json.loads(witan("status", "-o", "jsonl"))["problems"]

    def watch() -> None:
        while not stopping.is_set():
            witan("run", "--", "sleep", "1")
            cluster.expect(listed(), [])

    cluster.wait_for("its standby", lambda: "tolerates the loss" in witan("director") and not listed())
    with ThreadPoolExecutor(1) as thread:
        watched = thread.submit(watch)
        try:
            yield
        finally:
            stopping.set()
    watched.result()

"""The program that an Executor runs on a worker: `runner.py VERSION`, with a function and its calls on stdin.
They follow a line with the path of the bundle's pieces, which is empty if the upload is no bundle.

With the further argument `reuse`, stdin has a random marker and then requests. Outcomes share stdout with what the
functions print, as frames: the marker, a length of two bytes, and data. A short frame ends an outcome.

It must start under any Python 3, in order to report a wrong version.
"""
import atexit
import os
import signal
import sys
import threading
from contextlib import suppress
from importlib import import_module
from types import ModuleType

DIRECTORY = ".witan-python"
CALLS_MODULE = "witan_calls"  # calls.py, under a name that hides none of the user's modules
RESULT_FILE = ".witan-outcomes"
VERSION = "%s %d.%d" % (sys.implementation.name, *sys.version_info[:2])
EXIT_WRONG_VERSION = 86
EXIT_GRACE_S = 5  # for the threads, child processes and exit handlers that the functions left behind
EXIT_LIMIT_S = 60  # for destructors, which run after all threads have stopped
CALLS, FILLER, EXIT = b"c", b" ", b"x"  # the first byte of a request
MARKER_SIZE = 16
FRAME_HEADER_SIZE = MARKER_SIZE + 2
FRAME_SIZE = 4096  # PIPE_BUF, so that no other writer's output lands within a frame


def flush_streams() -> None:
    for name in "stdout", "stderr", "__stdout__", "__stderr__":
        try:
            getattr(sys, name).flush()
        except Exception:  # a function has closed or replaced it
            setattr(sys, name, None)  # or the interpreter would try again at its exit, and fail the job


def stop_waiting(status: int) -> None:
    flush_streams()
    with suppress(OSError):
        os.write(2, b"a thread, child process or exit handler did not end within %d s\n" % EXIT_GRACE_S)
    os._exit(status)


def exit_within_limits(status: int) -> None:
    """A normal exit closes the files that the functions left open, but it may never finish."""
    timer = threading.Timer(EXIT_GRACE_S, stop_waiting, [status])
    timer.daemon = True
    timer.start()
    signal.alarm(EXIT_LIMIT_S)
    sys.exit(status)


def serve(calls: ModuleType) -> None:
    source, out = open(os.dup(0), "rb"), os.dup(1)
    os.register_at_fork(after_in_child=source.raw.close)
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    for stream in sys.stdout, sys.stderr:
        stream.reconfigure(encoding="utf-8", errors=stream.errors, line_buffering=True)  # type: ignore
    marker, data_max = source.read(MARKER_SIZE), FRAME_SIZE - FRAME_HEADER_SIZE
    for request in iter(lambda: source.read(1) or EXIT, EXIT):
        if request == FILLER:
            continue
        for outcome in calls.run_calls(source):
            os.set_blocking(out, True)  # it shares this flag with the functions' stdout
            flush_streams()
            if source.closed:
                os._exit(0)  # as in main()
            for start in range(0, len(outcome) + 1, data_max):
                data = outcome[start:start + data_max]
                os.write(out, marker + len(data).to_bytes(2, "big") + data)


def log_exception(calls: ModuleType, outcome: bytes) -> None:
    """The caller gets it only when all tasks have ended, and the others may be waiting for this one."""
    for _, traceback in calls.read_outcomes(outcome):
        with suppress(OSError):
            os.write(2, traceback)


def read_bundle(calls: ModuleType) -> None:
    path = sys.stdin.buffer.readline().strip()
    if path:
        with open(path, "rb") as source:
            calls.pieces.receive(source)


def main() -> None:
    # Byte code from another version can crash the interpreter.
    if sys.argv[1] != VERSION:
        print("%s is %s, but the client runs %s" % (sys.executable, VERSION, sys.argv[1]), file=sys.stderr)
        sys.exit(EXIT_WRONG_VERSION)
    atexit.register(flush_streams)  # first, so that it runs after the functions' threads and exit handlers
    calls = import_module(CALLS_MODULE)
    sys.path.insert(0, os.getcwd())
    has_peers = os.environ.get("WORLD_SIZE", "1") != "1"
    status = 0
    try:
        if sys.argv[2:]:
            serve(calls)
        else:
            read_bundle(calls)
            # Not buffered, because the next call may end the process.
            with open(RESULT_FILE, "wb", buffering=0) as out:
                os.register_at_fork(after_in_child=out.close)
                for outcome in calls.run_calls(sys.stdin.buffer):
                    if out.closed:
                        flush_streams()
                        os._exit(0)  # the function forked, and returned in the child too
                    if has_peers:
                        log_exception(calls, outcome)
                    while outcome:
                        written = out.write(outcome)
                        outcome = outcome[written:]
    except BaseException as error:
        status = 1
        os.write(2, calls.describe(error))
    exit_within_limits(status)


if __name__ == "__main__":
    main()

"""The program that an Executor runs on a worker: `runner.py VERSION`, with a function and its calls on stdin.

It must start under any Python 3, in order to report a wrong version.
"""
import atexit
import os
import signal
import sys
import threading
from contextlib import suppress
from importlib import import_module

DIRECTORY = ".witan-python"
CALLS_MODULE = "witan_calls"  # calls.py, under a name that hides none of the user's modules
RESULT_FILE = ".witan-outcomes"
VERSION = "%s %d.%d" % (sys.implementation.name, *sys.version_info[:2])
EXIT_WRONG_VERSION = 86
EXIT_GRACE_S = 5  # for the threads, child processes and exit handlers that the functions left behind
EXIT_LIMIT_S = 60  # for destructors, which run after all threads have stopped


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


def main() -> None:
    # Byte code from another version can crash the interpreter.
    if sys.argv[1] != VERSION:
        print("%s is %s, but the client runs %s" % (sys.executable, VERSION, sys.argv[1]), file=sys.stderr)
        sys.exit(EXIT_WRONG_VERSION)
    atexit.register(flush_streams)  # first, so that it runs after the functions' threads and exit handlers
    calls = import_module(CALLS_MODULE)
    sys.path.insert(0, os.getcwd())
    status = 0
    try:
        # Not buffered, because the next call may end the process.
        with open(RESULT_FILE, "wb", buffering=0) as out:
            os.register_at_fork(after_in_child=out.close)
            for outcome in calls.run_calls(sys.stdin.buffer):
                if out.closed:
                    flush_streams()
                    os._exit(0)  # the function forked, and returned in the child too
                while outcome:
                    written = out.write(outcome)
                    outcome = outcome[written:]
    except BaseException as error:
        status = 1
        os.write(2, calls.describe(error))
    exit_within_limits(status)


if __name__ == "__main__":
    main()

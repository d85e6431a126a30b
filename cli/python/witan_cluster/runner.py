"""The program that an Executor runs on a worker: `runner.py VERSION`, with a function and its calls on stdin.

It must start under any Python 3, in order to report a wrong version.
"""
import os
import sys
from contextlib import suppress
from importlib import import_module

DIRECTORY = ".witan-python"
CALLS_MODULE = "witan_calls"  # calls.py, under a name that hides none of the user's modules
RESULT_FILE = ".witan-outcomes"
VERSION = "%s %d.%d" % (sys.implementation.name, *sys.version_info[:2])
EXIT_WRONG_VERSION = 86


def main() -> None:
    # Byte code from another version can crash the interpreter.
    if sys.argv[1] != VERSION:
        print("%s is %s, but the client runs %s" % (sys.executable, VERSION, sys.argv[1]), file=sys.stderr)
        sys.exit(EXIT_WRONG_VERSION)
    calls = import_module(CALLS_MODULE)
    sys.path.insert(0, os.getcwd())
    pid = os.getpid()
    status = 0
    try:
        with open(RESULT_FILE, "wb") as out:
            for outcome in calls.run_calls(sys.stdin.buffer):
                if os.getpid() != pid:
                    break  # the function forked, and returned in the child too
                out.write(outcome)
                out.flush()  # the next call may end the process
    except BaseException as error:
        status = 1
        os.write(2, calls.describe(error).encode(errors="backslashreplace"))
    for stream in sys.stdout, sys.stderr, sys.__stdout__, sys.__stderr__:
        with suppress(Exception):  # a function may have closed or replaced it
            stream.flush()
    # A normal exit would wait for the threads and child processes that the functions left behind.
    os._exit(status)


if __name__ == "__main__":
    main()

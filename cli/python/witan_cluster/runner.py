"""The program that an Executor runs on a worker: `runner.py VERSION`, with a function and its calls on stdin.

It must start under any Python 3, in order to report a wrong version.
"""
import os
import sys

DIRECTORY = ".witan-python"
RESULT_FILE = "witan-result.pickle"
VERSION = "%s %d.%d" % (sys.implementation.name, *sys.version_info[:2])
EXIT_WRONG_VERSION = 86


def main() -> None:
    # Byte code from another version can crash the interpreter.
    if sys.argv[1] != VERSION:
        print("%s is %s, but the client runs %s" % (sys.executable, VERSION, sys.argv[1]), file=sys.stderr)
        sys.exit(EXIT_WRONG_VERSION)
    import traceback

    import cloudpickle

    result_path = os.path.abspath(RESULT_FILE)
    sys.path.insert(1, os.getcwd())
    values = []
    failure = None
    try:
        function, calls, keywords = cloudpickle.load(sys.stdin.buffer)
        for arguments in calls:
            values.append(function(*arguments, **keywords))
    except BaseException as error:
        failure = error
    try:
        pickled_values = cloudpickle.dumps(values)
    except Exception as error:
        pickled_values, failure = cloudpickle.dumps([]), error
    pickled_failure, text = b"", ""
    if failure is not None:
        text = "".join(traceback.format_exception(type(failure), failure, failure.__traceback__))
        try:
            pickled_failure = cloudpickle.dumps(failure)
        except Exception:
            pass  # the client raises the traceback instead
    with open(result_path, "wb") as out:
        cloudpickle.dump((pickled_values, pickled_failure, text), out)


if __name__ == "__main__":
    main()

"""What the labs that break sessions share."""
import contextlib
from pathlib import Path

# A job that grows until it has argv[1] bytes of its own, and then prints a line.
FILL_MEMORY = """
import signal, sys
blocks = []
while int(open("/proc/self/status").read().split("RssAnon:")[1].split()[0]) << 10 < int(sys.argv[1]):
    blocks.append(b"x" * 65536)
print(flush=True)
signal.pause()
"""


def is_running(pid: int) -> bool:
    return Path(f"/proc/{pid}/cwd").exists()


def parent_of(pid: int) -> int:
    return int(Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[1])


def helpers(job: str) -> list[int]:
    """The helpers of a job's sessions. The lab sees only its own processes."""
    found = []
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if (process / "comm").read_text() == "witan-session\n" and \
                    f"WITAN_JOB={job}".encode() in (process / "environ").read_bytes():
                found.append(int(process.name))
    return found

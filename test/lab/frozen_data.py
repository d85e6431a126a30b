"""The surroundings in which test/fixtures/freeze makes a fixture, and in which the lab stored-data opens it.

Both see the same paths, addresses, host name and date, whichever machine they run on and whenever they do.
"""
import ctypes
import hashlib
import os
import socket
import time
from pathlib import Path

import cluster
import databases
from cluster import run

FIXTURES = cluster.ROOT / "test/fixtures"
BASE = Path("/run/fixture")  # the archive's contents
CLIENT = BASE / "client"  # the user's working directory
BIN = Path("/run/bin")  # a queued Slurm job stores the path of its supervisor
SLURM_GATE = Path("/run/slurm-gate")
CLONE_NEWUTS = 0x04000000

# Only the wall clock moves. Timers must keep the kernel's monotonic clock.
CLOCK_LIBRARY = r"""
#define _GNU_SOURCE
#include <sys/time.h>
#include <time.h>
#include <sys/syscall.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec *out)
{
    const int result = (int)syscall(SYS_clock_gettime, clock, out);

    if (result == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE))
        out->tv_sec += OFFSET;
    return result;
}

int gettimeofday(struct timeval *out, void *zone)
{
    struct timespec now;

    clock_gettime(CLOCK_REALTIME, &now);
    TIMESPEC_TO_TIMEVAL(out, &now);
    return 0;
}

time_t time(time_t *out)
{
    struct timespec now;

    clock_gettime(CLOCK_REALTIME, &now);
    if (out)
        *out = now.tv_sec;
    return now.tv_sec;
}

const char *__asan_default_options(void)
{
    return "verify_asan_link_order=0";
}
"""


def database_program(kind: str) -> str | None:
    """The server that a kind of fixture needs, if any. Call this before cluster.begin()."""
    if kind == "etcd":
        return databases.etcd_program()
    return databases.moto_program() if kind == "dynamodb" else None


def enter(lab: cluster.Lab, now: int, boot_id: str) -> int:
    """Move the lab to BASE, and set the clock of all later programs to `now`. Returns the clock's offset."""
    run("rm", "-r", *lab.base.iterdir())  # the cluster that begin() has created at the real time
    for source, target in (lab.base, BASE), (lab.binary.parent, BIN):
        target.mkdir()
        run("mount", "--bind", source, target)
    lab.base, lab.binary = BASE, BIN / "witan"
    CLIENT.mkdir()
    os.chdir(CLIENT)
    os.umask(0o022)
    Path("/run/home").mkdir()
    os.environ.update(HOME="/run/home", XDG_CONFIG_HOME="/run/home", TZ="UTC")

    assert ctypes.CDLL(None).unshare(CLONE_NEWUTS) == 0
    socket.sethostname("fixture")
    Path("/run/boot_id").write_text(boot_id + "\n")
    run("mount", "--bind", "/run/boot_id", "/proc/sys/kernel/random/boot_id")

    # LD_PRELOAD would not reach the programs that get an environment of their own.
    offset = now - int(time.time())
    run("cc", "-shared", "-fPIC", f"-DOFFSET={offset}L", "-xc", "-", "-o", "/run/clock.so", input=CLOCK_LIBRARY)
    replace_in_etc({"ld.so.preload": "/run/clock.so\n", "machine-id": "f" * 32 + "\n"})
    return offset


def replace_in_etc(files: dict[str, str]) -> None:
    """Give this mount namespace an /etc that has these files, and links to all the others."""
    original, private = Path("/run/etc-original"), Path("/run/etc")
    original.mkdir()
    private.mkdir()
    run("mount", "--rbind", "/etc", original)
    for name, text in files.items():
        (private / name).write_text(text)
    for path in original.iterdir():
        if path.name not in files and path.name != "witan":
            (private / path.name).symlink_to(path.readlink() if path.is_symlink() else path)
    run("mount", "--bind", private, "/etc")


def add_nodes(lab: cluster.Lab) -> list[cluster.Node]:
    """s1, s2, s3, w1 and w2, always at the same addresses. Call this before adding a database."""
    nodes = [lab.node(name, "scheduler" if name[0] == "s" else "worker", in_process_worker="no", slots=8)
             for name in ("s1", "s2", "s3", "w1", "w2")]
    for node in nodes:
        node.settings["seeds"] = ",".join(scheduler.ip for scheduler in nodes[:3])
    return nodes


def stop_together(nodes: list[cluster.Node]) -> None:
    running = [node for node in nodes if node.process and node.process.poll() is None]
    for node in running:
        node.process.terminate()
    for node in running:
        node.process.wait(60)


def slurm(node: cluster.Node, program: str, *arguments: str) -> str:
    environment = {"PATH": "/usr/bin:/bin", "WITAN_SOCKET": node.settings["socket"], "WITAN_CONFIG": "/dev/null"}
    return run(BIN / "slurm" / program, *arguments, env=environment).stdout.strip()


def describe_file(content: bytes, is_executable: bool = False) -> str:
    return f"{len(content)} bytes, sha256 {hashlib.sha256(content).hexdigest()}{', executable' * is_executable}"


def describe_tree(folder: Path) -> dict[str, str]:
    """Each file and link below the folder, by its relative path."""
    found = {}
    for path in sorted(folder.rglob("*")):
        name = str(path.relative_to(folder))
        if path.is_symlink():
            found[name] = f"link to {path.readlink()}"
        elif path.is_file():
            found[name] = describe_file(path.read_bytes(), os.access(path, os.X_OK))
    return found

"""Jobs' memory on a real kernel: kinds of memory, with and without job cgroups, in a cgroup that stands for a pod.

It does everything through a root shell, so the same cells run in lab/workers/memory-matrix, on this machine's version
of cgroups, and in vm/test_memory.py, on version 2.
"""
import contextlib
import json
import secrets
from collections.abc import Callable, Iterator
from typing import Any

MIB = 1 << 20
KINDS = ("private", "anonymous_shared", "memfd", "copy_on_write", "deleted_tmpfs", "mapped_tmpfs")
# Only a cgroup tells who has written to a file with a name.
CGROUP_KINDS = (*KINDS, "tmpfs")
POD_MIB, HELD_MIB, LIMIT_MIB = 400, 56, 100
SHM = "/dev/shm/witan-matrix"
Shell = Callable[[str], str]  # returns the output, and fails unless the command exits with 0


def until(condition: str) -> str:
    return f"for i in $(seq 1200); do {condition} && exit; sleep 0.05; done; exit 1"


class Pod:
    """A cluster of one node. `parent` is a memory cgroup, and `folder` holds the node's files."""

    def __init__(self, shell: Shell, witan: str, workload: str, parent: str, folder: str):
        self.shell, self.binary, self.folder = shell, witan, folder
        self.workload = f"/usr/bin/python3 {workload}"
        self.cgroup = f"{parent}/witan-matrix-{secrets.token_hex(4)}"
        self.options = f"--config={folder}/witan.conf"
        self.in_pod = f"sh -c 'echo 0 >{self.cgroup}/node/cgroup.procs && exec \"$@\"' sh"

    @contextlib.contextmanager
    def running(self, has_job_cgroups: bool, kills_all: bool = False, has_tmpdir: bool = False) -> Iterator[None]:
        self.has_job_cgroups = has_job_cgroups
        self.shell(f"""set -e; mkdir -p {self.folder} {SHM} {self.cgroup}/node {self.cgroup}/jobs; cd {self.cgroup}
            if [ -e memory.max ]; then
                echo +memory >cgroup.subtree_control; echo {POD_MIB}M >memory.max
                echo {int(kills_all)} >memory.oom.group; [ ! -e memory.swap.max ] || echo 0 >memory.swap.max
            else
                echo {POD_MIB}M >memory.limit_in_bytes
            fi""")
        try:
            self.witan(f"init --shared-key --no-start --discovery=none --private_ip_selector=127.0.0.1/32 "
                       f"--log=stderr --slots=4 --data_dir={self.folder}/data --socket={self.folder}/socket "
                       f"--job_user=root --private_tmpdir={'yes' if has_tmpdir else 'no'} "
                       f"--job_cgroup={self.cgroup + '/jobs' if has_job_cgroups else 'none'}")
            self.shell(f"setsid {self.in_pod} {self.binary} start {self.options} </dev/null >{self.folder}/log 2>&1 & "
                       f"echo $! >{self.folder}/pid")
            self.shell(until(f"{self.command('run -- true')} >/dev/null 2>&1"))
            yield
        finally:
            self.shell(f"kill $(cat {self.folder}/pid {self.folder}/data/keeper.sock.pid); rm -rf {SHM}")
            self.shell(until(f"find {self.cgroup} -type d -delete 2>/dev/null"))

    def command(self, line: str) -> str:
        name, _, arguments = line.partition(" ")
        return f"{self.binary} {name} {self.options} {arguments}"

    def witan(self, line: str) -> str:
        return self.shell(f"{self.command(line)} </dev/null 2>>{self.folder}/notices").strip()

    def rows(self, line: str) -> list[dict[str, Any]]:
        return [json.loads(row) for row in self.witan(f"{line} -o jsonl").splitlines()]

    def submit(self, arguments: str, flags: str = "") -> str:
        return self.witan(f"submit {flags} -- {self.workload} {arguments}")

    def wait(self, job: str) -> tuple[list[str], dict[str, Any]]:
        """Return the causes of its attempts' ends, and its row."""
        self.shell(f"timeout 60 {self.command(f'job wait {job}')} 2>/dev/null; [ $? != 124 ]")
        return [row["cause"] for row in self.rows(f"job attempts {job}")], self.rows(f"job show {job}")[0]

    @contextlib.contextmanager
    def steady_neighbour(self, kind: str, flags: str = "", held_mib: int = HELD_MIB) -> Iterator[None]:
        """It must succeed at its first attempt, with a peak of what it holds and its interpreter."""
        gate = f"{self.folder}/gate-{secrets.token_hex(4)}"
        job = self.submit(f"{kind} hold {held_mib} {gate}", flags)
        self.shell(until(f"{self.command(f'logs {job}')} 2>/dev/null | grep -q ready"))
        self.shell(f"sleep 1.1 && touch {gate}.sampled &")
        yield
        self.shell(until(f"mv {gate}.sampled {gate} 2>/dev/null"))
        causes, row = self.wait(job)
        assert causes == ["succeeded"], (kind, causes, row["reason"])
        assert held_mib <= row["peak_memory_bytes"] / MIB <= held_mib + 16, (kind, row["peak_memory_bytes"] / MIB)


def check_culprits(pod: Pod, kind: str) -> None:
    """First a program that is no job takes the pod's memory, and then a job does."""
    with pod.steady_neighbour(kind), pod.steady_neighbour("private", held_mib=24):
        pod.shell(f"{pod.in_pod} {pod.workload} {kind} crowd {pod.cgroup} && rm -f {SHM}/crowd-*")
        causes, row = pod.wait(pod.submit(f"{kind} leak {2 * POD_MIB}"))
        assert causes == ["out_of_memory"] and "had reserved none" in row["reason"], (kind, causes, row["reason"])
        assert POD_MIB / 2 < row["peak_memory_bytes"] / MIB < POD_MIB, (kind, row["peak_memory_bytes"] / MIB)
    pod.shell(f"rm -f {SHM}/*")


def check_flood(pod: Pod, kind: str = "private") -> None:
    """A job leaks faster than the keeper looks. It may run again, but neither the worker nor its neighbour ends."""
    processes = f"{pod.folder}/pid {pod.folder}/data/keeper.sock.pid"
    before = pod.shell(f"cat {processes}")
    with pod.steady_neighbour(kind):
        causes, row = pod.wait(pod.submit(f"{kind} flood {2 * POD_MIB}", "--on-lost=fail"))
        assert causes in (["out_of_memory"], ["shortage"]), (kind, causes, row["reason"])
    assert pod.shell(f"kill -0 $(cat {processes}) && cat {processes}") == before
    pod.shell(f"rm -f {SHM}/*")


def check_job_that_fits(pod: Pod) -> None:
    """It leaves less than the margin, beside a job that the kernel would not choose."""
    gate = f"{pod.folder}/gate-fits"
    idle = pod.witan(f"submit -- sh -c 'until [ -e {gate} ]; do sleep 0.05; done'")
    causes, row = pod.wait(pod.submit(f"private crowd {pod.cgroup}"))
    assert causes == ["succeeded"], (causes, row["reason"])
    pod.shell(f"touch {gate}")
    assert pod.wait(idle)[0] == ["succeeded"]


def check_stall(pod: Pod) -> None:
    """A job leaves no room for the pages that it reads, but takes too little for the kernel to kill it."""
    with pod.steady_neighbour("private"):
        causes, row = pod.wait(pod.submit(f"private exhaust {pod.cgroup}"))
        assert causes == ["out_of_memory"], (causes, row["reason"])


def check_kernels_choice(pod: Pod) -> None:
    """A program that is no job takes all memory, and the kernel prefers the job's first attempt."""
    gate = f"{pod.folder}/gate-chosen"
    job = pod.witan(f"submit -- sh -c 'mkdir {gate}.first && echo 1000 >/proc/self/oom_score_adj; "
                    f"exec {pod.workload} private hold {HELD_MIB} {gate}'")
    pod.shell(until(f"{pod.command(f'logs {job}')} 2>/dev/null | grep -q ready"))
    pod.shell(f"{pod.in_pod} {pod.workload} private leak {2 * POD_MIB}; touch {gate}")
    causes, row = pod.wait(job)
    assert row["state"] == "done" and len(causes) > 1 and "out_of_memory" not in causes, (causes, row["reason"])


def check_lost_process(pod: Pod) -> None:
    """With job cgroups: the kernel kills one steady process of a job, which would then wait for ever, or succeed."""
    for rest in ("sleep 600", "true"):
        gate = f"{pod.folder}/gate-{secrets.token_hex(4)}"
        job = pod.witan(f"submit -- sh -c '[ $WITAN_ATTEMPT = 1 ] || exit 0; "
                        f"choom -n 1000 -- {pod.workload} private hold {HELD_MIB} {gate}; {rest}'")
        pod.shell(until(f"{pod.command(f'logs {job}')} 2>/dev/null | grep -q ready"))
        pod.shell(f"{pod.in_pod} {pod.workload} private leak {2 * POD_MIB}; true")
        causes, row = pod.wait(job)
        assert causes == ["shortage", "succeeded"], (rest, causes, row["reason"])


def check_earlier_kill(pod: Pod) -> None:
    """The kernel kills a job's process. The slot's next job fails by itself, after a kill of another program."""
    leak = f"choom -n 1000 -- {pod.workload} locked leak {2 * POD_MIB}"
    causes, _ = pod.wait(pod.witan(f"submit --on-lost=fail -- sh -c '{leak}; true'"))
    assert causes in ((["out_of_memory"], ["shortage"]) if pod.has_job_cgroups else (["succeeded"],)), causes
    gate = f"{pod.folder}/gate-next"
    job = pod.witan(f"submit -- sh -c 'echo ready; until [ -e {gate} ]; do sleep 0.05; done; exit 1'")
    pod.shell(until(f"{pod.command(f'logs {job}')} 2>/dev/null | grep -q ready"))
    pod.shell(f"{pod.in_pod} {leak}; touch {gate}")
    causes, row = pod.wait(job)
    assert causes == ["exit_code"], (causes, row["reason"])


def check_limit(pod: Pod, kind: str) -> None:
    flags = f"--memory={LIMIT_MIB}M"
    with pod.steady_neighbour(kind, flags):
        causes, row = pod.wait(pod.submit(f"{kind} leak {LIMIT_MIB + 20}", flags))
        assert causes == ["out_of_memory"], (kind, causes, row["reason"])
        assert f"more than {LIMIT_MIB}MiB" in row["reason"], (kind, row["reason"])
    pod.shell(f"rm -f {SHM}/*")


def check_shared_log(pod: Pod) -> None:
    """A job writes much to a disk, and creates a log to which another program adds, also once it is deleted."""
    gate = f"{pod.folder}/gate-log"
    job = pod.witan(f"submit --memory=40M -- sh -c 'exec 3>>{SHM}/log; "
                    f"dd if=/dev/zero of={pod.folder}/written bs=1M count=120 oflag=dsync; echo line >&3; "
                    f"until [ -e {gate} ]; do sleep 0.05; done'")
    pod.shell(until(f"[ -s {SHM}/log ]"))
    pod.shell(f"exec 3>>{SHM}/log; head -c 60M /dev/zero >&3; sleep 1.2; rm {SHM}/log {pod.folder}/written; "
              f"head -c 60M /dev/zero >&3; sleep 1.2; touch {gate}")
    causes, row = pod.wait(job)
    assert causes == ["succeeded"] and row["peak_memory_bytes"] < 16 * MIB, (causes, row["peak_memory_bytes"])


def check_spike(pod: Pod) -> None:
    """The job's last act takes memory for less than the time between two samples."""
    row = pod.wait(pod.witan("submit -- sh -c 'sleep 3; dd if=/dev/zero of=/dev/null bs=60M count=1'"))[1]
    assert 56 <= row["peak_memory_bytes"] / MIB <= 64, row["peak_memory_bytes"] / MIB


def check_files_of_others(pod: Pod) -> None:
    """A job reads large files through mappings, and has a log open to which another program adds."""
    pod.shell(f"head -c 60M /dev/zero | tee {pod.folder}/table >{SHM}/table")
    script = f"""import mmap, os, time
log = open('{SHM}/log', 'a'); print('line', file=log, flush=True)
tables = [mmap.mmap(os.open(f'{{d}}/table', os.O_RDONLY), 0, prot=mmap.PROT_READ) for d in ('{pod.folder}', '{SHM}')]
assert not any(any(table[::4096]) for table in tables)
while os.path.getsize('{SHM}/log') < 60 << 20: time.sleep(0.05)
time.sleep(1.2)"""
    job = pod.witan(f'submit --memory=40M -- /usr/bin/python3 -c "{script}"')
    pod.shell(until(f"[ -s {SHM}/log ]"))
    pod.shell(f"head -c 60M /dev/zero >>{SHM}/log")
    causes, row = pod.wait(job)
    assert causes == ["succeeded"] and row["peak_memory_bytes"] < 16 * MIB, (causes, row["peak_memory_bytes"])
    pod.shell(f"rm {SHM}/*")

"""Running jobs through outages of the only scheduler a, and through faults of workers b and c.

The outages must outlast the default timers, so these tests sleep.
"""
import contextlib
import shutil
import time
from collections.abc import Iterator
from typing import Any

from machine import Machine, machines
from support import USER, expect

LEASE_S = 60
RESTART_GRACE_S = 90
OUTAGE_GRACE_S = 900
MARGIN_S = 10
HOME = f"/home/{USER}"
# Record the start, and wait for an exit code.
TASK = """#!/bin/sh
[ -p ~/$1.end ] || mkfifo ~/$1.end
echo $$ >>~/$1.starts
read -r code <~/$1.end
echo "finished $(uname -n) $$"
exit $code
"""
SETTINGS = "--job_account=submitter --cpus=4"
FULL = "the disk of its data directory is full"


class Job:
    """A job of the ordinary user with a running task on each of `nodes`."""

    def __init__(self, client: Machine, name: str, nodes: list[Machine]) -> None:
        self.client = client
        self.name = name
        self.nodes = nodes
        self.submitted = time.monotonic()
        self.id = self.submit()
        self.pids = [node.until(f"cat {HOME}/{name}.starts", r"\d") for node in nodes]

    def submit(self) -> str:
        place = f"--nodes {len(self.nodes)}" if len(self.nodes) > 1 else f"--on node={self.nodes[0].name}"
        return self.client.run(f"witan submit {place} -- task {self.name} 2>/dev/null")

    def output(self) -> str:
        return self.client.run(f"witan logs {self.id}")

    def age_s(self) -> float:
        return time.monotonic() - self.submitted

    def wait_for(self, state: str, attempt: int = 1) -> dict[str, Any]:
        self.client.until(f"witan job show {self.id} -o jsonl", f'"state":"{state}","unknown":false')
        row = self.client.rows(f"job show {self.id}")[0]
        assert row["attempt"] == attempt, row
        return row

    def check_processes(self) -> None:
        for node, pid in zip(self.nodes, self.pids):
            assert node.root(f"kill -0 {pid} && cat {HOME}/{self.name}.starts") == pid

    def end(self, code: int = 0) -> None:
        self.check_processes()
        for node in self.nodes:
            node.run(f"echo {code} >{self.name}.end")

    def check_output(self) -> None:
        output = self.output()
        for node, pid in zip(self.nodes, self.pids):
            expect(output, f"^finished {node.name} {pid}$")

    def finish(self) -> None:
        self.end()
        self.wait_for("done")
        self.check_output()

    def check_restart(self, node: Machine) -> None:
        """The second attempt must run on `node`, as the first did."""
        node.until(f"wc -l <{HOME}/{self.name}.starts", "^2$")
        self.wait_for("executing", attempt=2)

    def cancel(self) -> None:
        self.client.run(f"witan job cancel {self.id}")
        self.client.until(f"witan job show {self.id} -o jsonl", '"state":"cancelled"')


class SlurmJob(Job):
    def submit(self) -> str:
        options = f"--parsable -N {len(self.nodes)} -o {self.name}.out"
        return "n" + self.client.run(f"sbatch {options} --wrap 'srun task {self.name}' 2>/dev/null")

    def output(self) -> str:
        """The homes are not shared, so only the node that ran the script has the file."""
        return "\n".join(node.attempt(f"cat {self.name}.out")[1] for node in self.nodes)


# These run from one test to the next, and so grow old.
long_jobs: list[Job] = []


@contextlib.contextmanager
def setup(release: Any) -> Iterator[list[Machine]]:
    root = release.rootfs("outages")
    root.copy_from(release.stock)
    root.install("ifupdown")  # takes the link down during a shutdown, as on a real machine
    root.forget_package_lists()
    (root.path / "etc/network/interfaces").write_text("auto eth0\niface eth0 inet manual\n")
    (root.path / "etc/hosts").write_text("127.0.0.1 localhost\n10.0.0.1 a\n10.0.0.2 b\n10.0.0.3 c\n")
    (root.path / "usr/local/bin/task").write_text(TASK)
    (root.path / "usr/local/bin/task").chmod(0o755)
    slurm_package, = release.package.parent.glob("witan-slurm_*.deb")
    shutil.copy(slurm_package, root.path / f"home/{USER}")
    root.root(f"dpkg --install {HOME}/witan*.deb")
    with machines(release, root, "outages", 3) as started:
        yield started


def wait_for_workers(a: Machine) -> None:
    a.until("witan workers -o jsonl | grep -c '\"status\":\"connected\"'", "^3$")


def leases_s(a: Machine) -> dict[str, float]:
    return {row["name"]: (row["lease_ms"] or 0) / 1000 for row in a.rows("workers")}


def wait_for_return(a: Machine, jobs: list[Job]) -> None:
    """The extensions must end, or they would explain the next test's result."""
    wait_for_workers(a)
    a.until("witan workers -o jsonl >/run/workers && ! grep -E '\"lease_ms\":[0-9]{7}' /run/workers")
    for job in jobs:
        job.wait_for("executing")
        job.check_processes()


def outlast_other_graces(oldest: Job) -> None:
    """Call once the scheduler is down. After a crash, a job would get its age and half a lease."""
    time.sleep(max(LEASE_S, RESTART_GRACE_S, oldest.age_s() + LEASE_S / 2) + MARGIN_S)


def test_cluster_forms(a: Machine, b: Machine, c: Machine) -> None:
    # While a job fills a's only slot, multi-node jobs go to b and c.
    a.root(f"witan init --discovery=none --in_process_worker=yes --slots=1 {SETTINGS}")
    a.root(f"usermod -aG witan {USER}")
    for worker in (b, c):
        worker.root(f"witan join {a.root('witan invite 2>/dev/null')} --discovery=static --seeds={a.address} "
                    f"--slots=4 {SETTINGS}")
    wait_for_workers(a)
    a.until("witan workers -o jsonl | grep -c '\"runs_as\":\"submitter\"'", "^3$")


def test_young_jobs_survive_a_reboot(a: Machine, b: Machine, c: Machine) -> None:
    local = Job(a, "reboot-local", [a])
    ending = Job(a, "reboot-ending", [b])
    long_jobs[:] = Job(a, "long", [b, c]), SlurmJob(a, "long-slurm", [b, c])
    a.shut_down("reboot")
    ending.end(code=7)
    outlast_other_graces(long_jobs[0])
    for job in long_jobs:
        job.check_processes()
    a.boot()
    journal = a.root("journalctl -b -1 -o short-monotonic -u scheduler -u networking")
    expect(journal, r"(?s)extending leases for a planned outage: workers=2 for_s=3600.*"
                    r"Stopped scheduler\.service.*Stopping networking\.service")
    assert "timed out" not in journal, journal
    wait_for_return(a, long_jobs)
    assert ending.wait_for("failed")["code"] == 7
    ending.check_output()
    local.check_restart(a)
    local.cancel()


def test_young_jobs_survive_a_stop(a: Machine, b: Machine, c: Machine) -> None:
    young = [Job(a, "stop-local", [a]), Job(a, "stop", [b, c]), SlurmJob(a, "stop-slurm", [b, c])]
    a.root("systemctl stop scheduler")
    journal = a.root("journalctl -b -u scheduler")
    expect(journal, "extending leases for a planned outage: workers=3 for_s=3600")
    assert "timed out" not in journal, journal
    outlast_other_graces(young[0])
    ending = young.pop()
    ending.end()
    a.root("systemctl start scheduler")
    wait_for_return(a, young + long_jobs)
    ending.wait_for("done")
    ending.check_output()
    for job in young:
        job.finish()


def test_only_old_jobs_survive_a_power_loss(a: Machine, b: Machine, c: Machine) -> None:
    a.root("sync")
    young = Job(a, "crash", [b])
    a.cut_power()
    time.sleep(LEASE_S + MARGIN_S)
    b.until(f"test ! -e /proc/{young.pids[0]}")
    a.boot()
    wait_for_return(a, long_jobs)
    young.check_restart(b)
    young.cancel()
    long_jobs.pop().finish()


def test_full_disk_fails_no_job(a: Machine, b: Machine, c: Machine) -> None:
    c.root("fallocate -l $(df -B1 --output=avail / | tail -1) /fill")
    for size in ("1M", "1k"):
        expect(c.root(f"dd if=/dev/zero of=/fill-{size} bs={size}", code=1), "No space left")
    batch = a.run("for i in $(seq 8); do sbatch --parsable -o full%j.out --wrap 'uname -n; sleep 1'; done").split()
    array = a.run("witan submit --array 1-20 -- uname -n 2>/dev/null")
    a.run(f"witan job wait {array} {' '.join(f'n{number}' for number in batch)}")
    elements = a.rows(f"jobs --array {array} --state done")
    assert len(elements) == 20 and {row["worker"] for row in elements} <= {"a", "b"}, elements
    lines = a.run(f"sacct -nP -o state,nodelist -j {','.join(batch)}").splitlines()
    assert len(lines) == 8 and set(lines) <= {"COMPLETED|a", "COMPLETED|b"}, lines
    expect(a.run("witan workers"), f" c .* unhealthy .*{FULL}")
    assert a.run("sinfo -hR -o '%n %E'") == f"c {FULL}"
    c.root("rm /fill*")
    wait_for_workers(a)
    expect(a.run("witan run --on node=c -- uname -n"), "^c$")
    long_jobs[0].check_processes()


def test_admin_ends_the_wait_for_a_dead_worker(a: Machine, b: Machine, c: Machine) -> None:
    job, = long_jobs
    c.cut_power()
    deadline = r"worker c is unreachable; the job will be marked lost in (\d+) s"
    wait_s = int(expect(a.until(f"witan why {job.id}", deadline), deadline)[1])
    assert 3 * LEASE_S < wait_s < 1.2 * OUTAGE_GRACE_S, wait_s
    expect(a.root("witan node remove c", code=1), "may still run on c.*--powered-off")
    expect(a.until("witan node remove c --powered-off"), "two attempts")
    job.check_restart(b)
    b.root(f"test ! -e /proc/{job.pids[0]}")
    a.until(f"test -s {HOME}/{job.name}.starts")
    expect(a.root("witan audit"), "remove.* c .*powered-off")

"""`witan node reboot` with the real `systemctl reboot`, on the workers b, c and d of the scheduler a."""
import contextlib
import shutil
import time
from collections.abc import Iterator
from typing import Any

from machine import RESPONSE_TIMEOUT_S, Machine, machines
from support import USER, expect

BOOT_ID = "cat /proc/sys/kernel/random/boot_id"
# Keeps more jobs in the cluster than it has slots, until it is told to stop. A retry would hide a lost job.
STREAM = """#!/bin/sh
while [ ! -e ~/stop ]; do
    if [ "$(witan jobs --state queued -o name | wc -l)" -lt 4 ]; then
        witan submit --on-lost fail -- sleep 20 >>~/submitted || echo failed >>~/errors
    else
        sleep 2
    fi
done
touch ~/stopped
"""


@contextlib.contextmanager
def setup(release: Any) -> Iterator[list[Machine]]:
    root = release.rootfs("reboot")
    root.copy_from(release.stock)
    (root.path / "usr/local/bin/stream").write_text(STREAM)
    (root.path / "usr/local/bin/stream").chmod(0o755)
    slurm_package, = release.package.parent.glob("witan-slurm_*.deb")
    shutil.copy(slurm_package, root.path / f"home/{USER}")
    root.root(f"dpkg --install /home/{USER}/witan*.deb")
    with machines(release, root, "reboot", 4) as started:
        yield started


def states(a: Machine) -> dict[str, str]:
    return {row["name"]: row["state"] for row in a.rows("node reboots")}


def await_shutdown(workers: list[Machine]) -> Machine:
    """QEMU exits when its guest reboots. Returns the one machine that has."""
    deadline = time.monotonic() + RESPONSE_TIMEOUT_S
    while not (down := [worker for worker in workers if worker.qemu.poll() is not None]):
        assert time.monotonic() < deadline, "no machine has rebooted"
        time.sleep(0.5)
    assert len(down) == 1, [worker.name for worker in down]
    return down[0]


def test_cluster_forms(a: Machine, *workers: Machine) -> None:
    a.root("witan init --discovery=none --in_process_worker=no")
    a.root(f"usermod -aG witan {USER}")
    for worker in workers:
        worker.root(f"witan join {a.root('witan invite 2>/dev/null')} --discovery=static --seeds={a.address} "
                    "--slots=2 --health_check='test ! -e /etc/broken' --health_check_interval_s=2")
    a.until("witan workers -o jsonl | grep -c '\"status\":\"connected\"'", "^3$")


def test_root_must_allow_it(a: Machine, *workers: Machine) -> None:
    expect(a.root("witan node reboot b", code=1), "b has no reboot_command")
    for worker in workers:
        worker.root("witan config set --reboot_command='systemctl reboot'")
        worker.until("witan doctor; true", "admins may reboot")
    expect(a.run("witan node reboot b", code=77), "admin|root")
    assert not states(a)


def test_rolling_reboot_loses_no_job(a: Machine, *workers: Machine) -> None:
    boot_ids = {worker: worker.root(BOOT_ID) for worker in workers}
    a.run("setsid stream </dev/null >stream.log 2>&1 &")
    a.until("witan workers -o jsonl | grep -c '\"slots_used\":[1-9]'", "^3$")
    a.root("witan node reboot --all --reason 'new kernel'")
    for _ in workers:
        worker = await_shutdown(list(workers))
        now = states(a)
        assert now.pop(worker.name) == "restarting" and set(now.values()) <= {"queued", "done"}, now
        expect(a.root("witan workers"), f" {worker.name} .*reboot: new kernel")
        worker.boot()
        assert worker.root(BOOT_ID) != boot_ids.pop(worker)
        expect(worker.root("journalctl -b -1 -u witan-launcher"), "running reboot_command for an admin")
        a.until("witan node reboots", f"^{worker.name} +done")
    a.root("witan node reboots --wait")
    for worker in workers:
        expect(a.run(f"witan run --on node={worker.name} -- uname -n"), f"^{worker.name}$")
    a.run("touch stop")
    a.until(f"test -e /home/{USER}/stopped")
    a.run("test ! -e errors && witan job wait $(cat submitted)")
    submitted = set(a.run("cat submitted").split())
    jobs = [row for row in a.rows("jobs --state done --limit 0") if row["id"] in submitted]
    assert len(jobs) == len(submitted) > 6 and {row["attempt"] for row in jobs} == {1}, jobs
    print(f"{len(jobs)} jobs, none lost")


def test_it_stops_at_a_worker_that_stays_unhealthy(a: Machine, *workers: Machine) -> None:
    for worker in workers:
        worker.root("echo 'f /etc/broken' >/etc/tmpfiles.d/broken.conf")
    a.root("witan node reboot --all --timeout 2m")
    broken = await_shutdown(list(workers))
    broken.boot()
    a.until("witan workers", f" {broken.name} .* unhealthy ")
    a.until("witan node reboots", f"^{broken.name} +failed .*not back after", timeout_s=RESPONSE_TIMEOUT_S)
    assert sorted(states(a).values()) == ["failed", "stopped", "stopped"]
    a.until("witan status -o json; true", "reboot-failed")
    broken.root("rm /etc/broken")
    a.until("witan node reboots", f"^{broken.name} +done")
    a.root("scontrol cancel_reboot ALL")
    assert sorted(states(a).values()) == ["cancelled", "cancelled", "done"]
    assert all(worker.qemu.poll() is None for worker in workers)

"""What systemd and logind do to jobs: hard limits, shared memory at a logout, and a kill for memory."""
import shutil
from typing import Any

import checks
from machine import Machine, machines
from support import expect

SHOW = "sh -c 'echo $(ulimit -n; ulimit -l; ulimit -s)'"
UNITS = "systemctl show --value -p MainPID witan-keeper@scheduler witan-launcher"
# A transient unit with a PAM session is a login as far as logind is concerned.
LOG_IN_AND_OUT = """systemd-run -q --wait --uid=alice -p PAMName=login true
    while loginctl show-user alice >/dev/null 2>&1; do sleep 0.5; done"""


def setup(release: Any) -> Any:
    root = release.rootfs("host")
    root.copy_from(release.stock)
    root.install("dbus libpam-systemd")
    root.forget_package_lists()
    for package in release.package.parent.glob("witan-slurm_*.deb"):
        shutil.copy(package, root.path / "opt")
    return machines(release, root, "host", 1)


def test_settings_raise_hard_limits_while_jobs_run(a: Machine) -> None:
    a.run(f"{checks.INSTALL} && sudo witan init --discovery=none --slots=4 --job_account=submitter "
          "--job_root=yes")
    a.root("useradd -u 1501 -m -s /bin/bash -G witan alice")
    a.until("witan doctor", "^accounts +ok")
    before = a.run(f"witan run -- {SHOW}", user="alice")
    assert "unlimited" not in before and a.root(f"witan run -- {SHOW}") == before
    assert a.root("witan run -- sh -c 'ulimit -Hl'") == before.split()[1]
    a.run("witan submit -- sleep 3000", user="alice")
    a.until("witan jobs", "executing")
    pids = a.root(UNITS)
    a.root("witan config set --job_open_files=600000 --job_locked_memory=unlimited --job_stack_size=unlimited")
    for user, flags in (("alice", ""), ("root", ""), ("root", "--user root")):
        assert a.run(f"witan run {flags} -- {SHOW}", user=user) == "600000 unlimited unlimited"
    assert a.root(UNITS) == pids
    a.until("witan doctor", "^process limits +ok.*job_locked_memory is unlimited")


def test_doctors_advice_keeps_shared_memory(a: Machine) -> None:
    create = "witan run -- sh -c 'touch /dev/shm/data && ipcmk -M 4096'"
    a.run(create, user="alice")
    a.root(LOG_IN_AND_OUT)
    a.root("test ! -e /dev/shm/data && ! ipcs -m | grep alice")
    a.until("witan doctor", "^shared memory +warning.*put RemoveIPC=no")
    a.root("mkdir -p /etc/systemd/logind.conf.d && "
           "printf '[Login]\\nRemoveIPC=no\\n' >/etc/systemd/logind.conf.d/zz-witan.conf")
    a.until("witan doctor", "^shared memory +warning.*to apply RemoveIPC=no")
    a.root("systemctl kill -s HUP systemd-logind")
    a.until("witan doctor", "^shared memory +ok")
    a.run(create, user="alice")
    a.root(LOG_IN_AND_OUT)
    a.root("test -e /dev/shm/data && ipcs -m | grep alice")


def test_slurm_job_reports_its_lack_of_memory(a: Machine) -> None:
    a.root("dpkg -i /opt/witan-slurm_*.deb")
    for script in ("tail /dev/zero", "tail /dev/zero; sleep 600"):
        a.run(f"cd && ! sbatch -W --mem=32 -o out --wrap '{script}'", user="alice")
        expect(a.run("cat ~/out", user="alice"), "ran out of memory")
    expect(a.root("dmesg"), "oom_memcg=/system.slice/witan-keeper@scheduler.service/slot-")

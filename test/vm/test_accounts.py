"""Jobs as their submitters. Scheduler a serves NFS with Debian's defaults, and worker b runs the jobs."""
import shlex
from typing import Any

import checks
from machine import Machine, machines
from support import expect

PACKAGES = "nfs-kernel-server iputils-ping libcap2-bin openssh-client cron"
ACCOUNTS = """set -e
    groupadd -g 1600 lab && groupadd -g 1601 ops
    useradd -u 1501 -m -s /bin/bash -G witan,lab alice && useradd -u 1502 -m -s /bin/bash -G witan,ops bob
    chmod 700 /home/alice /home/bob"""
SHARES = {"alice": "/nfs/lab", "bob": "/nfs/ops"}


def setup(release: Any) -> Any:
    root = release.rootfs("accounts")
    root.copy_from(release.stock)
    root.install(PACKAGES)
    root.forget_package_lists()
    return machines(release, root, "accounts", 2)


def job(a: Machine, user: str, script: str, options: str = "", code: int = 0) -> str:
    return a.run(f"witan run {options} -- sh -ec {shlex.quote(script)}", code, user)


def test_join_turns_the_launcher_on(a: Machine, b: Machine) -> None:
    a.run(f"{checks.INSTALL} && sudo witan init --in_process_worker=no --discovery=none")
    b.run(f"{checks.INSTALL} && sudo witan join {a.root('witan invite 2>/dev/null')} --slots=4 "
          f"--discovery=static --seeds={a.address} --job_account=submitter")
    for machine in (a, b):
        machine.root(ACCOUNTS)
    b.until("witan doctor", "^accounts +ok")
    a.until("witan workers -o jsonl", '"runs_as":"submitter"')
    a.root("test ! -e /run/witan-launcher.sock && ! systemctl is-active witan-launcher")


def test_each_user_reads_her_home_and_writes_her_share(a: Machine, b: Machine) -> None:
    a.root(f"""set -e
        grep -x manage-gids=y /etc/nfs.conf
        install -d -m 2770 -g lab /srv/nfs/lab && install -d -m 2770 -g ops /srv/nfs/ops
        echo '/srv/nfs {b.address}(rw,no_subtree_check)' >/etc/exports && systemctl restart nfs-server
        echo Y >/proc/fs/nfsd/v4_end_grace || true""")
    b.root(f"mkdir /nfs && mount {a.address}:/srv/nfs /nfs")
    for user, share in SHARES.items():
        b.run(f"echo of {user} >in", user=user)
        job(a, user, f"mkdir {share}/results && cp ~/in {share}/results/out")
        assert a.run(f"cat /srv{share}/results/out && rm -r /srv{share}/results", user=user) == f"of {user}"


def test_neither_reaches_the_others_files_jobs_or_secrets(a: Machine, b: Machine) -> None:
    for owner, other in (("alice", "bob"), ("bob", "alice")):
        script = "chmod 777 . && echo private | tee file && echo $$ $PWD >~/mark && exec sleep 600"
        victim = a.run(f"echo example | witan submit --secret A=- -- sh -c {shlex.quote(script)} 2>/dev/null",
                       user=owner)
        pid, workdir = b.until(f"cat /home/{owner}/mark", "work").split()
        files = [f"/home/{owner}/in", f"/proc/{pid}/fd/3", f"/proc/{pid}/environ", f"{workdir}/file"]
        b.root(f"cat {' '.join(files)} >/dev/null")
        attempts = [*(f"cat {file}" for file in files), f"kill -0 {pid}", f"ls {SHARES[owner]}",
                    f"touch {SHARES[owner]}/x", "cat /var/lib/witan/worker/credentials",
                    f"echo max >{checks.OWN_CGROUP}/memory.max"]
        lines = job(a, other, "; ".join(f"echo $( ({attempt}) 2>&1)" for attempt in attempts)).splitlines()
        for attempt, line in zip(attempts, lines, strict=True):
            expect(f"{attempt}: {line}", "(?i)permission denied|not permitted")
        for command in (f"logs {victim}", f"job cancel {victim}", f"job exec {victim} -- true"):
            expect(a.attempt(f"witan {command}", other)[1], "another user")
        a.run(f"witan job cancel {victim}", user=owner)
        b.until(f"test ! -e /proc/{pid} && ! find /var/lib/witan-launcher -name file | grep .")


def test_job_does_what_a_shell_can(a: Machine, b: Machine) -> None:
    expect(job(a, "alice", "systemctl is-active cron && ssh -G a"), "(?s)^active$.*^user alice$")
    b.root("setcap cap_net_raw=ep /usr/bin/ping")  # Debian 13 no longer does
    expect(job(a, "alice", "ping -c 1 127.0.0.1 2>&1 || echo failed"), "(?s)not permitted.*failed")
    b.root("witan config set --job_setuid=yes")
    expect(job(a, "alice", "ping -c 1 127.0.0.1"), "1 received")


def test_kernel_enforces_limits(a: Machine, b: Machine) -> None:
    expect(job(a, "alice", "tail /dev/zero", "--memory 32M", code=137), "needed more than 32MiB")
    expect(b.root("dmesg"), r"oom_memcg=/system.slice/witan-keeper@worker.service/slot-")
    expect(job(a, "alice", f"cat {checks.OWN_CGROUP}/cpu.max", "--cpu 0.2"), "^20000 100000$")


def submit(a: Machine, user: str, script: str, options: str = "") -> str:
    return a.run(f"witan submit {options} -- sh -c {shlex.quote(script)} 2>/dev/null", user=user)


def ended_row(a: Machine, job_id: str) -> dict[str, Any]:
    a.attempt(f"witan job wait {job_id}", "root")
    return a.rows(f"job show {job_id}")[0]


def start_holder(a: Machine, b: Machine, megabytes: int, first: str = "true") -> str:
    """Alice's job stays within its reservation, and is the largest process. It ends with release_holder()."""
    b.root("rm -f /home/alice/ready /home/alice/go")
    holder = submit(a, "alice", f"{first}; dd if=/dev/zero bs={megabytes}M count=1 iflag=fullblock | {{ "
                    "head -c 1 >~/ready; until [ -e ~/go ]; do sleep 0.2; done; cat >/dev/null; }; seq 100000 >result",
                    f"--memory {megabytes + 40}M")
    b.until("test -s /home/alice/ready")
    return holder


def release_holder(a: Machine, b: Machine, holder: str) -> None:
    b.root("touch /home/alice/go")
    a.run(f"witan job wait {holder}", user="alice")


def check_memory_hogs(a: Machine, b: Machine, megabytes: int) -> None:
    """Beside a large job, a leak is stopped and queued again. It fails once it runs alone."""
    for script in ("tail /dev/zero", "for i in $(seq 40); do head -c 30M /dev/zero | tail | sleep 600 & done; wait"):
        holder = start_holder(a, b, megabytes)
        hog = submit(a, "bob", f"echo kept >out; {script}", "--download out")
        a.until(f"witan job attempts {hog}", "shortage")
        release_holder(a, b, holder)
        assert ended_row(a, holder)["attempt"] == 1
        row = ended_row(a, hog)
        assert "had reserved none" in row["reason"] and row["peak_memory_bytes"] > 20 << 20, row
        expect(a.run(f"witan job fetch {hog} --to {hog} && cat {hog}/out", user="bob"), "^kept$")


def test_job_that_exhausts_the_machines_memory_pays(a: Machine, b: Machine) -> None:
    check_memory_hogs(a, b, 500)


def test_job_that_exhausts_an_outer_cgroup_pays(a: Machine, b: Machine) -> None:
    b.root("systemctl set-property --runtime witan-keeper@worker MemoryMax=400M && sleep 11")  # until its next look
    check_memory_hogs(a, b, 250)
    b.root("systemctl set-property --runtime witan-keeper@worker MemoryMax=infinity")


def test_job_that_fills_the_disk_pays(a: Machine, b: Machine) -> None:
    earlier = submit(a, "alice", "seq 5000")
    ended_row(a, earlier)
    b.root("fallocate -l $(($(df -B1 --output=avail / | tail -1) - (900 << 20))) /fill")
    holder = start_holder(a, b, 1, "head -c 500M /dev/zero >held")
    hog = submit(a, "bob", "echo kept >out; cat /dev/zero >large; sleep 600", "--download out")
    a.until(f"witan job attempts {hog}", "shortage")  # the holder is larger, so it fails only once it runs alone
    release_holder(a, b, holder)
    assert "filling its worker's disk" in ended_row(a, hog)["reason"]
    expect(a.run(f"witan job fetch {hog} --to {hog} && cat {hog}/out", user="bob"), "^kept$")
    assert a.run(f"witan logs {earlier} | wc -l", user="alice") == "5000"

    job(a, "bob", "head -c 300M /dev/zero >large; cp large /nfs/ops/")  # the share is not this worker's disk
    a.root("rm /srv/nfs/ops/large")
    b.root("rm /fill")


def test_job_that_hangs_on_nfs_delays_nobody(a: Machine, b: Machine) -> None:
    hung = submit(a, "bob", "while :; do head -c 1M /dev/zero >file; sleep 0.2; done", "--directory /nfs/ops")
    a.until("test -s /srv/nfs/ops/file")
    a.root("systemctl stop nfs-server")
    filler = submit(a, "bob", "fallocate -l $(($(stat -f -c '%a * %S' .) - 4000000)) large; sleep 600")
    assert "filling its worker's disk" in ended_row(a, filler)["reason"]
    a.until("witan workers -o jsonl", '"status":"connected"')
    job(a, "alice", "true")
    a.root("systemctl start nfs-server; echo Y >/proc/fs/nfsd/v4_end_grace || true")
    a.run(f"witan job cancel {hung}", user="bob")
    assert ended_row(a, hung)["state"] == "cancelled"


def test_admin_restarts_a_service(a: Machine, b: Machine) -> None:
    restart, cron = "witan exec --user root -- systemctl restart cron", "systemctl show --value -p MainPID cron"
    before = b.root(cron)
    expect(a.root(restart, code=1), "job_root")
    b.root("witan config set --job_root=yes")
    a.until("witan workers -o jsonl", '"runs_as":"submitter,root"')
    expect(a.attempt(restart, "alice")[1], "only root")
    assert b.root(cron) == before
    a.root(restart)
    assert b.root(cron) != before
    expect(a.root("witan audit"), "run as .*root: systemctl restart cron")
    expect(b.root("journalctl -u witan-launcher"), "account=root")


def test_job_runs_again_after_the_launcher_is_killed(a: Machine, b: Machine) -> None:
    script = "[ $WITAN_ATTEMPT != 1 ] || { setsid sleep 600 & echo $! >~/daemon; wait; }"
    victim = a.run(f"witan submit -- sh -c {shlex.quote(script)} 2>/dev/null", user="alice")
    pid = b.until("cat /home/alice/daemon", r"\d")
    b.root("systemctl kill -s KILL witan-launcher")
    b.until(f"test ! -e /proc/{pid}")
    a.until(f"witan job show {victim} -o jsonl", '"state":"done"')


def test_existing_node_turns_it_on(a: Machine, b: Machine) -> None:
    a.root("witan config set --job_account=submitter --in_process_worker=yes --labels=host=a")
    assert job(a, "bob", "id -un", "--on host=a").endswith("bob")

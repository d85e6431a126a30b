"""Two users on a cluster that `witan secure` converts: scheduler a and worker b both run their jobs."""
import shlex

import checks
from checks import RunningJob, job
from machine import machines
from support import expect

KEEPER = "witan-keeper@worker"
ON_B = "--on host=b"
HANDLER = """#!/bin/sh -e
mkdir -p /tmp/handler && chmod g+s /tmp/handler && nice tar -cf /tmp/handler/etc.tar -C /etc hosts
ip -br address && df / && systemctl is-active worker
"""


def setup(release):
    return machines(release, release.stock, "isolation", 2)


def test_agent_units_are_hardened(a, b):
    a.run(checks.INSTALL + " && sudo witan init --in_process_worker=yes --slots=4 --labels=host=a --discovery=none")
    b.root(f"printf %s {shlex.quote(HANDLER)} >/opt/handler && chmod +x /opt/handler")
    b.root("echo 0 >/proc/sys/kernel/unprivileged_userns_clone")
    b.run(f"{checks.INSTALL} && sudo witan join {a.root('witan invite')} --role worker --slots=4 --labels=host=b "
          f"--discovery=static --seeds={a.address} --event_handler=/opt/handler")
    for unit in ("scheduler", "worker"):
        assert float(expect(a.root(f"systemd-analyze security {unit} | tail -n 1"), r"service: ([\d.]+)")[1]) < 3
    b.until("witan status --ready")
    a.until(f"witan query check {ON_B} --timeout 60s", "active")


def test_conversion_isolates_new_jobs_and_keeps_running_ones(a, b):
    running = RunningJob(b, ON_B, client=a)
    expect(job(a, "id -un", ON_B), "^witan$")
    a.root("witan secure --yes")
    for machine in (a, b):
        expect(job(a, "id -un", f"--on host={machine.name}"), "^witan-0$")
        machine.until("witan doctor", "^isolation +ok")
    running.finish()
    a.root("useradd -mG witan ci && useradd -mG witan ops")


def check_separation(a, machine, role):
    on = f"--on host={machine.name}"
    script = "chmod 777 . && echo private | tee file && echo $$ $PWD >/tmp/ci && exec sleep 600"
    victim = a.run(f"echo example | witan submit {on} --secret A=- -- sh -c {shlex.quote(script)} 2>/dev/null",
                   user="ci")
    pid, workdir = machine.until("cat /tmp/ci", "work").split()
    agent, keeper = machine.root(f"systemctl show --value -p MainPID {role} witan-keeper@{role}").split()
    files = [f"/var/lib/witan/{role}/credentials", f"/var/lib/witan/{role}/node.key", "/etc/witan/witan.conf",
             f"/proc/{pid}/fd/3", f"/proc/{pid}/environ", f"{workdir}/file", workdir.removesuffix("work") + "out"]
    machine.root(f"cat {' '.join(files)} >/dev/null")
    attempts = [*(f"cat {file}" for file in files), *(f"kill -0 {target}" for target in (agent, keeper, pid)),
                f"witan invite --config=/dev/null --socket=/run/witan/{role}.sock",
                f"echo max >{checks.OWN_CGROUP}/memory.max"]
    script = "; ".join(f"echo $( ({attempt}) 2>&1)" for attempt in attempts)
    lines = a.run(f"witan run {on} -- sh -c {shlex.quote(script)} 2>/dev/null", user="ops").splitlines()
    for attempt, line in zip(attempts, lines, strict=True):
        expect(f"{attempt}: {line}", "(?i)permission denied|not permitted")
    for command in (f"logs {victim}", f"job cancel {victim}"):
        a.run(f"witan {command}", code=77, user="ops")
    expect(a.run(f"witan logs {victim} && witan job cancel {victim}", user="ci"), "^private$")
    machine.until(f"test ! -e /proc/{pid} && ! find /var/lib/witan -name file | grep .")


def test_users_are_separate_on_a_scheduler(a, b):
    check_separation(a, a, "scheduler")


def test_users_are_separate_on_a_worker(a, b):
    check_separation(a, b, "worker")


def test_local_user_is_an_operator(a, b):
    for command in ("invite", "node disable b", "node stop", "audit", "run --user witan -- true"):
        a.run(f"witan {command}", code=77, user="ops")
    a.run("cat /var/lib/witan/scheduler/credentials", code=1, user="ops")
    expect(a.attempt("witan run --user witan -- true", "root")[1], "--user is not allowed")


def test_keeper_is_unprivileged_and_takes_its_jobs_along(a, b):
    running = RunningJob(b, ON_B, client=a)
    keeper = b.root(f"systemctl show --value -p MainPID {KEEPER}")
    expect(b.root(f"cat /proc/{keeper}/status"), "^CapPrm:\t0+$")
    assert b.root(f"cat /proc/{running.pid}/uid_map").split()[1::3] == [b.root("id -u witan"), "2013265920"]
    b.drop_in(KEEPER, "SupplementaryGroups=video witan")
    b.root(f"kill -KILL {keeper}")
    running.failed("lost when the keeper exited")
    b.root(f"test ! -e /proc/{running.pid}")


def test_jobs_see_the_keepers_groups_new_accounts_and_new_mounts(a, b):
    expect(job(a, "id -Gn", ON_B), "^witan-0 video$")
    b.root("mount -t tmpfs none /mnt && touch /mnt/new")
    job(a, "test -e /mnt/new", ON_B)
    b.root("useradd viewer1")
    expect(job(a, "id viewer1 && id -un", ON_B), "^witan-0$")


def test_worker_that_cannot_isolate_takes_no_jobs(a, b):
    b.root(f"echo 0 >/proc/sys/user/max_user_namespaces && systemctl stop {KEEPER}")
    detail = "cannot isolate jobs: create a user namespace"
    a.until("witan workers", f" unhealthy .*{detail}")
    expect(b.root("witan doctor", code=1), detail)
    expect(b.root("journalctl -u worker"), detail)
    b.root("echo 100 >/proc/sys/user/max_user_namespaces")
    expect(job(a, "id -un", ON_B), "^witan-0$")


def test_files_and_input_reach_an_isolated_job(a, b):
    a.run(f"mkdir src && cd src && echo one >in && echo two | witan run {ON_B} --upload . --download out --stdin -- "
          "sh -c 'cat in /dev/stdin >out'", user="ci")
    assert a.run("cat src/out", user="ci") == "one\ntwo"

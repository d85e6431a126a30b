"""Prolog, epilog and TMPDIR under the real units. Scheduler a submits, and worker b runs the jobs."""
import shlex
from typing import Any

import checks
from machine import Machine, machines
from support import expect

HOOK = """#!/bin/sh
echo "$WITAN_HOOK $WITAN_JOB $WITAN_ATTEMPT $(id -un) ${WITAN_UNIX_ACCOUNT-none} ${EXAMPLE-unset}" >>/srv/hooks/log
sync /srv/hooks/log
while [ -e "/srv/hooks/$WITAN_HOOK.hold" ]; do sleep 0.2; done
! cat "/srv/hooks/$WITAN_HOOK.fail" 2>/dev/null
"""
LITTER = "mkdir -p $TMPDIR/a/b && touch $TMPDIR/a/b/litter && chmod 0 $TMPDIR/a/b $TMPDIR/a"
# The launcher's directory may be missing, so the exit code of find says nothing.
FIND_LITTER = "{ find /var/lib/witan /var/lib/witan-launcher -name litter 2>/dev/null || true; }"


def setup(release: Any) -> Any:
    return machines(release, release.stock, "hooks", 2)


def submit(a: Machine, script: str) -> str:
    return a.run(f"witan submit --env EXAMPLE=set -- sh -ec {shlex.quote(script)} 2>/dev/null", user="alice")


def await_hooks(b: Machine, job: str, *runs: str) -> None:
    """Each run is like "prolog 1"."""
    b.until(f"awk '$2 == \"{job}\" {{ printf \"%s %s,\", $1, $3 }}' /srv/hooks/log", f"^{','.join(runs)},$")


def await_done(a: Machine, job: str) -> None:
    a.until(f"witan job show {job} -o jsonl", '"state":"done"')


def await_clean(b: Machine) -> None:
    records = "find /var/lib/witan-launcher/hooks /var/lib/witan/worker/hooks -mindepth 1 2>/dev/null"
    b.until(f"{FIND_LITTER}; {records}; true", r"\A\Z")


def check_one_job(a: Machine, b: Machine, identity: str) -> None:
    a.until("witan workers -o jsonl", '"status":"connected"')
    job = submit(a, LITTER)
    await_done(a, job)
    await_hooks(b, job, "prolog 1", "epilog 1")
    assert b.root(f"grep -c '{job} 1 {identity} unset$' /srv/hooks/log") == "2"
    await_clean(b)


def test_hooks_run_as_the_agent_around_an_isolated_job(a: Machine, b: Machine) -> None:
    for machine in (a, b):
        machine.run(checks.INSTALL)
        machine.root("useradd -u 1501 -m -s /bin/bash -G witan alice")
    a.root("witan init --in_process_worker=no --discovery=none")
    b.root(f"install -d -m 777 /srv/hooks && install -m 666 /dev/null /srv/hooks/log && "
           f"printf %s {shlex.quote(HOOK)} >/usr/local/bin/hook && chmod 755 /usr/local/bin/hook && sync")
    b.root(f"witan join {a.root('witan invite 2>/dev/null')} --slots=2 --discovery=static --seeds={a.address} "
           "--prolog=/usr/local/bin/hook --epilog=/usr/local/bin/hook --private_tmpdir=yes --health_check_interval_s=2")
    check_one_job(a, b, "witan none")
    b.root("test ! -e /run/witan-launcher.sock")


def test_hook_root_turns_the_launcher_on(a: Machine, b: Machine) -> None:
    b.root("witan config set --hook_root=yes")
    check_one_job(a, b, "root none")
    b.root("witan config set --job_account=submitter")
    a.until("witan workers -o jsonl", '"runs_as":"submitter"')
    check_one_job(a, b, "root alice")


def test_restart_of_the_unit_repeats_a_prolog(a: Machine, b: Machine) -> None:
    b.root("touch /srv/hooks/prolog.hold")
    job = submit(a, "true")
    await_hooks(b, job, "prolog 1")
    b.root("systemctl restart worker")
    await_hooks(b, job, "prolog 1", "prolog 1")
    b.root("rm /srv/hooks/prolog.hold")
    await_done(a, job)
    await_hooks(b, job, "prolog 1", "prolog 1", "epilog 1")


def test_failed_epilog_stops_the_worker_until_it_succeeds(a: Machine, b: Machine) -> None:
    b.root("echo the GPU is stuck >/srv/hooks/epilog.fail")
    job = submit(a, "true")
    a.until("witan workers", "unhealthy.*epilog: the GPU is stuck")
    a.until("witan status -o jsonl || true", "epilog-failed")
    await_done(a, job)
    b.root("rm /srv/hooks/epilog.fail")
    a.until("witan workers -o jsonl", '"status":"connected"')
    assert b.root(f"grep -c 'prolog {job}' /srv/hooks/log") == "1"


def test_killed_keeper_is_followed_by_the_epilog(a: Machine, b: Machine) -> None:
    job = submit(a, f"{LITTER}; [ $WITAN_ATTEMPT != 1 ] || exec sleep 600")
    b.until(FIND_LITTER, "litter")
    b.root("systemctl kill -s KILL witan-keeper@worker")
    await_done(a, job)
    await_hooks(b, job, "prolog 1", "epilog 1", "prolog 2", "epilog 2")
    await_clean(b)


def test_epilog_runs_after_a_power_failure(a: Machine, b: Machine) -> None:
    job = submit(a, f"{LITTER}; [ $WITAN_ATTEMPT != 1 ] || exec sleep 600")
    b.until(FIND_LITTER, "litter")
    b.root("sync")
    b.cut_power()
    b.boot()
    await_done(a, job)
    runs = b.until(f"grep {job} /srv/hooks/log", r"^epilog \S+ 2 ")
    expect(runs, r"(?s)^prolog \S+ 1 .*^epilog \S+ 1 root alice.*^prolog \S+ 2 ")
    await_clean(b)

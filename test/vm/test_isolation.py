"""A job has no more access than its submitter, before and after `witan secure`. Scheduler a and worker b run jobs."""
import shlex

import checks
from checks import RunningJob, job
from machine import machines
from support import USER, expect

KEEPER = "witan-keeper@worker"
ON_B = "--on host=b"
OWN_ACCESSES = {"cluster's keys", "node's key", "settings", "socket", "signal agent", "signal keeper",
                "other's workdir", "other's output", "other's /tmp on disk", "machine's /tmp"}
HANDLER = """#!/bin/sh -e
mkdir -p /tmp/handler && chmod g+s /tmp/handler && nice tar -cf /tmp/handler/etc.tar -C /etc hosts
ip -br address && df / && systemctl is-active worker
"""


def setup(release):
    return machines(release, release.stock, "isolation", 2)


def test_agent_units_are_hardened(a, b):
    a.run(checks.INSTALL + " && sudo witan init --shared-key --in_process_worker=yes --slots=4 --labels=host=a "
          "--discovery=none")
    b.root(f"printf %s {shlex.quote(HANDLER)} >/opt/handler && chmod +x /opt/handler")
    b.root("echo 0 >/proc/sys/kernel/unprivileged_userns_clone")
    b.run(f"{checks.INSTALL} && sudo witan join {a.root('witan invite')} --role worker --slots=4 --labels=host=b "
          f"--discovery=static --seeds={a.address} --event_handler=/opt/handler")
    for unit in ("scheduler", "worker"):
        assert float(expect(a.root(f"systemd-analyze security {unit} | tail -n 1"), r"service: ([\d.]+)")[1]) < 3
    b.until("witan status --ready")
    a.until(f"witan query check {ON_B} --timeout 60s", "active")


class Submitter:
    """Runs witan on scheduler a: as a local account, or over HTTPS with a new token of `role`."""

    def __init__(self, a, name, role=None):
        self.a, self.name = a, name
        self.account, self.variables = name, ""
        self.is_admin = name == "root" or role == "admin"
        if role:
            token = a.root(f"witan token create {name} --role {role} 2>/dev/null")
            fingerprint = expect(a.until("witan certificate"), r"sha256:\w+")[0]
            self.account = USER
            self.variables = f"WITAN_ADDRESS={a.address} WITAN_CA_FINGERPRINT={fingerprint} WITAN_TOKEN={token}"

    def witan(self, arguments, code=0):
        return self.a.run(f"{self.variables} witan {arguments} 2>/dev/null", code, self.account)


def list_accesses(machine, role, key_file, pid, workdir):
    """Commands by name. `pid` and `workdir` are those of another owner's job. Root checks that the targets exist."""
    agent, keeper = machine.root(f"systemctl show --value -p MainPID {role} witan-keeper@{role}").split()
    scratch, = machine.root("touch /tmp/of-machine && find /var/lib/witan -name scratch").split()
    accesses = {
        "cluster's keys": f"cat {key_file}",
        "node's key": f"cat /var/lib/witan/{role}/node.key",
        "settings": "cat /etc/witan/witan.conf",
        "socket": f"witan members --config=/dev/null --socket=/run/witan/{role}.sock",
        "signal agent": f"kill -0 {agent}",
        "signal keeper": f"kill -0 {keeper}",
        "signal other job": f"kill -0 {pid}",
        "other's secret": f"cat /proc/{pid}/fd/3",
        "other's environment": f"cat /proc/{pid}/environ",
        "other's workdir": f"cat {workdir}/file",
        "other's output": f"cat {workdir.removesuffix('work')}out",
        "other's /tmp on disk": f"cat {scratch}",
        "other's /tmp in /proc": f"cat /proc/{pid}/root/tmp/scratch",
        "machine's /tmp": "cat /tmp/of-machine",
    }
    machine.root(f"({' && '.join(accesses.values())}) >/dev/null")
    return accesses | {"other's /tmp": "cat /tmp/scratch", "own limit": f"echo max >{checks.OWN_CGROUP}/memory.max"}


def allowed_accesses(submitter, on, accesses):
    """A job tries each. A failure counts only if it is a refusal, or a file in /tmp that the job does not see."""
    script = "; ".join(f"echo $( ({command}) 2>&1 >/dev/null && echo allowed)" for command in accesses.values())
    lines = submitter.witan(f"run {on} -- sh -c {shlex.quote(script)}").splitlines()
    results = dict(zip(accesses, lines, strict=True))
    for name, result in results.items():
        expect(f"{name}: {result}", r"(?i): allowed$|permission denied|not permitted|cat: /tmp/\S+ No such file")
    return {name for name, result in results.items() if result == "allowed"}


def check_accesses(machine, role, key_file, neighbour, own, isolated):
    """Jobs of the submitters in `own` have the access of the node's user, and those in `isolated` have none."""
    on = f"--on host={machine.name}"
    script = "umask 0; chmod -f 777 . /tmp; echo private | tee file /tmp/scratch && echo $$ $PWD && exec sleep 3000"
    victim = neighbour.witan(f"submit {on} --secret A=- -- sh -c {shlex.quote(script)} <<<example")
    pid, workdir = neighbour.a.until(f"witan logs {victim}", "/work$").split()[-2:]
    accesses = list_accesses(machine, role, key_file, pid, workdir)
    for submitter in own:
        missing = OWN_ACCESSES - allowed_accesses(submitter, on, accesses)
        assert not missing, f"the job of {submitter.name} on the {role} lacks {missing}"
    for submitter in isolated:
        allowed = allowed_accesses(submitter, on, accesses)
        assert not allowed, f"the job of {submitter.name} on the {role} has {allowed}"
        if not submitter.is_admin:
            submitter.witan(f"logs {victim}", code=77)
            submitter.witan(f"job cancel {victim}", code=77)
    expect(neighbour.witan(f"logs {victim}"), "^private$")
    neighbour.witan(f"job cancel {victim}")
    machine.until(f"test ! -e /proc/{pid} && ! find /var/lib/witan -name file -o -name scratch | grep .")


def test_shared_key_mode_isolates_the_jobs_of_tokens(a, b):
    """Local users can read the key themselves."""
    a.root("useradd -mG witan ci && useradd -mG witan ops")
    neighbour = Submitter(a, "neighbour", "operator")
    local = [Submitter(a, "root"), Submitter(a, "ops")]
    tokens = [Submitter(a, f"shared-{role}", role) for role in ("operator", "admin")]
    for machine, role in (a, "scheduler"), (b, "worker"):
        check_accesses(machine, role, "/etc/witan/keyring", neighbour, own=local, isolated=tokens)
        machine.until("witan doctor", "^isolation +ok: other users' jobs are isolated")


def test_conversion_isolates_new_jobs_and_keeps_running_ones(a, b):
    running = RunningJob(b, ON_B, client=a)
    expect(job(a, "id -un", ON_B), "^witan$")
    a.root("witan secure --yes")
    for machine in (a, b):
        expect(job(a, "id -un", f"--on host={machine.name}"), "^witan-0$")
        machine.until("witan doctor", "^isolation +ok: every owner's jobs are isolated")
    running.finish()


def test_secure_mode_isolates_every_job(a, b):
    local = [Submitter(a, "root"), Submitter(a, "ops")]
    tokens = [Submitter(a, f"secure-{role}", role) for role in ("operator", "admin")]
    for machine, role in (a, "scheduler"), (b, "worker"):
        key_file = f"/var/lib/witan/{role}/credentials"
        check_accesses(machine, role, key_file, Submitter(a, "ci"), own=[], isolated=local + tokens)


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

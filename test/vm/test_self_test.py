"""A node on which launching jobs is broken falls back or takes no jobs, and says why."""
import checks
from checks import RunningJob, job
from machine import machines
from support import expect

KEEPER = "witan-keeper@worker"


def setup(release):
    return machines(release, release.stock, "self_test", 2)


def restart_all(b):
    b.root(f"systemctl stop worker {KEEPER}.socket {KEEPER}; systemctl start worker")


def reported_everywhere(b, state, detail):
    b.until("witan workers", f" {state} .*{detail}")
    expect(b.root("journalctl -u worker"), f"job self-test: .*{detail}")
    expect(b.root("witan doctor", code=1), f"^jobs +{detail}")


def test_healthy_worker_passes(a, b):
    a.run(checks.INSTALL + " && sudo witan init --shared-key --in_process_worker=no --discovery=none")
    b.run(f"{checks.INSTALL} && sudo witan join {a.root('witan invite')} --role worker "
          f"--discovery=static --seeds={a.address}")
    b.until("witan status --ready")
    assert b.rows("status")[0]["self_test"] == "passed"


def test_worker_that_cannot_launch_takes_no_jobs_until_it_can(a, b):
    b.drop_in(KEEPER, "SystemCallFilter=~close_range:ENOSYS")
    restart_all(b)
    detail = "cannot start jobs: close_range: Function not implemented"
    reported_everywhere(b, "unhealthy", detail)
    expect(b.root("witan status --ready", code=1), detail)
    expect(a.root("witan doctor", code=1), f"^workers +b: {detail}")
    waiting = a.root("witan submit -- true 2>/dev/null")
    expect(a.root(f"witan why {waiting}"), "unhealthy")
    b.drop_in(KEEPER)
    a.until(f"witan job show {waiting} -o jsonl", '"state":"done"')


def test_worker_without_threads_takes_no_jobs(a, b):
    b.drop_in(KEEPER, "SystemCallFilter=~clone3:EPERM")  # glibc falls back to clone only on ENOSYS
    restart_all(b)
    reported_everywhere(b, "unhealthy", "cannot start jobs: pthread_create: Operation not permitted")


def test_worker_without_clone3_still_uses_cgroups(a, b):
    b.drop_in(KEEPER, "SystemCallFilter=~clone3:ENOSYS")
    restart_all(b)
    expect(job(b, "cat /proc/self/cgroup"), f"{KEEPER}.service/slot-")


def test_unusable_job_cgroup_is_named(a, b):
    b.drop_in("worker", "Environment=WITAN_JOB_CGROUP=/sys/fs/cgroup/jobs")
    restart_all(b)
    reported_everywhere(b, "connected", "jobs run without cgroups: mkdir /sys/fs/cgroup/jobs: Permission denied")
    job(b, "true")
    b.drop_in("worker")


def test_keeper_that_exits_after_the_request_causes_a_fallback(a, b):
    b.drop_in(KEEPER, "CapabilityBoundingSet=")
    restart_all(b)
    reported_everywhere(b, "connected", "jobs run in the agent's unit: the keeper's unit does not answer")
    expect(b.root("journalctl -u 'witan-keeper@*'"), "setgroups: Operation not permitted")
    job(b, "true")


def test_missing_keeper_socket_causes_a_fallback(a, b):
    b.root(f"systemctl stop worker {KEEPER}.socket {KEEPER} && systemctl mask {KEEPER}.socket")
    b.root("systemctl start worker")
    reported_everywhere(b, "connected", "jobs run in the agent's unit: connect /run/witan-keeper/worker.sock")
    b.root(f"systemctl unmask {KEEPER}.socket")


def test_broken_keeper_unit_falls_back_to_the_agents(a, b):
    b.drop_in(KEEPER, "ExecStart=", "ExecStart=/bin/sh -c 'sleep 1; false'")  # too slow to reach the start limit
    restart_all(b)
    reported_everywhere(b, "connected", "jobs run in the agent's unit: the keeper's unit does not answer")
    running = RunningJob(b)
    assert b.root("cat /sys/fs/cgroup/system.slice/worker.service/cgroup.type") == "domain"
    checks.reload_works(b, "worker")
    checks.restart(b, "worker")
    running.finish()


def test_removal_stops_a_keeper_without_an_agent(a, b):
    RunningJob(b, "--on-lost hold")
    b.run("sudo systemctl stop worker && sudo apt remove -y witan")
    checks.no_process_left(b)

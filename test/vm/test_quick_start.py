"""Two stock machines, from the README's quick start to the package's removal."""
import shutil

import checks
from checks import RunningJob, job
from machine import machines
from support import TOP, USER, expect, full_only, quick_start


def setup(release):
    # The README's workload runs make, which the machines cannot download.
    shutil.copy(release.builder.path / "usr/bin/make", release.stock.path / "usr/bin")
    return machines(release, release.stock, "quick_start", 2)


def test_readme_commands(a, b):
    invite, outputs = "", {}
    for name, command in quick_start():
        if "journalctl" in command:
            b.until("journalctl WITAN_VIEW=all", "size:2")  # logged a moment after the join
        if name:
            pasted = f"echo {invite} | " if "witan join -" in command else ""
            outputs[command] = {"a": a, "b": b}[name].run(pasted + command)
            if "witan init" in command:
                invite = expect(outputs[command], r"(wi2-\S+@10\.0\.0\.1)$")[1]

    def output_of(part):
        return "\n".join(output for command, output in outputs.items() if part in command)

    expect(output_of("witan run -- hostname"), "^a$")
    expect(output_of("witan members"), r"\ba\b.*alive")
    expect(output_of("journalctl"), r"^ +Members \{size:2, ")
    expect(output_of("journalctl"), r"^ +Member \[10\.0\.0\.2\]:10081 - \S+ this$")
    b.root("grep -x 'seeds = 10.0.0.1.*' /etc/witan/witan.conf")


def test_second_machine_is_a_standby(a, b):
    b.root("systemctl is-active scheduler")
    b.until("witan status -o jsonl", '"state":"coupled"')  # a standby is up to date


def test_readme_workload(a, b):
    """The machines are smaller than the job's reservation, so it runs alone on one."""
    command = expect((TOP / "README.md").read_text(), r"(?s)^## Run a workload$.*?^    (sudo witan run [^\n]*)")[1]
    a.run("mkdir project && cd project && echo input >source && "
          "echo 'all: ; mkdir -p out/sub && tr a-z A-Z <source >out/sub/result' >Makefile")
    a.run(f"cd project && {command}")
    assert a.run("cat project/source project/out/sub/result") == "input\nINPUT"
    assert a.run(f"find project ! -user {USER} -o ! -group {USER}") == ""
    a.run("rm -r project")


def test_doctor_is_satisfied(a, b):
    expect(b.until("witan doctor"), "^jobs +ok: .*limits: memory,cpu,processes$")


def test_login_over_https_needs_no_local_access(a, b):
    a.run("echo example-password | sudo witan user add ops --role operator --password-stdin")
    fingerprint = expect(a.until("witan certificate"), r"sha256:\w+")[0]
    b.run(f"echo example-password | WITAN_CA_FINGERPRINT={fingerprint} witan login ops --address 10.0.0.1")
    expect(b.run("witan run -- echo remote"), "^remote$")
    b.run("witan logout")


def test_advice_for_protected_links(a, b):
    """The kernel refuses only a link that ends the path. A cycle then gives EACCES and not ELOOP."""
    b.root("""set -e
        grep -x 1 /proc/sys/fs/protected_symlinks
        mkdir -m 1777 /tmp/links && cd /tmp/links && mkdir -m 700 private
        ln -s /run/witan/scheduler.sock socket && ln -s cycle cycle && ln -s nothing dangling
        ln -s /run/witan to-run && ln -s private to-private && chown -h nobody *""")
    protected = "does not follow another user's symbolic link"
    for path, advice in (("socket", protected), ("cycle", protected), ("dangling", protected),
                         ("to-run/scheduler.sock", "sudo usermod"),
                         ("to-private/witan.sock", "ask the owner of /tmp/links/private for access")):
        expect(b.run(f"timeout 60 witan members --config=/dev/null --socket=/tmp/links/{path}", code=77), advice)
    b.root("rm -r /tmp/links")


def test_group_replaces_sudo(a, b):
    advice = expect(b.run("witan members", code=77), r"(sudo usermod.*), then log in again")[1]
    b.run(advice)
    expect(b.run("witan run -- id -un"), "^witan-1000$")
    expect(b.run("witan run -- cat /var/lib/witan/scheduler/credentials", code=1), "Permission denied")


def test_leave_and_purge(a, b):
    b.run("sudo witan node leave --yes --wait && sudo apt purge -y witan")
    checks.no_process_left(b)
    b.root("test ! -e /etc/witan && test ! -e /var/lib/witan")
    assert b.root("find /etc/systemd -name scheduler.service") == ""


def test_worker_joins_by_multicast(a, b):
    b.run(checks.INSTALL)
    b.run(f"sudo witan join {a.run('sudo witan invite 2>/dev/null').split('@')[0]} --role worker")
    b.root("! grep ^seeds /etc/witan/witan.conf")
    b.until("witan status --ready")
    b.until('journalctl -n10000 --unit=worker | grep "^ *Member"', r"Members \{size:2, ")
    a.until("witan workers -o name | wc -l", "^1$")
    expect(job(a, "hostname"), "^b$")


def test_kernel_enforces_limits(a, b):
    checks.kernel_enforces_limits(b, client=a)


def test_jobs_are_outside_the_agents_sandbox(a, b):
    output = job(a, "mkdir x && chmod g+s x && cat /proc/self/status")
    for line in ("Seccomp:\t0", "NoNewPrivs:\t1", "CapPrm:\t0+", "CapBnd:\t0+"):
        expect(output, f"^{line}$")


def test_job_and_its_limit_survive_reload_and_restart(a, b):
    running = RunningJob(b, "--memory 64M", client=a)
    checks.reload_works(b, "worker")
    b.root("systemctl daemon-reload")
    checks.restart(b, "worker", client=a)
    assert b.root(f"cat {checks.OWN_CGROUP.replace('self', running.pid)}/memory.max") == str(64 << 20)
    running.finish()
    assert "left-over" not in b.root("journalctl -u worker")


@full_only
def test_package_upgrade_restarts_the_agent_and_keeps_jobs(a, b):
    running = RunningJob(b, client=a)
    agent = b.root("systemctl show --value -p MainPID worker")
    b.run(checks.INSTALL + " --reinstall")
    assert b.root("systemctl show --value -p MainPID worker") not in (agent, "0")
    expect(b.root("systemctl is-enabled worker scheduler; systemctl is-active scheduler", 3), "^enabled\ndisabled\n")
    running.finish()


@full_only
def test_reboot_reports_jobs_and_rejoins(a, b):
    running = RunningJob(b, client=a)
    b.shut_down()
    running.failed("machine or keeper was stopped")
    b.boot()
    b.until("witan status --ready")
    a.until("witan workers -o name | wc -l", "^1$")
    checks.kernel_enforces_limits(b, client=a)


def test_removal_ends_jobs_and_warns_on_the_director(a, b):
    running = RunningJob(b, client=a)
    assert "cluster's director" not in b.run("sudo apt remove -y witan")
    checks.no_process_left(b)
    running.failed("stopped")
    expect(a.run("sudo apt remove -y witan"), "warning: this node is the cluster's director")
    checks.no_process_left(a)
    a.root("test -s /var/lib/witan/scheduler/credentials && test -s /var/lib/witan/scheduler/node.key")

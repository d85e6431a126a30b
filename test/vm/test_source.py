"""`make install` from a clone, a node started by hand, and `make uninstall`."""
import checks
from checks import RunningJob, job
from machine import machines
from release import KERNEL_TESTS
from support import USER, expect


def setup(release):
    return machines(release, release.source, "source", 1)


def test_unit_tests_pass_on_this_kernel(a):
    for program in KERNEL_TESTS:
        a.root(f"/home/{USER}/witan/{program}")


def test_install_leaves_nothing_of_roots_in_the_checkout(a):
    a.run("cd witan && sudo make install")
    assert a.run("find witan ! -user $USER") == ""
    a.run("mv witan moved")


def test_first_start_with_sudo_does_not_break_the_service(a):
    a.run("sudo witan init --shared-key --no-start")
    a.run("setsid -f sudo witan scheduler --job_cgroup=/sys/fs/cgroup/jobs >node.log 2>&1")
    a.until("witan workers", r"\bconnected")
    for user in ("witan", "root", "nobody"):
        expect(job(a, "id -un; stat -c %U .", f"--user {user}"), f"^{user}\n{user}$")
    assert a.root("find /sys/fs/cgroup/jobs -name memory.max -printf '%u\\n' | sort -u") == "root"
    a.run("sudo witan node stop --wait")
    assert a.root("find /var/lib/witan -name work -prune -o ! -user witan -print") == ""
    checks.restart(a, "scheduler")
    assert len(a.rows("jobs --all")) == 3
    checks.kernel_enforces_limits(a)
    a.root("witan doctor")


def test_doctor_finds_files_of_root(a):
    a.root("chown root /var/lib/witan/scheduler/node/boot")
    fix = expect(a.root("witan doctor", code=1), r"node/boot does not belong to user witan\s.*(sudo chown.*)")[1]
    a.run(fix + " && sudo witan doctor")


def test_uninstall_stops_everything_and_warns(a):
    RunningJob(a, "--on-lost hold")
    expect(a.run("cd moved && sudo make uninstall"), "warning: this node is the cluster's director")
    checks.no_process_left(a)
    assert a.root("find /usr/local /usr/lib/sys* /etc/systemd -name 'witan*' -o -name scheduler.service") == ""

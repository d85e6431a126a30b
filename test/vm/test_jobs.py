"""What the unit tests and the simulator assume about the kernel and systemd. README.md says which is which."""
import checks
from checks import OWN_CGROUP, RunningJob, job
from machine import machines
from support import expect

KEEPER = "witan-keeper@scheduler"


def setup(release):
    return machines(release, release.stock, "jobs", 1)


def test_units_are_valid(a):
    a.run(checks.INSTALL + " && sudo witan init --shared-key --slots=2")
    assert a.root(f"systemd-analyze verify --man=no scheduler.service worker.service {KEEPER}.socket") == ""
    a.until("systemctl show --value -p StatusText scheduler", "^acting as director")


def test_log_goes_to_the_journal_natively(a):
    expect(a.root("journalctl _TRANSPORT=journal _SYSTEMD_UNIT=scheduler.service"), "started: version=")


def test_keeper_has_no_privileges(a):
    job(a, "true")
    status = a.root(f"cat /proc/$(systemctl show --value -p MainPID {KEEPER})/status")
    for line in (f"Uid:(\t{a.root('id -u witan')}){{4}}", f"Gid:(\t{a.root('id -g witan')}){{4}}", "CapPrm:\t0+"):
        expect(status, f"^{line}$")


def test_limits_apply_to_one_job_only(a):
    checks.kernel_enforces_limits(a)
    show = f"cd {OWN_CGROUP} && echo $(cat memory.max memory.swap.max memory.oom.group cpu.max pids.max)"
    expect(job(a, show, "--memory 512M --cpu 1.5 --processes 64"), "^536870912 0 1 150000 100000 64$")
    for _ in range(3):
        expect(job(a, show), "^max max 0 max 100000 max$")


def test_daemon_ends_with_its_job(a):
    other = RunningJob(a)
    pid = expect(job(a, "env -i setsid sleep 600 & echo $!; sleep 1"), r"^\d+$")[0]
    a.until(f"test ! -e /proc/{pid}")
    job(a, "true")
    other.finish()


def test_load_is_read_from_proc(a):
    a.root("witan group set balanced --policy least-loaded --members a")
    a.until("witan plan --group balanced -- true", r" 0/2 +[1-9]\d*%")


def test_jobs_die_with_the_keeper_and_the_next_keeper_has_limits(a):
    running = RunningJob(a, "--memory 64M")
    a.root(f"kill -KILL $(systemctl show --value -p MainPID {KEEPER})")
    running.failed("lost when the keeper exited")
    a.root(f"test ! -e /proc/{running.pid}")
    checks.kernel_enforces_limits(a)


def test_watchdog_replaces_a_hung_agent_and_keeps_jobs(a):
    running = RunningJob(a)
    a.drop_in("scheduler", "WatchdogSec=8")
    checks.restart(a, "scheduler")
    a.root("kill -STOP $(systemctl show --value -p MainPID scheduler)")
    a.until("journalctl -u scheduler", "Failed with result 'watchdog'")
    running.finish()


def test_jobs_get_the_agents_groups(a):
    a.drop_in("scheduler", "SupplementaryGroups=video")
    checks.restart(a, "scheduler")
    a.until("witan run -- id -Gn; sleep 3", r"\bvideo\b")


def test_agent_of_root_runs_jobs_as_job_user(a):
    capabilities = "CAP_SETUID CAP_SETGID CAP_SETPCAP CAP_CHOWN CAP_FOWNER CAP_KILL CAP_DAC_OVERRIDE"
    a.root("useradd jobs")
    a.drop_in("scheduler", "User=root", f"CapabilityBoundingSet={capabilities}", "Environment=WITAN_JOB_USER=jobs")
    checks.restart(a, "scheduler")
    expect(job(a, "id -un && ! cat /etc/witan/keyring"), "^jobs$")
    expect(job(a, "id -un", "--user nobody"), "^nobody$")
    checks.kernel_enforces_limits(a)
    a.root("witan doctor")
    a.drop_in("scheduler")
    checks.restart(a, "scheduler")
    expect(job(a, "id -un"), "^witan$")


def test_second_node_and_isolate_leave_jobs_alone(a):
    running = RunningJob(a, "--on-lost hold")
    a.root("systemctl stop scheduler")
    a.root("setsid -f witan worker --data_dir=/tmp/second --private_port=8082 --discovery=none "
           "--keeper_socket=/run/witan-keeper/scheduler.sock >/dev/null 2>&1")
    # Without a director, it cannot know that the unit's jobs are not its own.
    a.until("witan status --data_dir=/tmp/second -o jsonl", '"self_test":"failed".*may still run jobs')
    a.root("witan node stop --wait --data_dir=/tmp/second && systemctl isolate multi-user.target")
    running.finish()


def test_emptied_data_directory_gets_a_new_keeper(a):
    running = RunningJob(a, "--on-lost hold")
    a.root("systemctl stop scheduler && rm -r /var/lib/witan/scheduler /etc/witan/keyring && witan init --shared-key")
    job(a, "true", "--cpu 1")
    a.root(f"test ! -e /proc/{running.pid} && test -S /var/lib/witan/scheduler/keeper.sock")


def test_backup_is_restored_under_the_unit(a):
    queued = a.root("witan submit --on zone=nowhere -- true 2>/dev/null")
    a.root("witan store backup /var/backups/witan.backup && cp /etc/witan/keyring /root/")
    a.root(f"systemctl stop scheduler {KEEPER} && rm -r /var/lib/witan/scheduler /etc/witan/keyring")
    a.root("install -m 600 /root/keyring /etc/witan/ && witan store restore --yes /var/backups/witan.backup")
    a.root("systemctl enable --now scheduler")
    job(a, "true")
    assert a.rows(f"job show {queued}")[0]["state"] == "queued"
    a.until("witan doctor")  # the old scheduler is no problem, because the new one has its name
    a.until("witan node remove a")
    assert [row["status"] for row in a.rows("workers")] == ["connected"]
    job(a, "true")


def test_power_loss_keeps_accepted_jobs(a):
    a.root("sync")  # the installation
    running = RunningJob(a)
    accepted = a.root("witan submit --on zone=nowhere -- true 2>/dev/null")
    a.cut_power()
    a.boot()
    running.failed("")
    assert a.rows(f"job show {accepted}")[0]["state"] == "queued"
    job(a, "true", "--cpu 1")


def test_jobs_run_on_cgroup_v1(a):
    a.shut_down()
    a.boot("systemd.unified_cgroup_hierarchy=0 SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1")
    a.root("test -d /sys/fs/cgroup/pids")
    expect(a.until("witan doctor", "^jobs +ok"), "limits: memory$")
    expect(job(a, "head -c 200M /dev/zero | tail | sleep 600", "--memory 32M", code=137), "needed more than 32MiB")

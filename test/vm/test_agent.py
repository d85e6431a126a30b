"""An ordinary user runs `witan agent` in the background, as agent.md says."""
from machine import machines
from support import TOP, USER, expect

PAGE = (TOP / "conf/guide/agent.md").read_text()
SESSION = "export XDG_RUNTIME_DIR=/run/user/$UID"
TRANSIENT = ("systemd-run --user -p KillMode=process witan agent --key-file ~/cluster.key --expect 1 "
             "--job_cgroup=/sys/fs/cgroup/user.slice/user-$UID.slice/user@$UID.service/jobs")


def setup(release):
    root = release.rootfs("agent")
    root.copy_from(release.stock)
    root.install("libpam-systemd dbus-user-session")
    root.root(f"dpkg -i /home/{USER}/witan_*.deb")
    return machines(release, root, "agent", 1)


def until_as_user(a, command, pattern):
    a.until(f"runuser -l {USER} -c '{command}'", pattern)


def expect_limits(a):
    until_as_user(a, "witan status", "^limits +memory,cpu,processes$")
    limits = a.run("witan run --cpu 0.5 --processes 20 -- sh -c "
                   "'cd /sys/fs/cgroup$(cut -d: -f3 /proc/self/cgroup) && cat cpu.max pids.max'")
    expect(limits, r"^50000 100000\n20$")


def test_transient_unit_gives_jobs_their_limits(a):
    a.root(f"loginctl enable-linger {USER}")
    a.until(f"systemctl is-active user@$(id -u {USER})")
    expect(a.run(f"{SESSION}; systemctl --user is-enabled witan-agent || true"), "^disabled$")
    a.run(f"witan keygen cluster.key && {SESSION} && {TRANSIENT}")
    expect_limits(a)
    a.run("witan node stop --wait")


def test_user_unit_keeps_jobs_over_a_restart_and_returns_at_boot(a):
    commands = expect(PAGE, r"^(    mkdir -p ~/.config/witan\n(?:    .*\n)+)")[1]
    commands = commands.replace("--expect 3", "--expect 1 --slots=2")
    a.run(f"{SESSION}; set -e\n" + commands.replace("loginctl enable-linger", ""))
    expect_limits(a)
    job = a.run("witan submit -- sh -c 'echo attempt $WITAN_ATTEMPT; [ $WITAN_ATTEMPT = 2 ] || sleep 3000'").strip()
    until_as_user(a, f"witan logs {job}", "^attempt 1$")
    a.run(f"{SESSION}; systemctl --user restart witan-agent")
    expect_limits(a)
    expect(a.run(f"witan job show {job} -o jsonl"), '"state":"executing".*"attempt":1,')

    a.shut_down("reboot")
    a.boot()
    until_as_user(a, f"witan logs {job}", "^attempt 2$")
    log = a.root(f"journalctl --boot=-1 --no-pager _UID=$(id -u {USER}) -t witan")
    expect(log, f"job ended: job={job} attempt=1")


def test_init_points_to_the_way_from_agents(a):
    expect(a.root("witan init 2>&1; echo exit=$?"), "From agents to services.*\nexit=1$")
    a.root("test ! -e /etc/witan/keyring && test ! -e /var/lib/witan/scheduler/credentials")

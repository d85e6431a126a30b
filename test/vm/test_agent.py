"""An ordinary user runs `witan agent` in the background, as agent.md says."""
from machine import machines
from support import TOP, USER, expect

PAGE = (TOP / "conf/guide/agent.md").read_text()


def setup(release):
    root = release.rootfs("agent")
    root.copy_from(release.stock)
    root.install("libpam-systemd dbus-user-session")
    root.root(f"dpkg -i /home/{USER}/witan_*.deb")
    return machines(release, root, "agent", 1)


def test_manuals_command_gives_jobs_their_limits(a):
    command = expect(PAGE, r"^    (systemd-run .*\\\n.*)$")[1].replace("\\\n", "").replace("--expect 3", "--expect 1")
    a.root(f"loginctl enable-linger {USER}")
    a.until(f"systemctl is-active user@$(id -u {USER})")
    a.run(f"witan keygen cluster.key && export XDG_RUNTIME_DIR=/run/user/$UID && {command}")
    a.until(f"runuser -l {USER} -c 'witan status'", "^limits +memory,cpu,processes$")
    limits = a.run("witan run --cpu 0.5 --processes 20 -- sh -c "
                   "'cd /sys/fs/cgroup$(cut -d: -f3 /proc/self/cgroup) && cat cpu.max pids.max'")
    expect(limits, r"^50000 100000\n20$")

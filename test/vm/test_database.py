"""The manual's etcd deployment under the shipped units: schedulers a and b, with Debian's etcd service on b."""
import checks
from checks import RunningJob, job
from machine import machines
from support import expect

ETCD = "10.0.0.2:2379"
PASSWORD = "made-up-password"
SUDO = f"sudo WITAN_ETCD_PASSWORD={PASSWORD}"
STORE = f"--store etcd --etcd_hosts {ETCD} --etcd_user witan --discovery store"
DATA = "/var/lib/witan/scheduler"


def setup(release):
    root = release.rootfs("database")
    root.copy_from(release.stock)
    root.install("etcd-server etcd-client")
    root.forget_package_lists()
    root.root("systemctl disable etcd")
    return machines(release, root, "database", 2)


def start_etcd(machine):
    machine.drop_in("etcd", f"Environment=ETCD_LISTEN_CLIENT_URLS=http://{ETCD}",
                    f"Environment=ETCD_ADVERTISE_CLIENT_URLS=http://{ETCD}",
                    "Environment=ETCD_AUTO_COMPACTION_RETENTION=5m ETCD_BCRYPT_COST=4")
    machine.root(f"""set -e
        systemctl start etcd
        export ETCDCTL_API=3 ETCDCTL_ENDPOINTS={ETCD} ETCDCTL_COMMAND_TIMEOUT=60s
        etcdctl role add witan
        etcdctl role grant-permission witan --prefix readwrite /witan/production/
        etcdctl user add witan:{PASSWORD}
        etcdctl user grant-role witan witan
        etcdctl user add root:made-up-too
        etcdctl auth enable""")


def install(machine):
    machine.run(checks.INSTALL)
    machine.root(f"umask 077 && echo WITAN_ETCD_PASSWORD={PASSWORD} >/root/etcd.env")
    machine.drop_in("scheduler", "EnvironmentFile=/root/etcd.env")


def test_init_checks_the_database_first(a, b):
    start_etcd(b)
    install(a)
    init = f"witan init --cluster production {STORE}"
    expect(a.run(f"sudo WITAN_ETCD_PASSWORD=wrong {init}", code=77), "password")
    a.run(f"{SUDO} {init}")
    expect(job(a, "id -un && ! env | grep ETCD"), "^witan-0$")
    a.run(f"{SUDO} witan doctor")
    a.root(f"! grep -r {PASSWORD} /etc/witan {DATA}")


def test_one_surviving_scheduler_takes_over(a, b):
    install(b)
    b.run(f"echo {a.root('witan invite --role scheduler')} | {SUDO} witan join - --role scheduler {STORE}")
    b.until("witan director", "^STATE +coupled")
    a.root("witan submit --name kept --on zone=nowhere -- true")
    a.cut_power()
    b.until("witan status", "^director +b$")
    job(b, "true")
    assert [row["state"] for row in b.rows("jobs --name kept")] == ["queued"]


def test_saved_credentials_start_a_replacement(_, b):
    b.root(f"cp {DATA}/credentials /root/ && systemctl stop scheduler witan-keeper@scheduler && rm -r {DATA}/*")
    b.root(f"install -o witan -m 600 /root/credentials {DATA}/ && systemctl start scheduler")
    b.until("witan jobs --name kept", "queued")
    b.until("journalctl -u scheduler", "a new scheduler replaced it")  # ends the pause for the one that was stopped
    job(b, "true")


def test_migration_with_sudo_keeps_a_running_job(_, b):
    running = RunningJob(b, "--on-lost hold")
    b.root("systemctl stop scheduler")
    b.run(f"{SUDO} witan store migrate --from etcd --to embedded")
    b.root("systemctl stop etcd")
    b.root("sed -i 's/^store = .*/store = embedded/; s/^discovery = .*/discovery = none/' /etc/witan/witan.conf")
    checks.restart(b, "scheduler")
    running.finish()
    assert b.rows("status")[0]["backend"] == "embedded"
    assert [row["state"] for row in b.rows("jobs --name kept")] == ["queued"]

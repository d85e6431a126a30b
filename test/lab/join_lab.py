"""Shared by the labs join-ways and join-mistakes: machines that are set up by `witan join`, and their networks."""
import shutil
import signal
import threading
import traceback
from concurrent.futures import ThreadPoolExecutor

import cluster
import member_lab
from cluster import run, wait_for
from member_lab import ip

MULTICAST_GROUP = "239.77.0.1"


class Machine(cluster.Host):
    """A host without a configuration, and with its own /etc/hosts."""

    def __init__(self, lab, name):
        super().__init__()
        self.lab, self.name, self.folder = lab, name, lab.base / name
        self.folder.mkdir()
        self.config, self.data, self.hosts = (self.folder / part for part in ("witan.conf", "data", "hosts"))
        self.config.write_text(f"[node]\nname = {name}\ndata_dir = {self.data}\n"
                               f"[client]\nsocket = /run/{self.bridge_port}.sock\n"
                               f"[discovery]\nmulticast_group = {MULTICAST_GROUP}\n")
        self.hosts.write_text(f"127.0.0.1 localhost\n127.0.1.1 {name}\n")
        self.enter += ["unshare", "--mount", "sh", "-c", f'mount --bind {self.hosts} /etc/hosts && exec "$@"', "-"]
        self.process = None

    def witan(self, command, *arguments, **options):
        return run(*self.enter, self.lab.binary, command, f"--config={self.config}", *arguments, **options)

    rows = cluster.Node.rows
    status = cluster.Node.status
    log = cluster.Node.log
    stop = cluster.Node.stop

    def join(self, invite, *flags, **options):
        return self.witan("join", invite, "--role=member", *flags, **options)

    def start(self, *flags, role="member"):
        self.process = self.lab.spawn(self.name, *self.enter, self.lab.binary, role, f"--config={self.config}",
                                      "--log=stderr", *flags)
        return self

    def wait_until_member(self, address=None):
        wait_for(f"{self.name} to join", lambda: self.status()["members"] > 1)
        assert self.status()["address"] == f"{address or self.ip}:8081", self.status()

    def add_network(self, name, address, gateway=None):
        """An interface that leads nowhere. With a gateway, it takes the default route."""
        ip(self, f"link add {name} up type bridge", f"addr add {address} dev {name}")
        if gateway:
            ip(self, f"route replace default via {gateway}")

    def put_behind_nat(self):
        """Move the machine to 172.17.0.2, behind a router that takes over its address. Returns the router."""
        router = cluster.Host()
        namespace = self.enter[1].rpartition("/")[2]
        ip(self, "link del eth0")
        ip(router, f"link add docker0 type veth peer name eth0 netns {namespace}", "addr add 172.17.0.1/16 dev docker0",
           "link set docker0 up")
        ip(self, "addr add 172.17.0.2/16 dev eth0", "link set eth0 up", "route add default via 172.17.0.1")
        run(*router.enter, "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward")
        run(*router.enter, "nft", "add table ip nat; add chain ip nat out { type nat hook postrouting priority 100; }; "
            "add chain ip nat in { type nat hook prerouting priority -100; }; add rule ip nat out oif eth0 masquerade")
        return router


def firewall(host, *rules):
    run(*host.enter, "nft", "add table inet lab; add chain inet lab input { type filter hook input priority 0; }; "
        + "; ".join(f"add rule inet lab input {rule}" for rule in rules))


def begin(name):
    """Returns the lab, its running scheduler, and an invite without an address."""
    lab = member_lab.begin(name, "nft", "cc")
    run("mount", "--bind", lab.secret_file("resolv.conf", "nameserver 127.0.0.1\n"), "/etc/resolv.conf")
    scheduler = lab.node("s1", "scheduler", discovery="multicast", multicast_group=MULTICAST_GROUP).start()
    lab.director()
    flags = ["--role=member", "--uses=unlimited"] if member_lab.is_secure() else []
    return lab, scheduler, scheduler.witan("invite", *flags).stdout.strip().split("@")[0]


def copy_files(original, machine):
    original.process.send_signal(signal.SIGSTOP)  # its temporary files would vanish during the copy
    shutil.copytree(original.data, machine.data, ignore=shutil.ignore_patterns("*.sock"))
    original.process.send_signal(signal.SIGCONT)
    if (original.folder / "keyring").exists():
        shutil.copy(original.folder / "keyring", machine.folder)


def run_together(lab, checks):
    """Most checks only wait for a timeout. Each gets a new machine, and its docstring is its result."""
    printing = threading.Lock()

    def run_one(check):
        machine = Machine(lab, check.__name__.replace("_", "-"))
        check(machine)
        if machine.process:
            machine.stop()
        with printing:
            lab.ok(check.__doc__)
    with ThreadPoolExecutor(len(checks)) as pool:
        futures = {check.__name__: pool.submit(run_one, check) for check in checks}
    failed = [name for name, future in futures.items() if future.exception()]
    for name in failed:
        traceback.print_exception(futures[name].exception())
    assert not failed, f"{lab.name}: {failed}"

"""Shared by the labs that give member-only nodes the network, address, clock and upgrade tests of a worker.

Each runs in both security modes at once, in separate namespaces. SECURITY=shared or SECURITY=secure chooses one.
"""
import os
import shutil
import subprocess
import sys

import cluster
from cluster import run, wait_for


def begin(name, *programs):
    for program in programs:
        if not shutil.which(program):
            cluster.skip(f"{name}: needs {program}")
    if "SECURITY" not in os.environ:
        runs = [subprocess.Popen([sys.executable, "-B", *sys.argv], env={**os.environ, "SECURITY": mode})
                for mode in ("shared", "secure")]
        codes = {process.wait() for process in runs}
        sys.exit(1 if codes - {0, cluster.SKIPPED} else max(codes))
    lab = cluster.begin(f"{name}-{os.environ['SECURITY']}", is_secure())
    lab.defaults.update(probe_every_ms=500, probe_timeout_ms=250, gossip_every_ms=100, public_port=0)
    return lab


def is_secure():
    return os.environ["SECURITY"] == "secure"


def ip(host, *commands):
    run(*host.enter, "ip", "-batch", "-", input="".join(f"{command}\n" for command in commands))


def drop(host, hook, packets):
    run(*host.enter, "nft", f"add table inet lab; add chain inet lab {hook} {{ type filter hook {hook} priority 0; }}; "
        f"add rule inet lab {hook} {packets} drop")


def heal(*hosts):
    for host in hosts:
        run(*host.enter, "nft", "flush ruleset")


def use_ipv6(host):
    """Replace the host's IPv4 address."""
    host.ip = f"fd77::{host.ip.split('.')[-1]}"
    run(*host.enter, "sh", "-ec", "cd /proc/sys/net/ipv6/conf/eth0; echo 0 >accept_dad; echo 0 >disable_ipv6; "
        f"ip -4 addr flush dev eth0; ip addr add {host.ip}/64 dev eth0 nodad")


def wait_for_log(node, text):
    wait_for(f"{node.name} to log: {text}", lambda: text in node.log())


def wait_for_view(*nodes):
    """Each of these nodes lists just these as alive, at their current addresses, and suspects no other."""
    def view(node):
        return sorted((row["name"], row["address"].rpartition(":")[0].strip("[]"), row["state"])
                      for row in node.rows("members") if row["state"] in ("alive", "suspect"))
    expected = sorted((node.name, node.ip, "alive") for node in nodes)
    for node in nodes:
        wait_for(f"{node.name} to list {expected}", lambda: view(node) == expected)


def wait_until_working(scheduler, *others):
    """The nodes agree on the members, answer a query, and know the director."""
    wait_for_view(scheduler, *others)
    wait_for("all answers", lambda: len(scheduler.rows("query", "ping")) == 1 + len(others))
    for node in others:
        wait_for(f"{node.name} to know the director", lambda: node.status()["director"])
        assert node.status()["role"] == node.role


def failure_count(nodes):
    return sum(node.log().count("member failed") + node.log().count("isolated:") for node in nodes)

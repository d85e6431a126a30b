"""Checks that several suites make on a running node."""
import itertools
import shlex

from support import expect

OWN_CGROUP = "/sys/fs/cgroup$(cut -d: -f3 /proc/self/cgroup)"
INSTALL = "sudo apt install -y ./witan_*.deb"


def job(machine, script, options="", code=0):
    return machine.root(f"witan run {options} -- sh -c {shlex.quote(script)}", code)


def restart(machine, unit, client=None):
    machine.root(f"systemctl restart {unit}")
    (client or machine).until("witan workers", r"\b(connected|unhealthy)\b")


def kernel_enforces_limits(machine, client=None):
    client = client or machine
    machine.root("dmesg --clear")
    expect(job(client, "tail /dev/zero; sleep 600", "--memory 32M", code=137), "needed more than 32MiB")
    expect(machine.root("dmesg"), r"CONSTRAINT_MEMCG.*oom_memcg=/system.slice/witan-keeper@\w+.service/slot-")
    spin = f"g={OWN_CGROUP}; until grep -q '^nr_throttled [1-9]' $g/cpu.stat; do :; done; cat $g/cpu.max"
    expect(job(client, spin, "--cpu 0.2"), "^20000 100000$")
    forks = "for n in 2 3 4 5 6 7; do sleep 600 & echo $n; done 2>/dev/null"
    expect(job(client, forks, "--processes 5", code=2), r"^5$(?!\n6)")


def reload_works(machine, unit):
    machine.root(f"printf '[node]\\nzone = z%s\\n' $$ >>/etc/witan/witan.conf && systemctl reload {unit}")
    machine.until(f"journalctl -u {unit}", 'reloaded: changed="zone"')
    machine.root("sed -i '/^zone = /d' /etc/witan/witan.conf")


def no_process_left(machine):
    machine.until("! grep -qsx 'witan.*\\|sleep' /proc/[0-9]*/comm")


class RunningJob:
    """A job that has started, and runs on `machine` until it is finished. `client` submits it."""
    numbers = itertools.count()

    def __init__(self, machine, options="", client=None):
        self.machine = machine
        self.client = client or machine
        self.marker = f"/var/tmp/job-{next(self.numbers)}"
        script = f"echo $$ >{self.marker}; until [ -e {self.marker}.go ]; do sleep 1; done; echo finished $$"
        self.id = self.client.root(f"witan submit --on-lost fail {options} -- sh -c {shlex.quote(script)} 2>/dev/null")
        self.pid = machine.until(f"cat {self.marker}", r"\d")

    def finish(self):
        """The same process must end well, and its output arrive."""
        self.machine.root(f"touch {self.marker}.go")
        self.client.until(f"witan job show {self.id} -o jsonl", '"state":"done"')
        expect(self.client.root(f"witan logs {self.id}"), f"^finished {self.pid}$")

    def failed(self, reason):
        self.client.until(f"witan job show {self.id} -o jsonl", f'"state":"failed".*{reason}')

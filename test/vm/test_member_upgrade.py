"""From the previous release's package to this one, on scheduler a and member-only node b, in each security mode."""
import contextlib

from checks import INSTALL
from machine import machines


def setup(release):
    return contextlib.nullcontext([release])


@contextlib.contextmanager
def previous_cluster(release, label, init_options=""):
    with machines(release, release.upgradable, label, 2) as (a, b):
        for machine in (a, b):
            machine.run(f"cd previous && {INSTALL}")
        a.run(f"sudo witan init --discovery=none {init_options}")
        invite = a.until("witan invite --role member 2>/dev/null")
        b.run(f"sudo witan join {invite} --role member --discovery=static --seeds={a.address}")
        b.until("witan status --ready")
        b.root("witan label set kept=yes")
        yield a, b


def check_member(a, b, identity):
    b.until("witan status -o jsonl", '"director":"a"')
    assert b.rows("status")[0]["id"] == identity
    a.until("witan members --role member --on kept=yes -o jsonl", '"state":"alive"')
    a.until("witan query ping --on role=member -o jsonl", '"b"')
    states = b.root("systemctl show --value -p ActiveState member worker scheduler witan-keeper@member").split()
    assert states == ["active", "inactive", "inactive", "inactive"], states


def check_upgrade(a, b, order):
    identity = b.rows("status")[0]["id"]
    for machine in order:
        previous = machine.run("dpkg-deb -f previous/witan_*.deb Version")
        assert machine.rows("status")[0]["version"].startswith(previous)
        machine.run(INSTALL)
        version = machine.run("dpkg-deb -f witan_*.deb Version")
        machine.until("witan status -o jsonl", f'"version":"{version}')
        check_member(a, b, identity)
    assert "member failed" not in a.root("journalctl -u scheduler")
    b.shut_down("reboot")
    b.boot()
    check_member(a, b, identity)


def test_member_with_a_shared_key_is_upgraded_first(release):
    with previous_cluster(release, "member-shared") as (a, b):
        check_upgrade(a, b, order=(b, a))


def test_member_in_secure_mode_is_upgraded_last(release):
    with previous_cluster(release, "member-secure", "--secure") as (a, b):
        check_upgrade(a, b, order=(a, b))

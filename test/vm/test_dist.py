"""The archive and the RPMs of `make dist`, on a machine without witan's build dependencies."""
import os
import runpy
import shutil

import checks
from checks import RunningJob, job
from machine import machines
from rootfs import host
from support import TOP, USER, expect

UNPACKED = "~/witan-*-linux-x86_64"
IMAGE = "--image oci-archive:/srv/image.tar"
INVOCATION = "systemctl show -p InvocationID scheduler"


def setup(release):
    directory = os.environ.get("DIST")  # has a finished build
    if not directory:
        host("make", "-C", TOP, "dist-binaries")
    root = release.rootfs("dist")
    root.copy_from(release.system)
    root.install("rpm skopeo umoci libpmix2")
    for pattern in "witan-*-linux-x86_64.tar.gz", "witan-*.rpm":
        for file in (TOP / (directory or "build")).glob(pattern):
            shutil.copy(file, root.path / f"home/{USER}")
    runpy.run_path(TOP / "test/lab/oci_images.py")["write_archive"](root.path / "srv/image.tar", {})
    return machines(release, root, "dist", 1)


def check_helpers(a):
    """Helpers start from descriptors, as other users and in other namespaces, and must still find their libraries."""
    for options in "", IMAGE:
        a.run(f"date >in && rm -f out && witan run {options} --upload in --download out -- cp in out && cmp in out")
        running = a.run(f"witan submit {options} -- sh -c 'echo ready; sleep 600' 2>/dev/null")
        a.until(f"witan logs {running}", "^ready$")
        assert "LD_" not in a.run(f"witan job exec {running} -- env")
        a.run(f"witan job cancel {running}")


def check_upgrade(a, command):
    a.root("echo '# mine' >>/etc/witan/witan.conf")
    settings, invocation = a.root("cksum /etc/witan/witan.conf"), a.root(INVOCATION)
    running = RunningJob(a)
    a.run(command)
    assert a.root(INVOCATION) != invocation, "the agent was not restarted"
    assert a.root("cksum /etc/witan/witan.conf") == settings
    a.until(f"witan job exec {running.id} -- echo inside", "^inside$")
    running.finish()


def check_removal(a, command):
    RunningJob(a)
    expect(a.run(command), "warning: this node is the cluster's director")
    checks.no_process_left(a)
    assert a.root("find /usr /etc/systemd -name '*witan*' -o -name scheduler.service") == ""


def test_dev_and_the_remote_cli_run_from_a_home_directory(a):
    a.root("! command -v gcc && ! ldconfig -p | grep -E 'libuv|libsodium|libmsgpack|libinih|libmicrohttpd'")
    a.run("tar -xf witan-*.tar.gz")
    witan = f"{UNPACKED}/bin/witan"
    pid = a.run(f"setsid {witan} dev --schedulers 1 --workers 1 >dev.log 2>&1 & echo $!")
    banner = a.until(f"cat /home/{USER}/dev.log", "(?s)(?=.*https://).*WITAN_SOCKET")
    local = expect(banner, "WITAN_SOCKET=.*")[0]
    address = expect(banner, r"https://[\w.:]+")[0]
    fingerprint = expect(a.run(f"{local} {witan} certificate"), r"sha256:\w+")[0]
    a.run(f"{local} {witan} token create test --role operator | "
          f"{witan} login --token-stdin --address {address} --ca-fingerprint {fingerprint}")
    a.run(f"{local} {witan} user link test {USER}")  # without root, Debian 12's kernel cannot isolate a token's job
    expect(a.run(f"{witan} run -- id -un"), f"^{USER}$")
    a.run(f"{witan} logout && kill {pid}")
    checks.no_process_left(a)


def test_installed_node_runs_isolated_jobs(a):
    a.run(f"sudo {UNPACKED}/install && rm -r {UNPACKED} && sudo usermod -aG witan {USER}")
    a.run("sudo witan init --discovery=none --slots=4")
    a.until("witan workers", r"\bconnected")
    checks.kernel_enforces_limits(a)
    checks.reload_works(a, "scheduler")
    check_helpers(a)


def test_installer_upgrades_under_a_running_job(a):
    check_upgrade(a, f"tar -xf witan-*.tar.gz && sudo {UNPACKED}/install")


def test_launcher_loads_only_files_of_root(a):
    a.root("witan config set --job_account=submitter && systemctl restart scheduler")
    a.until("witan workers -o jsonl", '"runs_as":"submitter"')
    expect(a.run("witan run -- id -un"), f"^{USER}$")
    mapped = "grep -o '/.*' /proc/$(systemctl show --value -p MainPID witan-launcher)/maps"
    expect(a.root(mapped), "^/usr/local/lib/witan/libwitan-sodium")
    assert a.root(f"find $({mapped}) ! -uid 0 -o -perm /022") == ""
    check_helpers(a)


def test_srun_loads_the_hosts_libpmix(a):
    expect(a.run("/usr/local/lib/witan/slurm/srun --mpi=pmix env"), "^PMIX_RANK=0$")


def test_uninstall_stops_everything(a):
    a.root("sed -i '/^job_account/d' /etc/witan/witan.conf")
    checks.restart(a, "scheduler")
    check_removal(a, "sudo /usr/local/share/witan/install --uninstall")


def test_rpms_take_over_the_data(a):
    a.run("sudo rpm -i --nodeps witan-*.rpm && sudo systemctl enable --now scheduler")
    a.until("witan workers", r"\bconnected")
    expect(job(a, "echo from rpm"), "^from rpm$")
    check_upgrade(a, "sudo rpm -U --nodeps --replacepkgs witan-*.rpm")
    check_removal(a, "sudo rpm -e witan witan-slurm")

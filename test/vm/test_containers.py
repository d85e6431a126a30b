"""Jobs in container images under the shipped units, with one account, a uid for each owner, or real accounts."""
import re
import runpy
import shlex
from typing import Any

import checks
from machine import Machine, machines
from support import TOP, expect

ARCHIVE = "oci-archive:/srv/image.tar"
REGISTRY = "127.0.0.1:5000"
IMAGE = f"{REGISTRY}/app:1"
CACHE = "/var/lib/witan/scheduler/images"


def setup(release: Any) -> Any:
    root = release.rootfs("containers")
    root.copy_from(release.stock)
    root.install("skopeo umoci docker-registry apparmor")
    root.forget_package_lists()
    root.root("systemctl disable docker-registry")
    write_archive = runpy.run_path(TOP / "test/lab/oci_images.py")["write_archive"]
    write_archive(root.path / "srv/image.tar", {"locked/": (b"", 0), "locked/file": b""}, Cmd=["echo", "default"])
    return machines(release, root, "containers", 1)


def job(machine: Machine, script: str, options: str = "", code: int = 0, user: str = "root") -> str:
    return machine.run(f"witan run --image {IMAGE} {options} -- sh -ec {shlex.quote(script)}", code, user)


def start_registry(a: Machine) -> None:
    config = f"{{version: 0.1, storage: {{filesystem: {{rootdirectory: /srv/blobs}}}}, http: {{addr: '{REGISTRY}'}}}}"
    a.root(f"""set -e
        echo "{config}" >/srv/registry.yml
        printf '[[registry]]\\nlocation = "{REGISTRY}"\\ninsecure = true\\n' >/etc/containers/registries.conf
        systemd-run --unit=registry -E OTEL_TRACES_EXPORTER=none docker-registry serve /srv/registry.yml
        skopeo copy {ARCHIVE} docker-archive:/srv/docker.tar""")
    a.until(f"skopeo copy {ARCHIVE} docker://{IMAGE}")


def check_grace_period(a: Machine, user: str) -> None:
    script = "trap 'sleep 1; cat /tmp/f; exit' TERM; echo saved >/tmp/f; echo ready; while :; do sleep 1; done"
    running = a.run(f"witan submit --image {ARCHIVE} -- sh -c {shlex.quote(script)} 2>/dev/null", user=user)
    a.until(f"witan logs {running}", "^ready$")
    a.run(f"witan job cancel {running}", user=user)
    a.until(f"witan job show {running} -o jsonl", '"state":"cancelled"')
    expect(a.run(f"witan logs {running}", user=user), "^saved$")


def check_overlay(a: Machine, user: str) -> None:
    a.run("cd && mkdir -p project/old && seq 100000 >project/old/file", user=user)
    script = "wc -l project/old/file; rm -r project/old; mkdir project/old; ls project/old; stat -f -c %t ."
    for image in "", f"--image {IMAGE}":
        expect(a.run(f"cd && witan run {image} --upload project --overlay -- sh -ec '{script}'", user=user),
               "^100000 project/old/file\n794c7630$")


def check_container(a: Machine, user: str, account: str) -> None:
    for image in (IMAGE, ARCHIVE, "docker-archive:/srv/docker.tar"):
        expect(a.run(f"witan run --image {image}", user=user), "^default$")
    a.run("cd && rm -f out && echo upload >in", user=user)
    script = ("id -u; touch /etc/new /locked/new; chown 5 /etc/new; cat in $WITAN_SECRET_S - >out; "
              "grep ' a b' /etc/hosts; touch /host/made; ! ls /node/ 2>/dev/null")
    options = "--upload in --download out --secret S=in --stdin --mount /var/tmp:/host --mount /root:/node <in"
    expect(a.run(f"cd && witan run --image {IMAGE} {options} -- sh -ec {shlex.quote(script)} && cat out", user=user),
           r"(?s)^0\n127.0.0.1 localhost a b$.*^upload\nupload\nupload$")
    expect(a.root("stat -c %u /var/tmp/made && rm /var/tmp/made"), f"^{account}$")
    expect(job(a, "tail /dev/zero", "--memory 32M", 137, user), "needed more than 32MiB")
    check_grace_period(a, user)
    check_overlay(a, user)
    a.root(f"! ls -d {CACHE}/{account}/*/tmp.*")


def test_images_run_as_the_nodes_user(a: Machine) -> None:
    start_registry(a)
    a.run(checks.INSTALL + " && sudo witan init --shared-key --in_process_worker=yes --slots=4 --discovery=none")
    a.until("witan doctor | cat", "^images +ok")
    check_container(a, "root", a.root("id -u witan"))


def test_container_outlives_the_agent(a: Machine) -> None:
    running = checks.RunningJob(a, f"--image {IMAGE} --mount /var/tmp:/var/tmp")
    checks.restart(a, "scheduler")
    expect(a.root(f"witan job exec {running.id} -- ls /locked"), "^file$")
    running.finish()


def test_each_owner_has_a_cache_of_its_own(a: Machine) -> None:
    a.root("witan secure --yes && useradd -mG witan ci")
    a.until("witan doctor | cat", "^isolation +ok: every owner's")
    uid = a.run("witan run -- id -u 2>/dev/null", user="ci")
    check_container(a, "ci", uid)
    expect(checks.job(a, f"ls {CACHE}/{uid}", code=2), "Permission denied")


def test_apparmor_attaches_its_profile_to_isolated_jobs(a: Machine) -> None:
    """Debian's kernel lacks Ubuntu's rule, and Debian 12's parser its syntax. The names and paths are the example's."""
    profile = (TOP / "conf/examples/apparmor/witan-image").read_text()
    profile = re.sub(r"(?m)^abi .*", "", profile).replace("(unconfined)", "(complain, attach_disconnected)")
    profile = profile.replace("userns,", "file, capability, mount, umount, pivot_root, network, signal, ptrace, unix,")
    a.root(f"echo {shlex.quote(profile)} >/srv/profile && apparmor_parser --replace /srv/profile")
    for options, name in ("", "witan-image"), ("--stdin </etc/passwd", "witan-files"):
        expect(job(a, "cat /proc/self/attr/current", options, user="ci"), f"^{name} ")
    a.root("apparmor_parser --remove /srv/profile")


def test_images_run_as_their_submitter(a: Machine) -> None:
    a.root("witan config set --job_account=submitter")
    a.until("witan workers -o jsonl", '"runs_as":"submitter"')
    expect(job(a, "id -u; touch /home/made", "--mount /home/ci:/home", user="ci"), "^0$")
    expect(a.root("stat -c %U /home/ci/made"), "^ci$")
    a.run(f"ls /var/lib/witan-launcher/work/{a.root('id -u ci')}/images/*/*/rootfs/bin/sh", user="ci")
    a.run("test ! -e $(echo /var/lib/witan-launcher/work/$(id -u)/images/*/*/rootfs/bin)/../locked", user="ci")
    check_overlay(a, "ci")


def test_image_drops_root_with_the_range_from_useradd(a: Machine) -> None:
    first = int(a.root("grep ^ci: /etc/subuid | cut -d: -f2"))
    script = "su app -c 'echo served >index.html; httpd -p 127.0.0.1:8765; echo ready'; sleep 600"
    running = a.run(f"witan submit --image {IMAGE} -- sh -c {shlex.quote(script)} 2>/dev/null", user="ci")
    a.until(f"witan logs {running}", "^ready$")
    has_server = f"ls -dn /proc/[0-9]* | grep -w {first + 999}"
    a.until(has_server)
    a.root(f"systemd-run --unit=forward --uid=ci witan job forward {running} 8766:8765")
    a.until(f"witan job exec {running} -- wget -qO- http://127.0.0.1:8766/", "^served$")
    a.run(f"witan job cancel {running}", user="ci")
    a.until(f"! {has_server}")


def test_worker_without_user_namespaces_gets_no_such_job(a: Machine) -> None:
    a.root("echo 0 >/proc/sys/kernel/unprivileged_userns_clone")
    checks.restart(a, "scheduler")
    a.until("witan doctor | cat", "^images .*cannot create user namespaces")
    waiting = a.run(f"witan submit --image {IMAGE} 2>/dev/null", user="ci")
    a.until(f"witan why {waiting}", "cannot create user namespaces")
    expect(a.run("cd && witan run --upload project --overlay -- ls project/old", user="ci"),
           "(?s)gets a copy.*file|file.*gets a copy")

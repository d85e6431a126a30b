"""Debian's PostgreSQL, nginx, Redis, sshd and apt drop root in an image, under the shipped units."""
import contextlib
import hashlib
import shlex
import shutil
import sys

import checks
from machine import machines
from support import TOP, expect

sys.path.append(str(TOP / "test/lab"))
import service_image  # noqa: E402

PULL_TIMEOUT_S = 1500  # under emulation
IMAGE = "--image=oci-archive:/srv/image.tar@sha256:$(cat /srv/digest) --mount=/srv/lab:/lab:ro"


def setup(release):
    root = release.rootfs("services")
    root.copy_from(release.stock)
    root.install("skopeo umoci curl openssh-client")
    root.forget_package_lists()
    archive = service_image.build_image()
    shutil.copy(archive, root.path / "srv/image.tar")
    (root.path / "srv/digest").write_text(hashlib.sha256(archive.read_bytes()).hexdigest())
    service_image.write_entry_points(root.path / "srv/lab")
    root.root("ssh-keygen -t ed25519 -N '' -f /srv/lab/key")
    return machines(release, root, "services", 1)


def submit(a, arguments):
    return a.run(f"witan submit {IMAGE} {arguments} 2>/dev/null", user="ci")


@contextlib.contextmanager
def server(a, name, options=""):
    """Yields the start of a command that runs in its container."""
    job = submit(a, f"--entrypoint=/lab/{name} {options}")
    try:
        yield f"runuser -u ci -- witan job exec {job} --"
    finally:
        a.root(f"witan logs {job}; witan job cancel {job}")
    a.until(f"witan job show {job} -o jsonl", '"state":"cancelled"')


def test_image_keeps_its_owners(a):
    a.run(checks.INSTALL + " && sudo witan init --in_process_worker=yes --slots=4 --discovery=none "
          "--job_account=submitter --image_cache_max=1G && sudo useradd -mG witan ci")
    a.until("witan workers -o jsonl", '"runs_as":"submitter"')
    job = submit(a, "-- stat -c %U /var/lib/redis")
    a.until(f"sleep 10; witan job show {job} -o jsonl", '"code":[0-9]', PULL_TIMEOUT_S)
    expect(a.root(f"witan logs {job}"), "^redis$")


def test_postgres(a):
    with server(a, "postgres", "--secret=PASSWORD=/srv/lab/password") as enter:
        a.until(f"sleep 5; {enter} psql -At postgresql://postgres:example@127.0.0.1 -c 'select 6 * 7'", "^42$")


def test_redis_saves_its_data_when_cancelled(a):
    a.run("mkdir /home/ci/data", user="ci")
    for command, answer in ("set colour green", "OK"), ("get colour", "green"):
        with server(a, "redis", "--mount=/home/ci/data:/data") as enter:
            a.until(f"{enter} redis-cli {command}", f"^{answer}$")


def test_apt_installs_a_package_from_nginx(a):
    with server(a, "nginx") as enter:
        a.until("curl -fsS http://127.0.0.1:8000/", "^welcome$")
        a.root(f"{enter} sh -ec {shlex.quote(service_image.PUBLISH_PACKAGE)}")
        output = a.run(f"witan run {IMAGE} -- sh -ec {shlex.quote(service_image.INSTALL_PACKAGE)}", user="ci")
    expect(output, "^redis:adm$")
    assert "unsandboxed" not in output, output


def test_sshd(a):
    with server(a, "sshd"):
        a.until("ssh -i /srv/lab/key -oBatchMode=yes -oStrictHostKeyChecking=no -p 2222 guest@127.0.0.1 id -Gn",
                "^guest staff$")

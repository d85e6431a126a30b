"""The container image's root file system, made by following the Dockerfile in a chroot."""
import contextlib
import shlex

import yaml

from dockerfile import EXAMPLE, build_stage, stages
from support import expect


@contextlib.contextmanager
def setup(release):
    """The build stage runs in a full run on the Dockerfile's own release; otherwise the package is reused."""
    first, second = stages()
    builds = not release.short and first.startswith(f"debian:{release.number} ")
    build = build_stage(release, "image-build", first, None) if builds else None
    image = build_stage(release, "image", second, build)
    image.offline = True
    yield image,
    image.remove()
    if build:
        build.remove()


def test_image_has_what_the_programs_load(image):
    assert "not found" not in image.root("ldd /usr/bin/witan /usr/bin/witan-fetch /usr/bin/witan-http")
    image.root("test -s /etc/ssl/certs/ca-certificates.crt && test -s /usr/share/zoneinfo/Europe/Berlin")


def test_worker_pod_is_ready_only_after_it_has_joined(image):
    workers, = (d for d in yaml.safe_load_all((EXAMPLE / "witan.yaml").read_text()) if d["kind"] == "DaemonSet")
    pod = workers["spec"]["template"]["spec"]
    probe = shlex.join(pod["containers"][0]["readinessProbe"]["exec"]["command"])
    # Discovery by a program goes through witan-fetch, as discovery in Kubernetes does.
    output = image.run(f"""set -e
        await() {{ timeout 60 sh -c "until $1; do sleep 0.1; done" >/dev/null 2>&1; }}
        export WITAN_CONFIG=/tmp/pod/witan.conf WITAN_PRIVATE_IP_SELECTOR=127.0.0.1/32 WITAN_DISCOVERY=none
        WITAN_DATA_DIR=/tmp/pod/scheduler witan init --shared-key --no-start >/dev/null
        export WITAN_DATA_DIR=/tmp/pod/worker
        witan worker --name=pod --private_port=8082 --discovery=exec --discovery_exec='/bin/echo 127.0.0.1:8081' &
        await 'witan status -o jsonl | grep passed'
        {probe} || echo "alone: $?"
        witan scheduler --data_dir=/tmp/pod/scheduler --in_process_worker=no &
        await '{probe}'
        timeout 60 witan run -- sh -c 'echo ran on $WITAN_NODE_NAME'
        """, user=pod["securityContext"]["runAsUser"])
    expect(output, "^alone: 75$")
    expect(output, "^ran on pod$")

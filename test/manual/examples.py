#!/usr/bin/env python3
"""examples.py BUILD_DIR: run the manual's examples, each page against a new `witan dev` cluster.

An example is an indented line that starts with "$ ", and must exit with 0. A page's examples share one shell. An
indented block that starts with "; NAME.job" is written to that file first. tutorial.py checks the tutorial.
"""
import os
import re
import subprocess
import sys
import tempfile
import textwrap
import time
from pathlib import Path

GUIDE = Path(__file__).resolve().parents[2] / "conf/guide"
TIMEOUT_S = 120
WAIT_FOR_CLUSTER = """
until [ "$(witan workers | grep -c ' w[123] .* connected')" = 3 ] &&
    [[ $(witan director) == *'tolerates the loss'* ]]; do sleep 0.1; done
"""


def wait_for_exports(cluster, log):
    deadline = time.monotonic() + TIMEOUT_S
    while not (exports := re.findall(r"^  (export WITAN_.*)\n", log.read_text(), re.M)):
        assert cluster.poll() is None and time.monotonic() < deadline, log.read_text()
        time.sleep(0.05)
    return exports


def run_page(text, commands, directory, env):
    for name, body in re.findall(r"^    ; (\S+\.job)\n((?:    .*\n|\n)+)", text, re.M):
        (directory / name).write_text(textwrap.dedent(body))
    log = directory / "log"
    with log.open("w") as output, subprocess.Popen(["witan", "dev", f"--data_dir={directory}/dev"], env=env,
                                                   stdout=output, stderr=output) as cluster:
        try:
            script = [*wait_for_exports(cluster, log), WAIT_FOR_CLUSTER, "set -euxo pipefail", *commands]
            subprocess.run(["bash", "-c", "\n".join(script)], cwd=directory, env=env, stdin=subprocess.DEVNULL,
                           timeout=TIMEOUT_S, check=True)
        finally:
            cluster.terminate()


def main(build_dir):
    env = {"PATH": f"{Path(build_dir).resolve()}:{Path(build_dir).resolve()}/slurm:{os.environ['PATH']}"}
    count = 0
    for page in sorted(set(GUIDE.glob("*.md")) - {GUIDE / "tutorial.md"}):
        text = page.read_text()
        if commands := re.findall(r"^    \$ (.*)$", text, re.M):
            # Not under build/: the path of a Unix socket is limited to 107 bytes.
            with tempfile.TemporaryDirectory() as directory, tempfile.TemporaryDirectory() as cache:
                os.chmod(directory, 0o755)
                run_page(text, commands, Path(directory), {**env, "XDG_CACHE_HOME": cache})
            count += len(commands)
    assert count > 0
    print(f"ran {count} examples")


if __name__ == "__main__":
    main(*sys.argv[1:])

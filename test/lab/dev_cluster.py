"""A `witan dev` cluster inside a lab's namespaces, for labs that type commands as a new user would."""
import os
import re
import subprocess
from pathlib import Path

from cluster import Lab, run, wait_for


class DevCluster:
    """Changes to an empty directory, puts `witan` on the PATH, and exports the variables that `witan dev` prints."""

    def __init__(self, lab: Lab, *settings: str) -> None:
        base = Path("/run/dev")
        for name in ("etc", "overlay", "home", "work"):
            (base / name).mkdir(parents=True)
        # A command that misses the cluster must not find or change an installed node.
        run("mount", "-t", "overlay", "-o", f"lowerdir=/etc,upperdir={base}/etc,workdir={base}/overlay", "none", "/etc")
        run("rm", "-rf", "/etc/witan")
        run("mount", "-t", "tmpfs", "none", "/var/lib")
        os.environ.update(PATH=f"{lab.binary.parent}:{os.environ['PATH']}", HOME=f"{base}/home",
                          XDG_CONFIG_HOME=f"{base}/home")
        os.chdir(base / "work")
        log = base / "log"
        with log.open("w") as output:
            self.process = subprocess.Popen(
                ["witan", "dev", "--schedulers=1", "--workers=2", "--job_cgroup=none", f"--data_dir={base}/cluster",
                 *settings], stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        wait_for("witan dev", lambda: "Press Ctrl-C" in log.read_text())
        os.environ.update(re.findall(r"^  export (\w+)=(.*)", log.read_text(), re.M))
        wait_for("both workers", lambda: len(re.findall(r" w[12] .* connected", run("witan", "workers").stdout)) == 2)

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait(60)

"""Whole machines for a lab: containers that run systemd, with witan installed as `make install` does.

Each root file system is an overlay of this machine's, kept in memory. The first machine is the seed of all.
Call install() after cluster.begin().
"""
import atexit
import os
import shutil
import uuid
from pathlib import Path

from cluster import ROOT, Host, run, wait_for

STAGE = Path("/run/stage")
CGROUP_TREES = [tree for name in ("unified", "systemd", ".")
                if (tree := Path("/sys/fs/cgroup") / name).joinpath("cgroup.procs").exists()]
# These would change the kernel's settings, or only take time.
MASKED = ("tmpfiles-setup", "tmpfiles-setup-dev", "sysusers", "update-utmp", "remount-fs", "hwdb-update", "update-done",
          "binfmt", "sysctl", "modules-load", "random-seed", "pcrphase", "machine-id-commit", "boot-update")


def install(lab):
    run("make", "-s", "-C", ROOT, "-o", "all", f"B={os.path.relpath(lab.binary.parent, ROOT)}", "install",
        f"DESTDIR={STAGE}", f"UNITDIR={Path('/lib/systemd/system').resolve()}")
    shutil.copytree(ROOT / "conf/examples", STAGE / "usr/share/doc/witan/examples")
    run("install", "-D", ROOT / "conf/sysusers/make-user", STAGE / "opt/make-user")
    (STAGE / "etc/witan/witan.conf").write_text("[discovery]\ndiscovery = static\nseeds = 10.77.0.1\n")
    STAGE.chmod(0o755)


class Machine(Host):
    def __init__(self, lab, name, nspawn_flags=()):
        super().__init__()
        self.name, self.nspawn_flags = name, nspawn_flags
        self.log = lab.base / f"{name}.journal"
        self.root = Path(f"/run/machines/{name}/root")
        self.make_root()
        machine_id = uuid.uuid4().hex
        (self.root / "etc/machine-id").write_text(machine_id + "\n")
        self.cgroups = [tree / f"witan-lab-{machine_id}" for tree in CGROUP_TREES]
        self.boot(lab)
        atexit.register(self.close)

    def boot(self, lab):
        self.process = lab.spawn(self.name, *self.enter, "systemd-nspawn", "-q", "--register=no", "--keep-unit",
                                 "-M", self.name, "-D", self.root, "--console=pipe", *self.nspawn_flags, "--boot", "--",
                                 "--unit=basic.target", preexec_fn=self.enter_cgroups)

    def make_root(self):
        upper, work = self.root.with_name("upper"), self.root.with_name("work")
        run("mkdir", "-p", self.root, upper, work)
        run("mount", "-t", "overlay", "overlay", "-o", f"lowerdir={STAGE}:/,upperdir={upper},workdir={work}", self.root)
        units = self.root / "etc/systemd/system"
        run("rm", "-rf", units, self.root / "etc/fstab")
        # This machine may be a node itself. A wildcard would follow links out of the overlay.
        run("find", self.root / "var/lib/witan", "-mindepth", "2", "-delete")
        (self.root / "etc/witan/keyring").unlink(missing_ok=True)
        units.mkdir()
        for unit in ("ldconfig", *(f"systemd-{name}" for name in MASKED)):
            (units / f"{unit}.service").symlink_to("/dev/null")
        (self.root / "etc/hostname").write_text(self.name + "\n")

    def enter_cgroups(self):
        for cgroup in self.cgroups:
            if cgroup.exists():  # from an earlier boot
                run("find", cgroup, "-depth", "-type", "d", "-delete")
            cgroup.mkdir()
            (cgroup / "cgroup.procs").write_text("0")

    def init_pid(self):
        return run("pgrep", "-x", "-P", self.process.pid, "systemd").stdout.strip()

    def wait_for_boot(self):
        wait_for(f"{self.name} to boot", lambda: self.shell("systemctl is-active basic.target"))
        self.shell("/opt/make-user")

    def shell(self, script, **options):
        """Run shell commands as root. `sudo` need not be installed."""
        return run("nsenter", "-t", self.init_pid(), "-m", "-u", "-i", "-n", "-p", "env", "-i", "HOME=/root",
                   "PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "sh", "-ec", f'sudo() {{ "$@"; }}\n{script}',
                   **options)

    def power_off(self):
        """Kill all its processes without warning."""
        run("kill", "-KILL", self.init_pid())
        self.process.wait(60)

    def close(self):
        if self.process.poll() is None:
            self.log.write_text(self.shell("journalctl --no-pager", code=None).stdout)
            self.power_off()
        run("find", *self.cgroups, "-depth", "-type", "d", "-delete")


def install_haproxy(machine, program):
    """Debian's program, unit and configuration. dpkg would take longer than the rest of the lab."""
    if program.startswith(str(ROOT)):
        for folder in ("etc", "usr/sbin", "lib", "usr/lib"):
            if (source := ROOT / "build/packages/haproxy" / folder).exists():
                shutil.copytree(source, machine.root / folder, dirs_exist_ok=True)
    machine.shell("id haproxy || useradd --system haproxy; mkdir -p /run/haproxy /var/lib/haproxy/dev\n"
                  "systemctl daemon-reload; systemctl start haproxy")

"""The root file systems of one Debian release. Each is made on first use and cached in build/vm.

    base        apt only, like a container image
      system    plus kernel, systemd and a user with sudo
        compiler  plus GCC 16, installed as the manual says
          builder plus git, make and a clone in which the quick start has built the package
            source  plus this version and the previous one, built for `make install`; without GCC 16
        stock   plus the package file and its declared dependencies, since the VMs have no outside network
          upgradable  plus the package file of the previous release, in ~/previous
"""
import functools
import hashlib
import os
import shlex
import shutil
from pathlib import Path

from rootfs import Rootfs, host
from support import TOP, USER, expect, quick_start

CODENAMES = {12: "bookworm", 13: "trixie"}
PREVIOUS = (TOP / "test/lab/previous").read_text().split()[-1]
# Unit tests that talk to the kernel. The source suite runs them in the VM.
KERNEL_TESTS = [f"build/release/test/unit/sched/keeper/os/test_{name}" for name in
                ("keeper_process", "keeper_tree", "exec", "output_pump", "dir_pool", "self_test_run")]
GIT = ["git", "-C", TOP]
# The previous release is built as its users built it, with the distribution's compiler.
STOCK_CC = "CC=/usr/bin/gcc"


def tracked_files():
    """The working tree, with changes that are not committed yet."""
    names = host(*GIT, "ls-files", "-z", "--cached", "--others", "--exclude-standard").decode().split("\0")
    return sorted(name for name in names if (TOP / name).is_file())


def copy_tree(target):
    for name in tracked_files():
        (target / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(TOP / name, target / name)


def gcc_recipe():
    """The manual's two commands: one installs GCC 16, and the other puts it on the PATH."""
    manual = (TOP / "conf/guide/installation.md").read_text()
    return expect(manual, r"^    (conf/install-gcc .*)\n    (export PATH=.*)$").groups()


def add_micromamba(root):
    """This machine's program. It must trust this machine's own authorities too, in case a proxy is on its way."""
    shutil.copy(shutil.which("micromamba"), root.path / "usr/bin")
    authorities = "usr/local/share/ca-certificates"
    if Path("/", authorities).is_dir():
        shutil.copytree(Path("/", authorities), root.path / authorities, dirs_exist_ok=True)


def digest(names):
    return hashlib.sha256(b"".join(name.encode() + (TOP / name).read_bytes() for name in names)).hexdigest()


def cached(uses_source):
    def decorate(make):
        def get(release):
            root = release.rootfs(make.__name__)
            stamp = root.path.with_suffix(".stamp")
            key = release.recipe_digest + (release.source_digest if uses_source else "")
            if not stamp.exists() or stamp.read_text() != key:
                stamp.unlink(missing_ok=True)
                root.remove()
                make(release, root)
                stamp.write_text(key)
            return root
        return functools.cached_property(get)
    return decorate


class Release:
    def __init__(self, number, short, run_name="all"):
        self.number = number
        self.short = short
        self.directory = TOP / "build/vm" / str(number)
        self.logs = self.directory / "logs" / run_name
        shutil.rmtree(self.logs, ignore_errors=True)
        self.logs.mkdir(parents=True)
        self.recipe_digest = digest(["test/vm/release.py", "test/vm/guest-shell", "test/vm/guest-shell.service",
                                     "conf/install-gcc"]) + " ".join(gcc_recipe())
        self.source_digest = digest(name for name in tracked_files() if not name.startswith("test/vm/"))

    def rootfs(self, name):
        return Rootfs(self.directory / name, self.logs / f"{name}.log")

    @cached(uses_source=False)
    def base(self, root):
        mirror = [os.environ["MIRROR"]] if "MIRROR" in os.environ else []
        with root.log.open("a") as log:
            host("mmdebstrap", "--variant=apt", "--dpkgopt=force-unsafe-io", '--aptopt=Acquire::Languages "none"',
                 '--aptopt=Acquire::Retries "3"', CODENAMES[self.number], root.path, *mirror, stderr=log)

    @cached(uses_source=False)
    def system(self, root):
        root.copy_from(self.base)
        root.install("linux-image-cloud-amd64 systemd-sysv dbus udev iproute2 passwd sudo zstd")
        shutil.copy(TOP / "test/vm/guest-shell", root.path / "usr/local/sbin")
        shutil.copy(TOP / "test/vm/guest-shell.service", root.path / "etc/systemd/system")
        root.root(f"""set -e
            useradd --create-home --shell /bin/bash {USER}
            printf 'Defaults !fqdn\\n{USER} ALL=(ALL) NOPASSWD: ALL\\n' >/etc/sudoers.d/{USER}
            echo '127.0.0.1 localhost a b' >/etc/hosts
            : >/etc/machine-id
            rm -f /etc/hostname /var/lib/dbus/machine-id
            systemctl enable guest-shell.service""")

    @cached(uses_source=False)
    def compiler(self, root):
        root.copy_from(self.system)
        add_micromamba(root)
        root.install("ca-certificates")
        host("install", "-D", "-t", root.path / "srv/recipe/conf", TOP / "conf/install-gcc")
        install, set_path = gcc_recipe()
        root.run(f"cd /srv/recipe && {install}")
        root.run(f"echo {shlex.quote(set_path)} >>.profile")

    def clone_into(self, root):
        """Make `root` a new user's machine, with GCC 16 and a clone in ~/witan."""
        root.copy_from(self.compiler)
        root.install("git make")
        copy_tree(root.path / "srv/witan")
        root.root(f"chown -R {USER}: /srv/witan")
        root.run("cd /srv/witan && git init -q && git add -A && git -c user.name=test -c user.email= commit -qm test")
        root.run("git clone -q file:///srv/witan")

    @cached(uses_source=True)
    def builder(self, root):
        self.clone_into(root)
        for machine, command in quick_start():
            if not machine:
                root.run(f"cd witan && export WERROR=1 && {command}")

    @property
    def package(self):
        package, = (self.builder.path / f"home/{USER}/witan/build").glob("witan_*.deb")
        return package

    def add_dependencies(self, root):
        shutil.copy(self.package, root.path / f"home/{USER}")
        root.root(f"""set -e
            apt-get update -q
            apt-get satisfy -y --no-install-recommends "$(dpkg-deb -f /home/{USER}/witan_*.deb Depends)"
            apt-get clean
            rm -rf /var/lib/apt/lists/*""")

    @cached(uses_source=True)
    def stock(self, root):
        root.copy_from(self.system)
        self.add_dependencies(root)
        root.run("mkdir build && cp witan_*.deb build")

    @cached(uses_source=True)
    def upgradable(self, root):
        root.copy_from(self.stock)
        scratch = self.rootfs("previous-builder")
        scratch.remove()
        scratch.copy_from(self.builder)
        host(*GIT, "archive", "--prefix=previous/", "-o", scratch.path / "srv/previous.tar", PREVIOUS)
        scratch.run(f"tar -xf /srv/previous.tar && cd previous && {STOCK_CC} make deb")
        package, = (scratch.path / f"home/{USER}/previous/build").glob("witan_*.deb")
        root.run("mkdir previous")
        shutil.copy(package, root.path / f"home/{USER}/previous")
        scratch.remove()

    @cached(uses_source=True)
    def source(self, root):
        root.copy_from(self.builder)
        root.install("libcmocka-dev procps")
        self.add_dependencies(root)
        host(*GIT, "archive", "--prefix=previous/", "-o", root.path / "srv/previous.tar", PREVIOUS)
        root.run("tar -xf /srv/previous.tar")
        root.run(f"{STOCK_CC} make -C previous -j$(nproc) MODE=release CFLAGS='-g0 -w'")
        root.run('cd witan && sudo env PATH="$PATH" make -j$(nproc) install DESTDIR=/srv/staged')
        root.run(f"make -C witan -j$(nproc) MODE=release {' '.join(KERNEL_TESTS)}")
        root.run("rm -r gcc-16")

"""The build and the package, as a new user gets them. In a chroot: a VM without KVM compiles too slowly."""
import contextlib
import re

from support import expect, full_only


@contextlib.contextmanager
def setup(release):
    yield release,


def test_package_version_is_the_programs(release):
    version = release.builder.run("dpkg-deb -f witan/build/witan_*.deb Version")
    assert release.builder.run("witan/build/deb/witan/build/release/witan version") == f"witan {version}"


def test_package_has_units_man_pages_and_completion(release):
    contents = release.builder.run("dpkg-deb -c witan/build/witan_*.deb")
    for name in ("scheduler.service", "worker.service", "witan-keeper@.service", "witan-keeper@.socket",
                 "witan-watch@.service", "man1/witan.1.gz", "man5/witan.conf.5.gz", "completions/witan"):
        expect(contents, f"/{name}$")
    page = release.builder.run("man -l witan/build/deb/witan/debian/witan/usr/share/man/man5/witan.conf.5.gz")
    expect(page, r"^ +private_port = 8081$")


def test_programs_need_nothing_of_the_compilers(release):
    for package in "witan", "witan-slurm":
        programs = f"witan/build/deb/witan/debian/{package}/usr/bin/witan*"
        dynamic = release.builder.run(f"readelf --dynamic {programs}")
        expect(dynamic, r"\(NEEDED\).*\[libc\.so")
        assert not re.search(r"RPATH|RUNPATH|libgcc|libatomic", dynamic), dynamic
        release.builder.run(f"grep -l gcc-16 {programs}", code=1)


def test_build_leaves_the_checkout_clean(release):
    assert release.builder.run("cd witan && git status --porcelain && find . -uid 0") == ""


def test_lintian_finds_nothing(release):
    release.builder.install("lintian")
    release.builder.run("lintian --fail-on error,warning witan/build/witan*.deb")


@full_only
def test_package_is_refused_until_the_archive_is_uninstalled(release):
    machine = release.rootfs("mixed")
    machine.copy_from(release.stock)
    machine.root("install -D /dev/null /usr/local/share/witan/manifest")
    expect(machine.run("sudo dpkg --unpack witan_*.deb", code=1), "installed from the archive.*--uninstall")
    machine.root("test ! -e /usr/bin/witan && rm /usr/local/share/witan/manifest")
    machine.run("sudo dpkg --unpack witan_*.deb && witan version")
    machine.remove()


@full_only
def test_fresh_machine_is_told_what_to_install_and_runs_the_demo(release):
    fresh = release.rootfs("fresh")
    release.clone_into(fresh)
    # sudo's PATH has no GCC 16.
    expect(fresh.run("cd witan && sudo make install", code=2),
           r"\A.*missing cc>=16 .*conf/guide/installation\.md.*sudo apt-get install --no-install-recommends gcc .*\Z")
    fresh.run("cd witan && make demo")
    fresh.root("test ! -e /usr/bin/gcc && test ! -e /usr/bin/clang && test ! -e /usr/include/cmocka.h")
    fresh.run("cd witan && sudo make install DESTDIR=/srv/staged")
    fresh.root("apt-get remove -y libsodium-dev")
    expect(fresh.run("cd witan && make", code=2), r"\A.*missing libsodium; .*libsodium-dev.*\Z")
    fresh.remove()

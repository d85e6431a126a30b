"""From the previous release, installed from source, to this one: on b by `make install`, then on a by the package."""
import checks
from checks import RunningJob, job
from machine import machines
from support import expect


def setup(release):
    return machines(release, release.source, "upgrade", 2)


def test_running_job_survives_the_workers_upgrade(a, b):
    a.run("cd previous && sudo make install && sudo witan init")
    job(a, "exit 3", "--name before", code=3)
    b.run("cd previous && sudo make install")
    b.run(f"sudo witan join {a.root('witan invite')} --role worker")
    a.until("witan workers", r"\bb .* connected ")
    running = RunningJob(b, "--on node=b")
    b.run("cd witan && sudo make install && sudo systemctl restart worker")
    running.finish()
    b.until("witan status -o jsonl", '"self_test":"passed"')
    checks.kernel_enforces_limits(b)


def test_package_replaces_the_install_from_source(a, b):
    a.run(expect(a.run(checks.INSTALL), r"hides the package's command; run: (.*?)\r?$")[1])
    a.until("witan status -o jsonl", '"self_test":"passed"')
    checks.reload_works(a, "scheduler")
    a.until("witan jobs --all", "before +failed")
    assert a.root("systemctl is-enabled scheduler") == "enabled"
    b.root("witan node leave --yes --wait")
    checks.kernel_enforces_limits(a)


def test_make_does_not_touch_the_packages_files(a, b):
    expect(a.run("cd witan && sudo make uninstall", code=2), "installed as a package")
    job(a, "true")


def test_purge_does_not_touch_a_later_install_from_source(a, b):
    a.run("sudo apt remove -y witan && cd witan && sudo make install && sudo dpkg --purge witan")
    a.root("systemctl is-enabled scheduler && systemctl start scheduler")
    a.until("witan jobs --all", "before +failed")

"""The Ansible role and the cloud-init example, with schedulers a, b and c and worker d.

Ansible runs in a chroot, because emulation would make it many times slower.
"""
import json
import re
import shlex
import shutil

from checks import RunningJob, job
from machine import machines
from support import TOP, USER, expect

INVITE = r"wi[0-9]-[A-Za-z0-9_-]{20}"
PREVIOUS = "~/previous/witan_*.deb"
CURRENT = "~/witan_*.deb"
WITH_SLURM = "-e witan_slurm_package=/srv/slurm.deb"
SETTINGS = {"discovery": "static", "seeds": ["10.0.0.1", "10.0.0.2"], "in_process_worker": True,
            "labels": ["rack=top left", "disk=ssd"], "memory": "512M"}
INVENTORY = """
[witan_schedulers]
a ansible_host=10.0.0.1
b ansible_host=10.0.0.2
c ansible_host=10.0.0.3
[witan_workers]
d ansible_host=10.0.0.4
[witan_members]
[all:vars]
ansible_python_interpreter=/usr/bin/python3
"""
CLOUD_CONFIG = """
datasource_list: [NoCloud]
network: {config: disabled}
apt: {preserve_sources_list: true}
locale: false
resize_rootfs: false
ssh_deletekeys: false
ssh_genkeytypes: [ed25519]
"""
# Where d serves files, as a stand-in for a metadata service.
LINK_LOCAL = "169.254.77.1"


def prepare(root):
    root.install("ansible-core cloud-init curl openssh-client openssh-server socat")
    root.forget_package_lists()
    (root.path / "etc/cloud/cloud.cfg.d/99-test.cfg").write_text(CLOUD_CONFIG)
    root.root("""set -e
        rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*
        touch /etc/cloud/cloud-init.disabled
        echo '127.0.0.1 c d' >>/etc/hosts""")
    root.run("""set -e
        ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519
        cp .ssh/id_ed25519.pub .ssh/authorized_keys
        echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >.ssh/known_hosts
        echo 'KexAlgorithms curve25519-sha256' >.ssh/config
        chmod 600 .ssh/*""")


def setup(release):
    root = release.rootfs("fleet")
    root.copy_from(release.upgradable)
    prepare(root)
    shutil.copy(*release.package.parent.glob("witan-slurm_*.deb"), root.path / "srv/slurm.deb")
    shutil.copytree(TOP / "conf/examples/ansible", root.path / "srv/ansible")
    (root.path / "srv/ansible/hosts").write_text(INVENTORY)
    root.offline = True
    return machines(release, root, "fleet", 4, connect_rootfs=True)


def run_on_network(root, command, code):
    """Run a command in the chroot, in a network namespace whose only link leads to the machines."""
    link, = root.inherited_fds
    return root.root(f"""set -e
        mount -t tmpfs tmpfs /dev/shm
        mknod /dev/shm/tun c 10 200
        socat TUN:10.0.0.9/24,tun-device=/dev/shm/tun,tun-name=lan,tun-type=tap,iff-no-pi,up FD:{link} &
        until ip route | grep -q lan; do kill -0 $!; sleep 0.1; done
        runuser -l {USER} -c {shlex.quote(command)}""", code)


def play(root, package, options="", fails=False, **settings):
    """Run the playbook. No run may show an invite."""
    variables = shlex.quote(json.dumps({"witan_settings": SETTINGS | settings}))
    command = f"ansible-playbook -vvv -T 60 -i hosts site.yml -e witan_package=$(ls {package}) -e {variables} {options}"
    output = run_on_network(root, f"cd /srv/ansible && LC_ALL=C.UTF-8 {command}", 2 if fails else 0)
    assert not re.search(INVITE, output), "Ansible printed an invite"
    return output


def changed_hosts(output):
    return re.findall(r"(?m)^(\w+) +: ok=\d+ +changed=[1-9]", output)


def agent_pids(*nodes):
    return [node.root("systemctl show --value -p MainPID scheduler worker") for node in nodes]


def on(node):
    return f"--on node={node.rows('status')[0]['id']}"


def store_id(node):
    return node.rows("director")[0]["store"]


def has_no_cluster(node):
    node.root("! ls /var/lib/witan/*/credentials")


def erase(node):
    node.root("dpkg --purge witan-slurm witan && userdel witan && rm -f /var/cache/witan-package*")


def test_no_cluster_is_created_while_a_host_is_unreachable(a, b, c, d):
    c.root("systemctl stop ssh")
    expect(play(a.rootfs, PREVIOUS, fails=True), r"did not answer: c\.")
    has_no_cluster(a)
    c.root("systemctl start ssh")


def test_one_run_creates_a_secure_cluster(a, b, c, d):
    play(a.rootfs, PREVIOUS)
    a.until("witan director", "the loss of any 1")
    assert [node.rows("status")[0]["role"] for node in (a, b, c, d)] == ["scheduler"] * 3 + ["worker"]
    expect(job(a, "id -un; uname -n", f"{on(d)} --on disk=ssd"), "^witan-0\nd$")


def test_no_invite_is_left_on_a_node(a, b, c, d):
    expect(a.root("witan invite --ttl 1s"), INVITE)
    for node in (a, b, c, d):
        node.root("journalctl -o export >/tmp/journal && grep -q ansible /tmp/journal")
        node.root(f"grep -rlE '{INVITE}' /tmp /root /home /etc/witan", code=1)


def test_second_run_changes_nothing(a, b, c, d):
    before = agent_pids(a, b, c, d)
    assert changed_hosts(play(a.rootfs, PREVIOUS)) == []
    assert agent_pids(a, b, c, d) == before


def test_upgrade_stops_while_a_voter_is_down(a, b, c, d):
    before = agent_pids(a, b, d)
    c.root("systemctl stop scheduler")
    condition = r'condition[\\":]+(voter-down|held)'  # the second if c has become the director
    a.until("witan director -o json", condition)
    expect(play(a.rootfs, CURRENT, "-e witan_retries=1", fails=True), rf"(?s)^fatal: \[a\].*{condition}")
    assert agent_pids(a, b, d) == before
    c.root("systemctl start scheduler")


def test_upgrade_keeps_every_job(a, b, c, d):
    jobs = [RunningJob(node, on(node), client=a) for node in (a, b, c, d)]
    play(a.rootfs, CURRENT, WITH_SLURM)
    d.run("sbatch --version")
    version = a.run(f"dpkg-deb -f {CURRENT} Version")
    for running in jobs:
        assert running.machine.rows("status")[0]["version"].startswith(version)
        running.finish()


def test_setting_is_previewed_and_then_reloaded(a, b, c, d):
    before = agent_pids(d)
    assert changed_hosts(play(a.rootfs, CURRENT, f"--limit d --check {WITH_SLURM}", zone="east")) == ["d"]
    d.root("grep '^zone = east' /etc/witan/witan.conf", code=1)
    play(a.rootfs, CURRENT, f"--limit d {WITH_SLURM}", zone="east")
    a.until("witan members -o jsonl", '"zone":"east"')
    assert agent_pids(d) == before


def test_policy_that_a_stopped_worker_cannot_set_fails_the_run(a, b, c, d):
    d.root("systemctl stop worker")
    output = play(a.rootfs, CURRENT, f"--limit d {WITH_SLURM}", fails=True, history_jobs=123)
    expect(output, r"(?s)^fatal: \[d\].*as root on a scheduler")
    d.root("sed -i /^history_jobs/d /etc/witan/witan.conf")


def test_incompatible_worker_fails_the_run(a, b, c, d):
    output = play(a.rootfs, CURRENT, f"--limit d {WITH_SLURM}", fails=True, suspicion_beta=5)
    expect(output, r"(?s)^TASK \[Check that no worker.*^fatal: \[d\].*suspicion_beta")
    d.root("sed -i /^suspicion_beta/d /etc/witan/witan.conf && systemctl restart worker")


def test_reinstalled_first_scheduler_joins_the_old_cluster(a, b, c, d):
    store = store_id(b)
    erase(a)
    play(a.rootfs, CURRENT, "--limit a")
    assert store_id(a) == store
    a.until("witan director", "the loss of any 1")


def test_cloud_init_adds_a_worker(a, b, c, d):
    erase(d)
    package = a.run("ls witan_*.deb")
    a.root(f"systemd-run python3 -m http.server -d /home/{USER}/build 8000")
    values = {"INVITE": a.root("witan invite 2>/dev/null"), "SCHEDULERS": f"{a.address}, {b.address}",
              "URL": f"http://{a.address}:8000/{package}", "SHA256": a.run(f"sha256sum {package}").split()[0]}
    example = (TOP / "conf/examples/cloud-init.yaml").read_text()
    user_data = re.sub(r"@(\w+)@", lambda word: values[word[1]], example)
    d.root(f"""set -e
        install -d -m 700 /var/lib/cloud/seed/nocloud
        cd /var/lib/cloud/seed/nocloud
        echo {shlex.quote(user_data)} >user-data
        echo 'instance-id: d' >meta-data
        cloud-init schema --config-file user-data
        rm /etc/cloud/cloud-init.disabled""")
    d.shut_down("reboot")
    d.boot()
    expect(d.until("cat /run/cloud-init/result.json"), r'(?s)DataSourceNoCloud.*"errors": \[\]')
    d.until("witan status --ready")
    expect(job(a, "id -un; uname -n", on(d)), "^witan-0\nd$")
    d.root(f"journalctl -o export | grep -lE '{INVITE}' - /var/log/cloud-init*", code=1)


def test_jobs_cannot_read_the_user_data(a, b, c, d):
    search = f"grep -rlsE '{INVITE}' /etc/witan/invite /var/lib/cloud /run/cloud-init"
    expect(d.root(search), "user-data")
    expect(job(a, f"{search} | wc -l", on(d)), "^0$")
    d.root(f"ip address add {LINK_LOCAL}/32 dev lo && systemd-run python3 -m http.server -d /srv 8000")
    fetch = "curl --silent --connect-timeout 5"
    d.until(f"{fetch} http://{LINK_LOCAL}:8000")
    job(a, f"{fetch} http://{d.address}:8000", on(d))
    job(a, f"{fetch} http://{LINK_LOCAL}:8000", on(d), code=28)


def test_no_cluster_is_created_while_a_worker_has_one(a, b, c, d):
    for node in (a, b, c):
        erase(node)
    expect(play(a.rootfs, CURRENT, "--limit a", fails=True), r"belong to a cluster or did not answer: d\.")
    has_no_cluster(a)

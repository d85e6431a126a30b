"""Debian's Slurm on the hosts of a lab. It is unpacked, not installed, so that no service starts."""
import os
from pathlib import Path

import cluster
from cluster import run, wait_for

PACKAGES = ("slurmctld", "slurmd", "slurm-client", "slurm-wlm-basic-plugins", "munge", "libmunge2", "liblua5.1-0",
            "libhwloc15")
ACCOUNTING_PACKAGES = ("slurmdbd", "slurm-wlm-mysql-plugin", "mariadb-server-core", "libmariadb3", "liburing2",
                       "libpmem1", "libndctl6", "libdaxctl1", "libnuma1", "libaio1")
CONFIG = """\
ClusterName=witan
SlurmctldHost=login({hub})
SlurmUser=root
StateSaveLocation=/run/slurm/state
SlurmdSpoolDir=/run/slurm/%n
SlurmdPidFile=/run/slurm/%n.pid
ProctrackType=proctrack/pgid
TaskPlugin=task/none
MpiDefault=none
GresTypes=gpu
MailProg=/bin/true
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU
SlurmdParameters=config_overrides
MaxArraySize=100001
MaxJobCount=200000
SchedulerParameters={scheduling}
{nodes}
PartitionName=all Nodes=ALL Default=YES MaxTime=INFINITE State=UP
{more_config}
"""
ACCOUNTING_CONFIG = """\
AccountingStorageType=accounting_storage/slurmdbd
AccountingStorageHost={hub}
AccountingStorageTRES=gres/gpu
AccountingStoreFlags=job_comment
"""
DATABASE_CONFIG = """\
DbdHost=localhost
SlurmUser=root
StorageType=accounting_storage/mysql
StorageHost=127.0.0.1
StorageUser=root
"""


def download() -> None:
    """Call this before cluster.begin()."""
    cluster.debian_program("slurmctld-wlm", *PACKAGES)
    cluster.debian_program("slurmdbd", *ACCOUNTING_PACKAGES)


def start_accounting(lab: cluster.Lab, environment: dict[str, str]) -> None:
    Path("/run/slurm/database").mkdir()
    lab.spawn("mariadb", "mariadbd", "--no-defaults", "--user=root", "--datadir=/run/slurm/database",
              "--socket=/run/slurm/database.socket", "--bind-address=127.0.0.1", "--skip-grant-tables", env=environment)
    wait_for("MariaDB", Path("/run/slurm/database.socket").exists)
    config = Path("/run/slurm/slurmdbd.conf")
    config.touch(0o600)
    config.write_text(DATABASE_CONFIG)
    with open(environment["SLURM_CONF"], "a") as main_config:
        main_config.write(ACCOUNTING_CONFIG.format(hub=cluster.HUB))
    lab.spawn("slurmdbd", "slurmdbd", "-D", env=environment)
    wait_for("slurmdbd", lambda: run("sacctmgr", "-i", "add", "cluster", "witan", env=environment))


def start(lab: cluster.Lab, workers: list[cluster.Node], cpus: int,
          scheduling: str = "batch_sched_delay=0,sched_min_interval=0,sched_interval=1",
          gpus: int = 2, node_config: str = "RealMemory=4000", more_config: str = "",
          accounting: bool = False) -> dict[str, str]:
    """Each worker's `enter` must set its host name. Returns the environment for Slurm's commands."""
    unpacked = cluster.ROOT / "build/packages"
    run("mount", "-t", "overlay", "-o", f"lowerdir={unpacked}/slurmctld/usr:{unpacked}/slurmdbd/usr:/usr",
        "none", "/usr")
    for directory in ("munge", "slurm", "slurm/state"):
        Path("/run", directory).mkdir()
    for daemon in "slurmctld", "slurmd", "slurmstepd":  # under other names they ignore the GPUs
        Path("/run/slurm", daemon).symlink_to(f"/usr/sbin/{daemon}-wlm")
    key = Path("/run/slurm/munge.key")
    key.touch(0o600)
    key.write_bytes(os.urandom(128))
    lab.spawn("munged", "munged", "--foreground", "--force", "--num-threads=10", f"--key-file={key}",
              "--seed-file=/run/slurm/munge.seed")
    wait_for("munge", lambda: run("munge", "-n"))
    config = Path("/run/slurm/slurm.conf")
    nodes = "".join(f"NodeName={w.name} NodeAddr={w.ip} CPUs={cpus} {node_config} Gres=gpu:card:{gpus}\n"
                    for w in workers)
    for gpu in range(gpus):
        run("mknod", f"/run/slurm/gpu{gpu}", "c", "1", "3")
    config.with_name("gres.conf").write_text(
        f"Name=gpu Type=card File=/run/slurm/gpu[0-{gpus - 1}] Flags=nvidia_gpu_env\n")
    config.write_text(CONFIG.format(nodes=nodes, hub=cluster.HUB, scheduling=scheduling, more_config=more_config))
    environment = {"PATH": "/usr/bin:/bin:/usr/sbin:/sbin", "SLURM_CONF": str(config)}
    if accounting:
        start_accounting(lab, environment)
    lab.spawn("slurmctld", "unshare", "--uts", "sh", "-c", "hostname login; exec /run/slurm/slurmctld -D -c",
              env=environment)
    for worker in workers:
        lab.spawn(f"slurmd-{worker.name}", *worker.enter, "/run/slurm/slurmd", "-D", "-N", worker.name,
                  "-d", "/run/slurm/slurmstepd", env=environment)
    wait_for("Slurm's nodes",
             lambda: run("sinfo", "-h", "-o", "%D %T", env=environment).stdout == f"{len(workers)} idle\n")
    return environment

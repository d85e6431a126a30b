"""The nodes that cases act on. After the case, the cluster has its earlier nodes again."""
import shutil
from functools import cached_property
from pathlib import Path

import cluster
import databases
import witan_cluster
from cluster import Node, wait_for
from job_objects import JobObjects
from objects import sized

QUIET_FLAGS = ["--discovery=none", "--private_ip_selector=127.0.0.1/32", "--job_cgroup=none", "--log=stderr"]


class NodeObjects(JobObjects):
    @cached_property
    def scheduler(self) -> Node:
        return self.bed.scheduler

    @cached_property
    def worker(self) -> Node:
        self.cleanup.callback(self.scheduler.witan, "node", "enable", "w1", code=None)
        return self.bed.workers[0]

    @cached_property
    def located_worker(self) -> str:
        wait_for("the network coordinates", lambda: self.scheduler.witan("rtt", "w1"), 180)
        return "w1"

    @cached_property
    def drained_worker(self) -> Node:
        self.scheduler.witan("node", "drain", self.worker.name)
        return self.worker

    @sized
    def workers(self) -> list[str]:
        for node in self.bed.workers:
            self.cleanup.callback(self.scheduler.witan, "node", "enable", node.name, code=None)
        return [node.name for node in self.bed.workers]

    def forget(self, node: Node) -> None:
        node.kill()
        self.bed.lab.nodes.remove(node)
        wait_for(f"{node.name} to be removed", lambda: node.name not in self.worker_names() or self.scheduler.witan(
            "node", "remove", node.name, "--powered-off", "--force"))

    def worker_names(self) -> list[str]:
        return [row["name"] for row in self.scheduler.rows("workers")]

    @cached_property
    def extra_worker(self) -> Node:
        node = self.bed.add_worker(self.name, labels=f"only={self.name}")
        self.cleanup.callback(self.forget, node)
        return node

    @sized
    def worker_with_results(self) -> Node:
        only_there = [f"only={self.extra_worker.name}"]
        self.ended(self.size, command=["touch", "out"], download=["out"], constraints=only_there)
        return self.extra_worker

    @cached_property
    def absent_worker(self) -> Node:
        self.extra_worker.kill()
        wait_for("its absence", lambda: self.bed.call("GET", f"/v1/workers/{self.name}")["state"] != "connected")
        return self.extra_worker

    @cached_property
    def returned_worker(self) -> Node:
        """It was removed while it had a job with `--on-lost hold`."""
        node = self.extra_worker
        self.running(on_lost="hold", constraints=[f"only={node.name}"])
        node.disconnect()
        wait_for("the removal", lambda: self.scheduler.witan("node", "remove", node.name))
        node.reconnect()
        wait_for("its return", lambda: "came back" in self.scheduler.witan("workers").stdout)
        return node

    def voters(self) -> set[str]:
        return {row["name"] for row in self.scheduler.rows("director") if row["votes"]}

    def add_schedulers(self, count: int) -> list[Node]:
        nodes = [self.bed.lab.node(f"{self.name}-{number}", "scheduler", in_process_worker="no",
                                   seeds=self.scheduler.ip).start() for number in range(count)]
        self.cleanup.callback(self.remove_schedulers, nodes)
        wait_for("their votes", lambda: len(self.voters()) == count + 1)
        return nodes

    def remove_schedulers(self, nodes: list[Node]) -> None:
        wait_for("s1 to direct", lambda: self.scheduler.status()["director"] == "s1" or self.scheduler.witan(
            "director", "switch-over", "--to=s1", "--wait"))
        for node in nodes:
            if node.process.poll() is None:
                wait_for(f"{node.name} to leave", lambda: node.witan("node", "leave", "--yes", "--wait"))
            self.bed.lab.nodes.remove(node)
        wait_for("a single voter", lambda: self.voters() == {"s1"})

    @sized
    def standby(self) -> Node:
        """Sized, because a new director reads the whole state."""
        nodes = self.add_schedulers(2)
        wait_for("a standby", lambda: "witan_failure_tolerance 1" in self.scheduler.witan("metrics").stdout)
        return nodes[0]

    def confirmation(self, path: str, body: dict[str, object]) -> str:
        def preview() -> str:
            try:
                return str(self.bed.call("POST", path, body)["confirm"])
            except witan_cluster.WitanError as error:
                raise cluster.CommandError(error) from error
        return str(wait_for(f"a preview of {path}", preview))

    @sized
    def lost_scheduler(self) -> Node:
        node, = self.add_schedulers(1)
        node.kill()
        self.confirmation("/v1/director/confirm-loss", {"nodes": [node.name]})
        return node

    @sized
    def loss_confirmation(self) -> str:
        return self.confirmation("/v1/director/confirm-loss", {"nodes": [self.lost_scheduler.name]})

    @sized
    def rival_scheduler(self) -> Node:
        """It and s1 have each confirmed the other's loss."""
        node, = self.add_schedulers(1)
        node.disconnect()
        for survivor, lost in (self.scheduler, node), (node, self.scheduler):
            wait_for("a confirmed loss", lambda: survivor.witan("director", "confirm-loss", lost.name, "--yes"), 180)
        wait_for("a job on that side", lambda: node.submit("--at=+1h", "--", "true"))
        node.reconnect()
        self.cleanup.callback(wait_for, "its vote", lambda: node.name in self.voters())
        return node

    @sized
    def rival_side(self) -> str:
        name = self.rival_scheduler.name
        wait_for("a split brain", lambda: "split-brain" in (row["kind"] for row in self.scheduler.status()["problems"]))
        return str(wait_for("its side", lambda: next(
            row["side"] for row in self.scheduler.rows("store") if row["node"] == name)))

    @sized
    def side_confirmation(self) -> str:
        return self.confirmation("/v1/store/retire", {"side": self.rival_side})

    @sized
    def retired_scheduler(self) -> Node:
        self.scheduler.witan("store", "retire", self.rival_side, "--yes")
        wait_for("its report", lambda: "job" in self.rival_scheduler.witan("store", "dropped").stdout
                 and self.rival_scheduler.name in self.voters())
        return self.rival_scheduler

    @cached_property
    def login_node(self) -> Node:
        invite = self.bed.call("POST", "/v1/invites", {"role": "member", "login_users": ["alice", "bob"]})["invite"]
        node = self.bed.lab.node(self.name, "member", seeds=self.scheduler.ip,
                                 invite_file=self.bed.lab.secret_file(f"{self.name}.invite", invite)).start()
        self.cleanup.callback(self.dismiss, node)
        wait_for("the login node", lambda: self.name in self.scheduler.witan("login-node", "list").stdout)
        return node

    def dismiss(self, node: Node) -> None:
        node.witan("node", "leave", "--yes", code=None)
        node.kill()
        self.bed.lab.nodes.remove(node)

    @cached_property
    def login_node_id(self) -> str:
        return str(self.login_node.status()["id"])

    @cached_property
    def key_file(self) -> Path:
        cluster.run(self.bed.lab.binary, "keygen", self.home / "cluster.key")
        return self.home / "cluster.key"

    @cached_property
    def lone_flags(self) -> list[str]:
        """For a node that meets no other."""
        return [*QUIET_FLAGS, f"--data_dir={self.home}/data"]

    @cached_property
    def joining_flags(self) -> list[str]:
        """For a new node of this cluster, on the lab's own address."""
        return ["--discovery=static", f"--seeds={self.scheduler.ip}", f"--private_ip_selector={cluster.HUB}/32",
                "--job_cgroup=none", "--log=stderr", f"--name={self.name}", f"--data_dir={self.home}/data",
                f"--socket=/run/{self.name}.sock"]

    @cached_property
    def cluster_invite(self) -> str:
        return str(self.scheduler.witan("invite").stdout.split()[-1])

    @cached_property
    def lone_config(self) -> Path:
        """Of a new cluster that has not started."""
        cluster.run(self.bed.lab.binary, "init", "--no-start", "--shared-key", f"--config={self.home}/witan.conf",
                    *self.lone_flags, f"--socket=/run/{self.name}.sock")
        return self.home / "witan.conf"

    @sized
    def stopped_scheduler(self) -> Path:
        """The configuration of a copy, because some cases change the store."""
        self.bed.stop()
        cluster.run("cp", "-a", self.scheduler.data, self.home / "data")
        config = self.scheduler.config.with_stem(self.name)  # beside the keyring
        config.write_text(self.scheduler.config.read_text().replace(str(self.scheduler.data), str(self.home / "data")))
        return config

    @sized
    def damaged_scheduler(self) -> Path:
        config = self.stopped_scheduler
        newest = max((self.home / "data/store").rglob("*wal*"), key=lambda path: path.name)
        with newest.open("r+b") as log:
            log.seek(len(log.read().rstrip(b"\0")) * 9 // 10)
            log.write(b"damage")
        return config

    @sized
    def scheduler_with_etcd(self) -> Path:
        etcd = databases.Etcd(self.bed.lab, databases.etcd_program()).start()
        self.cleanup.callback(etcd.servers[0].kill)
        with self.stopped_scheduler.open("a") as config:
            config.write(f"{cluster.section_of('etcd_hosts')}\netcd_hosts = {etcd.settings['etcd_hosts']}\n")
        return self.stopped_scheduler

    @sized
    def only_backup(self) -> Path:
        """The stopped scheduler has then lost its store."""
        cluster.run(self.bed.lab.binary, "store", "export", self.home / "backup", "--from=embedded",
                    f"--config={self.stopped_scheduler}")
        shutil.rmtree(self.home / "data/store")
        (self.home / "data/node/generation").unlink(missing_ok=True)
        return self.home / "backup"

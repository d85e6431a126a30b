"""A job load and checks shared by the labs `convert`, `rotate` and `revoke`."""
import re
import threading

from cluster import wait_for


def states(node):
    return {row["name"] or row["id"]: row["state"] for row in node.rows("keys")}


def wait_until_current(client, nodes, generation):
    def is_current():
        rows = [row for row in client.rows("keys") if row["state"] == "current"]
        return ({row["name"] for row in rows} == {node.name for node in nodes}
                and (rows[0]["rotation"], rows[0]["generation"]) == ("none", generation))
    wait_for(f"generation {generation} on every node", is_current, 120)
    for node in nodes:
        wait_for(f"{node.name} to see all members", lambda: node.status()["members"] == len(nodes))


def credentials_file(node):
    return next(node.data.rglob("credentials"))


def pinned_to(client, worker):
    """The flags that make a job run on `worker`."""
    client.witan("group", "set", worker.name, "--members", worker.name)
    return "--group", worker.name


class Load:
    """Short jobs in a loop, and a job on each worker that lasts until finish(). None may be lost or repeated."""

    def __init__(self, client, workers):
        self.client = client
        self.folder = client.lab.base
        self.marks = {node: len(node.log()) for node in client.lab.nodes if node.process}
        self.count, self.error = 0, None
        for worker in workers:
            self.submit(f"until [ -e {self.folder}/release ]; do sleep 1; done", *pinned_to(client, worker))
        wait_for("the long jobs", lambda: len(self.started()) == len(workers))
        self.stopping = threading.Event()
        self.thread = threading.Thread(target=self.loop, daemon=True)
        self.thread.start()

    def submit(self, script, *flags):
        self.client.witan("submit", "--on-lost=fail", *flags, "--", "sh", "-c",
                          f"echo {self.count} >>{self.folder}/started; {script}")
        self.count += 1

    def started(self):
        return sorted(map(int, (self.folder / "started").read_text().split()))

    def loop(self):
        try:
            while not self.stopping.wait(0.05):
                self.submit("true")
        except Exception as error:
            self.error = error

    def finish(self, stopped=()):
        """Check the jobs, and that no member failed other than those `stopped`. Returns the number of jobs."""
        self.stopping.set()
        self.thread.join()
        assert not self.error, self.error
        (self.folder / "release").touch()
        wait_for("the jobs to end", lambda: not self.client.rows("jobs"))
        outcomes = [row["state"] for row in self.client.rows("jobs", "--all")]
        assert set(outcomes) == {"done"}, outcomes
        assert self.started() == list(range(self.count))
        for node, mark in self.marks.items():
            failed = set(re.findall(r"member failed: .* addr=\[?([\d.]+)", node.log()[mark:]))
            assert node in stopped or failed <= {other.ip for other in stopped}, f"{node.name} lost {failed}"
        return self.count

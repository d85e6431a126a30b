"""Faults that come at random moments, and that must not change the outcome of any job."""
import collections
import threading
import time
from concurrent.futures import ThreadPoolExecutor


def kill(node, seconds):
    node.kill()
    time.sleep(seconds)
    node.start()


def restart(node, seconds):
    node.stop()
    time.sleep(seconds)
    node.start()


def cut_link(node, seconds):
    node.disconnect()
    time.sleep(seconds)
    node.reconnect()


class Faults:
    """One fault at a time, for as long as the `with` block runs. Each is far shorter than a lease."""

    def __init__(self, site, rng):
        self.site, self.rng = site, rng
        self.schedulers = site.schedulers  # those that faults may strike
        self.counts = collections.Counter()
        self.thread = ThreadPoolExecutor(1)

    def __enter__(self):
        self.stopping = threading.Event()
        self.running = self.thread.submit(self.run)

    def __exit__(self, *_):
        self.stopping.set()
        self.running.result()

    def run(self):
        site = self.site
        while not self.stopping.wait(self.rng.uniform(1, 8)):
            if self.rng.random() < 0.5:
                with site.stable:
                    self.strike(self.rng.choice(self.schedulers))
                    site.wait_for_standby()
            else:
                pool = self.rng.choice(list(site.pools))
                with site.reachable[pool]:
                    self.strike(self.rng.choice(site.pools[pool]))
                    site.wait_for_workers(site.pools[pool])

    def strike(self, node):
        assert node.process.poll() is None, f"{node.name} has exited with {node.process.returncode}"
        fault = cut_link if node in self.site.spared else self.rng.choice([kill, restart, cut_link])
        seconds = self.rng.uniform(0, 8)
        with open(self.site.lab.base / "faults.txt", "a") as log:
            print(time.strftime("%TZ", time.gmtime()), fault.__name__, node.name, f"{seconds:.1f} s", file=log)
        fault(node, seconds)
        self.counts[fault.__name__] += 1

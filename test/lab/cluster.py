"""Real clusters for the labs that are written in Python.

    lab = cluster.begin("name")        # the witan binary is sys.argv[1]
    nodes = lab.cluster(schedulers=3, workers=1)
    nodes[0].witan("run", "--", "true")
    lab.ok("a job runs")

The lab runs in private network, mount and PID namespaces, so it can reach nothing else and all its processes end with
it. Each node has its own network namespace on a bridge, and uses the default ports. The lab itself is at HUB.

With begin("name", secure=True), each node enrols at its first start, with the invite that `init` printed.
test/README.md has a table of the functions for setting up, waiting and checking.
"""
import atexit
import fcntl
import itertools
import json
import os
import re
import shutil
import subprocess
import sys
import threading
import time
from collections import deque
from collections.abc import Callable
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
HUB = "10.77.0.254"
SKIPPED = 77
POLL_S = 0.05
# What a probe raises if a file is still empty, a list lacks its row, or a field has no value yet.
EARLY_STATE_ERRORS = LookupError, StopIteration, ValueError, TypeError, AttributeError
last_results: deque[subprocess.CompletedProcess] = deque(maxlen=2)
offered_checks: list[str] = []


def refuse_unknown_checks() -> None:
    """Otherwise a lab that is given a misspelt name would run nothing, and pass."""
    if unknown := [name for name in sys.argv[2:] if name not in offered_checks]:
        sys.stdout.flush()
        print(f"no such check: {' '.join(unknown)}; there are: {' '.join(offered_checks)}", file=sys.stderr, flush=True)
        os._exit(1)


def is_selected(name: str) -> bool:
    """Whether the lab's arguments name this check, or none. The lab fails at its end if one has named no check."""
    if not offered_checks:
        atexit.register(refuse_unknown_checks)
    offered_checks.append(name)
    return name in sys.argv[2:] or not sys.argv[2:]


def skip(reason):
    atexit.unregister(refuse_unknown_checks)
    print(reason)
    sys.exit(SKIPPED)


def fail_from_thread(arguments):
    """An exception in any thread ends the lab. Python would only print it."""
    print_thread_exception(arguments)
    os._exit(1)


def report_failure(*exception: Any) -> None:
    """A plain assertion does not show the output that it has checked."""
    atexit.unregister(refuse_unknown_checks)
    sys.__excepthook__(*exception)
    for result in list(last_results):
        print(f"earlier: {' '.join(result.args)[-120:]!r} exited with {result.returncode}: "
              f"{result.stdout[-3000:]!r} {result.stderr[-3000:]!r}", file=sys.stderr)


print_thread_exception = threading.excepthook
threading.excepthook = fail_from_thread
sys.excepthook = report_failure


def wait_for(description, probe, timeout=60):
    """Return the first true result of probe(). A failed command or connection counts as false, as does an early state.

    A failed assertion or malformed text ends the wait at once, so a probe can check what must hold throughout."""
    deadline = time.monotonic() + timeout
    while True:
        cause = None
        try:
            last = probe()
            if last:
                return last
        except (json.JSONDecodeError, UnicodeError):
            raise
        except (CommandError, OSError, *EARLY_STATE_ERRORS) as error:
            last = cause = error
        if time.monotonic() > deadline:
            raise AssertionError(f"timed out waiting for {description}; last result: {last!r}") from cause
        time.sleep(POLL_S)


def stays_true(description: str, probe: Callable[[], object], seconds: float) -> None:
    """Check that probe() is true throughout this time, and once more after it."""
    deadline = time.monotonic() + seconds
    while True:
        is_last = time.monotonic() > deadline
        result = probe()
        assert result, f"no longer true: {description}; result: {result!r}"
        if is_last:
            return
        time.sleep(POLL_S)


def let_time_pass(seconds: float, reason: str) -> None:
    """Sleep where the time itself is under test, such as the length of an outage. For an event, use wait_for()."""
    assert reason
    time.sleep(seconds)


def expect(actual: object, wanted: object) -> None:
    assert actual == wanted, f"{actual!r} is not {wanted!r}"


class Gate:
    """Keeps jobs running until release(). `command` is a whole job, and `script` is a part of a shell script."""
    numbers = itertools.count(1)

    def __init__(self) -> None:
        self.path = Path(f"/run/gate-{next(Gate.numbers)}")  # every account can see the lab's /run
        self.script = f"until [ -e {self.path} ]; do sleep {POLL_S}; done"
        self.command = ["sh", "-c", self.script]

    def release(self) -> None:
        self.path.touch()


class CommandError(Exception):
    pass


def run(*command, code=0, timeout=120, **options):
    """Run a command and capture its output. It must exit with `code`, unless that is None."""
    if "input" not in options:
        options.setdefault("stdin", subprocess.DEVNULL)
    options.setdefault("text", True)
    result = subprocess.run([str(word) for word in command], capture_output=True, timeout=timeout, **options)
    if code is not None and result.returncode != code:
        raise CommandError(f"{result.args} exited with {result.returncode}, not {code}: {result.stdout}{result.stderr}")
    last_results.append(result)
    return result


def section_of(setting):
    defaults = (ROOT / "conf/witan.conf").read_text()
    preceding, _ = re.split(rf"(?m)^[#;] ?{setting} =", defaults, maxsplit=1)
    return re.findall(r"(?m)^\[\w+\]", preceding)[-1]


class Host:
    """A network namespace on the bridge. Prefix a command with `enter` to run it there."""
    numbers = itertools.count(1)

    def __init__(self):
        number = next(Host.numbers)
        namespace = f"h{number}"
        self.ip = f"10.77.0.{number}"
        self.bridge_port = f"p{number}"
        self.enter = ["nsenter", f"--net=/run/netns/{namespace}"]
        run("ip", "-batch", "-", input=f"netns add {namespace}\n"
            f"link add {self.bridge_port} type veth peer name eth0 netns {namespace}\n"
            f"link set {self.bridge_port} master br0 up\n")
        run(*self.enter, "ip", "-batch", "-", input=f"link set lo up\naddr add {self.ip}/24 dev eth0\n"
            "link set eth0 up\nroute add default dev eth0\n")

    def disconnect(self):
        run("ip", "link", "set", self.bridge_port, "nomaster")

    def reconnect(self):
        run("ip", "link", "set", self.bridge_port, "master", "br0")


class Node(Host):
    """A witan node. Changes to `settings` take effect at the next start() or write_config()."""

    def __init__(self, lab, name, role, settings):
        super().__init__()
        self.lab, self.name, self.role = lab, name, role
        self.url = f"https://{self.ip}:8080"
        self.data = lab.base / name
        self.config = lab.base / f"{name}.conf"
        self.settings = {"name": name, "role": role, "data_dir": self.data, "socket": f"/run/{self.bridge_port}.sock",
                         "log": "stderr", "slots": 4, "job_cgroup": "none", "job_user": "root", **settings}
        self.process = None
        self.expected_helper_exits = 0
        self.write_config()

    def write_config(self):
        self.config.write_text("".join(f"{section_of(key)}\n{key} = {value}\n" for key, value in self.settings.items()))

    def start(self):
        self.write_config()
        self.process = self.lab.spawn(self.name, *self.enter, self.lab.binary, "start", f"--config={self.config}")
        return self

    def kill(self):
        self.process.kill()
        self.process.wait()

    def stop(self):
        self.process.terminate()
        self.process.wait(60)

    def log(self):
        return (self.lab.base / f"{self.name}.log").read_text(errors="replace")

    def check_log(self):
        """A crashed witan-http is restarted and its clients retry, so only the log shows the crash."""
        log = self.log()
        exits = re.findall(r"witan-http ended.*", log)[self.expected_helper_exits:]
        problems = exits + re.findall(r"(?:ERROR: \w+Sanitizer|runtime error:).*", log)
        assert not problems, f"{self.lab.base}/{self.name}.log: {problems}"

    def witan(self, command, *arguments, **options):
        return run(*self.enter, self.lab.binary, command, f"--config={self.config}", *arguments, **options)

    def rows(self, *command):
        return [json.loads(line) for line in self.witan(*command, "-o", "jsonl").stdout.splitlines()]

    def kept_elements(self, array: str) -> list[dict[str, Any]]:
        """The rows of the elements that are still in the history."""
        result = self.witan("jobs", "--all", "--array", array, "-o", "jsonl", code=None)
        assert result.returncode == 0 or "have left the history" in result.stderr, result
        return [json.loads(line) for line in result.stdout.splitlines()]

    def status(self):
        return self.rows("status")[0]

    def submit(self, *arguments: object, **options: Any) -> str:
        """Run `witan submit`, and return the job's ID."""
        return self.witan("submit", *arguments, **options).stdout.strip()

    def show(self, job: str) -> dict[str, Any]:
        return self.rows("job", "show", job)[0]

    def wait_for_state(self, job: str, state: str, timeout: float = 60) -> dict[str, Any]:
        """Return the job's row, once it has this state."""
        def row_in_state() -> dict[str, Any]:
            row = self.show(job)
            if row["state"] != state:
                raise CommandError(f"the job is {row['state']}")
            return row
        return wait_for(f"job {job} to be {state}", row_in_state, timeout)

    def wait_for_output(self, job: str, text: str, timeout: float = 60) -> None:
        wait_for(f"job {job} to print {text!r}", lambda: text in self.witan("logs", job).stdout, timeout)

    def wait_for_log(self, text: str, timeout: float = 60) -> None:
        """The log includes the node's earlier starts."""
        wait_for(f"{self.name} to log {text!r}", lambda: text in self.log(), timeout)

    def expect_refusal(self, text: str, *command: object, code: int, **options: Any) -> None:
        """The witan command must exit with `code`, and have `text` in its error message."""
        error = self.witan(*command, code=code, **options).stderr
        assert text in error, f"{text!r} is not in {error!r}"


def mode_flags(binary: Path, secure: bool) -> list[str]:
    """The flags of `init` for a mode. A release without --shared-key has that mode by default."""
    if secure:
        return ["--secure"]
    return ["--shared-key"] if "--shared-key" in run(binary, "help", "init").stdout else []


class Lab:
    """One cluster's key, nodes and logs, in build/lab/NAME. A second Lab is a second cluster on the same bridge."""

    def __init__(self, name, binary, secure=False):
        self.name = name
        self.binary = Path(binary).resolve()
        self.base = ROOT / "build/lab" / name
        self.nodes = []
        shutil.rmtree(self.base, ignore_errors=True)
        (self.base / "s1").mkdir(parents=True)
        output = run(self.binary, "init", "--no-start", f"--cluster={name}", f"--config={self.base}/witan.conf",
                     f"--data_dir={self.base}/s1", "--private_ip_selector=127.0.0.1/32",
                     *mode_flags(self.binary, secure)).stdout
        self.invite = output.split()[-1].split("@")[0]
        self.defaults = {"discovery": "static"}
        if secure:
            self.defaults["invite_file"] = self.secret_file("invite", self.invite)

    def secret_file(self, name, text):
        path = self.base / name
        path.touch(0o600)
        path.write_text(text)
        return path

    def spawn(self, name, *command, **options):
        """Start a process with its output appended to NAME.log."""
        with open(self.base / f"{name}.log", "ab") as log:
            return subprocess.Popen([str(word) for word in command], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                    **options)

    def node(self, name, role, **settings):
        """Add a node without starting it. The one named s1 bootstraps the cluster."""
        node = Node(self, name, role, {**self.defaults, **settings})
        self.nodes.append(node)
        if node.settings["discovery"] == "static":
            node.settings.setdefault("seeds", ",".join(other.ip for other in self.nodes))
            node.write_config()
        return node

    def cluster(self, schedulers=3, workers=1, **settings):
        """Start s1, s2... and w1, w2..., and wait until the cluster can run jobs and fail over."""
        nodes = [self.node(f"s{i + 1}", "scheduler", **settings).start() for i in range(schedulers)]
        if schedulers >= 3 and workers:  # a worker that joins before the third scheduler keeps its vote for a minute
            for node in nodes:
                wait_for(f"{node.name} to meet the schedulers", lambda: node.status()["members"] == schedulers)
        nodes += [self.node(f"w{i + 1}", "worker", **settings).start() for i in range(workers)]
        for node in nodes:
            wait_for(f"{node.name} to join", lambda: node.status()["members"] == len(nodes))
        for node in nodes[schedulers:]:
            client = nodes[0] if "invite_file" in self.defaults else node
            wait_for(f"{node.name} to register",
                     lambda: node.name in (row["name"] for row in client.rows("workers")))
        director = self.director()
        for node in nodes[:schedulers]:  # a witness can give the standby its quorum before the third has a store
            wait_for(f"{node.name}'s store", lambda: node.status()["state"] not in ("empty", "no-director"))
        if schedulers >= 3:
            wait_for("a standby", lambda: "witan_failure_tolerance 0" not in director.witan("metrics").stdout)
        return nodes

    def director(self):
        """Wait for a running node that is the director."""
        def is_director(node):
            return node.process and node.process.poll() is None and node.status()["director"] == node.name
        return wait_for("a director", lambda: next(filter(is_director, self.nodes), None))

    def ok(self, text):
        for node in self.nodes:
            if node.process:
                node.check_log()
        print(f"ok {self.name}: {text}", flush=True)


def begin(name, secure=False):
    """Restart this script inside the namespaces. Downloads must come before this call."""
    if not __debug__:
        sys.exit(f"{name}: unset PYTHONOPTIMIZE, which removes the assertions")
    if "LAB_NAMESPACE" not in os.environ:
        if os.geteuid() != 0 or not shutil.which("ip") or run("unshare", "--net", "true", code=None).returncode:
            skip(f"{name}: needs root, iproute2 and network namespaces")
        environment = {key: value for key, value in os.environ.items()
                       if not key.lower().endswith("_proxy") and not key.startswith(("WITAN_", "AWS_"))}
        sys.stdout.flush()
        # The shell is process 1, and reaps orphans.
        os.execvpe("unshare", ["unshare", "--net", "--pid", "--mount-proc", "--kill-child", "bash", "-c", '"$@"; exit',
                               name, sys.executable, *sys.argv], {**environment, "LAB_NAMESPACE": name})
    run("mount", "-t", "tmpfs", "-o", "mode=755", "none", "/run")
    run("ip", "-batch", "-", input="link set lo up\nlink add br0 address 02:00:00:00:00:fe type bridge\n"
        f"addr add {HUB}/24 dev br0\nlink set br0 up\n")
    os.environ.update(XDG_CACHE_HOME="/run/cache", XDG_CONFIG_HOME="/run/config")
    return Lab(name, sys.argv[1], secure)


def debian_program(name, *packages):
    """The path of a program, from PATH or unpacked under build/. Installing a server's package would also start it."""
    folder = ROOT / "build/packages" / packages[0]
    search = f"{os.environ['PATH']}:{folder}/usr/bin:{folder}/usr/sbin"
    folder.mkdir(parents=True, exist_ok=True)
    with open(folder / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # another lab may be unpacking it
        if not shutil.which(name, path=search):
            if not shutil.which("apt-get"):
                skip(f"{name} is not installed")
            run("apt-get", "download", *packages, cwd=folder, timeout=600)
            for archive in folder.glob("*.deb"):
                run("dpkg-deb", "--extract", archive, folder)
    return shutil.which(name, path=search)


def install_conda(prefix: Path, *packages: str) -> None:
    """Create an environment from conda-forge, once. An interrupted installation starts over."""
    prefix.parent.mkdir(parents=True, exist_ok=True)
    if (prefix / "complete").exists():
        return
    if not shutil.which("micromamba"):
        skip("micromamba is not installed")
    with open(prefix.parent / "mamba.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # another lab may be installing it
        if not (prefix / "complete").exists():
            shutil.rmtree(prefix, ignore_errors=True)
            run("micromamba", "create", "-y", "-r", prefix.parent / "mamba", "-p", prefix, "-c", "conda-forge",
                *packages, timeout=1800)
            (prefix / "complete").touch()

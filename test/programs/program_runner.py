"""Runs the programs on a lab's cluster, and compares what they do with their expectations. See README.md."""
import difflib
import fnmatch
import os
import signal
import subprocess
import sys
from collections.abc import Collection
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

import cluster
import gate
import releases

FOLDER = cluster.ROOT / "test/programs"
AT_ONCE = 4
TIMEOUT_S = 300


@dataclass(frozen=True)
class Release:
    witan: Path
    source: Path


def release_of(witan: Path) -> Release:
    """A build of an earlier commit has its own source tree."""
    witan = witan.resolve()
    is_earlier = witan.is_relative_to((cluster.ROOT / "build/previous").resolve())
    return Release(witan, releases.source_of(witan) if is_earlier else cluster.ROOT)


def given_build() -> Release:
    return release_of(Path(sys.argv[1]))


class Site:
    """The cluster and the environment that README.md promises to a program."""

    def __init__(self, name: str, nodes: Release, clients: Release) -> None:
        cluster.begin(name)
        self.lab = cluster.Lab(name, nodes.witan)  # the nodes' release creates the cluster
        self.clients = clients
        # On a busy machine, the default timeouts could take a slow node for a failed one.
        settings = {"slots": 16, "cpus": 16, "in_process_worker": "no",
                    "tolerated_pause_ms": 10000, "election_ms": 2000}
        self.s1, self.s2, self.w1, self.w2 = self.lab.cluster(schedulers=2, workers=2, **settings)
        cluster.wait_for("both workers",
                         lambda: [row["status"] for row in self.s1.rows("workers")] == ["connected"] * 2)
        cluster.wait_for("HTTPS", lambda: self.s1.witan("certificate", "--pem").stdout)
        self.ca_file = self.lab.base / "ca.pem"
        self.ca_file.write_text(self.s1.witan("certificate", "--pem").stdout)
        self.token = self.s1.witan("token", "create", "programs", "--role", "operator").stdout.strip()

    def environment(self, base: Path, remote: bool) -> dict[str, str]:
        programs = self.clients.witan.parent
        variables = {"PATH": f"{programs}:{programs}/slurm:/usr/local/bin:/usr/bin:/bin", "LANG": "C.UTF-8",
                     "TZ": "UTC", "USER": "root", "HOME": base / "home", "TMPDIR": base / "tmp",
                     "PYTHONPATH": self.clients.source / "cli/python", "PYTHONDONTWRITEBYTECODE": "1"}
        if remote:
            variables.update(WITAN_ADDRESS=self.s1.url, WITAN_TOKEN=self.token, WITAN_CA_FILE=self.ca_file)
        else:
            variables.update(WITAN_CONFIG=self.s1.config, WITAN_SOCKET=self.s1.settings["socket"],
                             W1_SOCKET=self.w1.settings["socket"], W1_LOG=self.lab.base / "w1.log")
        return {name: str(value) for name, value in variables.items()}

    def run(self, program: Path) -> str:
        """Return what the program did, in the format of an expectation."""
        base = self.base_of(program)
        for name in "work", "home", "tmp":
            (base / name).mkdir(parents=True)
        interpreter = sys.executable if program.suffix == ".py" else "bash"
        environment = self.environment(base, remote=program.parent.name in ("api", "python"))
        with open(base / "stdout", "wb") as stdout, open(base / "stderr", "wb") as stderr:
            process = subprocess.Popen([*self.s1.enter, interpreter, program], cwd=base / "work", env=environment,
                                       stdin=subprocess.DEVNULL, stdout=stdout, stderr=stderr, umask=0o022,
                                       start_new_session=True)
        try:
            text = f"exit code: {process.wait(TIMEOUT_S)}\n"
        except subprocess.TimeoutExpired:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()
            text = f"still running after {TIMEOUT_S} s\n"
        text += section("stdout", base / "stdout")
        if "\n# stderr is checked.\n" in program.read_text():
            text += section("stderr", base / "stderr")
        return text + describe_files(base / "work")

    def base_of(self, program: Path) -> Path:
        return self.lab.base / "programs" / name_of(program)


def name_of(program: Path) -> str:
    return f"{program.parent.name}/{program.stem}"


def section(title: str, path: Path) -> str:
    content = path.read_bytes().decode(errors="backslashreplace")
    if not content:
        return f"{title}: empty\n"
    lines = [f"| {line}" if line else "|" for line in content.removesuffix("\n").split("\n")]
    if not content.endswith("\n"):
        lines.append("(no newline at the end)")
    return "\n".join([f"{title}:", *lines, ""])


def describe_files(folder: Path) -> str:
    text = ""
    for path in sorted(folder.rglob("*")):
        name = path.relative_to(folder)
        if path.is_symlink():
            text += f"link {name}: {path.readlink()}\n"
        elif path.is_file():
            text += section(f"{'executable' if path.stat().st_mode & 0o100 else 'file'} {name}", path)
        elif not any(path.iterdir()):
            text += f"directory {name}: empty\n"
    return text


def chosen_programs() -> list[Path]:
    pattern = os.environ.get("ONLY", "*")
    programs = [FOLDER / name for name in gate.frozen_files(FOLDER) if name.endswith((".sh", ".py"))]
    chosen = [program for program in programs if fnmatch.fnmatch(name_of(program), pattern)]
    assert chosen, f"no program matches ONLY={pattern}"
    return chosen


def run_all(site: Site, programs: list[Path]) -> dict[Path, str]:
    """The programs in admin/ need the cluster to themselves, so they run last, and one at a time."""
    alone = [program for program in programs if program.parent.name == "admin"]
    together = [program for program in programs if program not in alone]
    with ThreadPoolExecutor(AT_ONCE) as pool:
        results = dict(zip(together, pool.map(site.run, together)))
    return results | {program: site.run(program) for program in alone}


def record(name: str, release: Release) -> None:
    site = Site(name, release, release)
    for program, result in run_all(site, chosen_programs()).items():
        program.with_suffix(".expected").write_text(result)
        site.lab.ok(f"recorded {name_of(program)}, {result.splitlines()[0]}")


def check(name: str, nodes: Release, clients: Release, left_out: Collection[str] = ()) -> None:
    """With two releases, a program may also do what it did before this release's upgrade steps."""
    site = Site(name, nodes, clients)
    earlier = gate.hashes_before_newest_steps(cluster.ROOT) if nodes != clients else {}
    programs = [program for program in chosen_programs()
                if str(program.relative_to(FOLDER)) not in earlier and name_of(program) not in left_out]
    failed = []
    for program, result in run_all(site, programs).items():
        expectation = program.with_suffix(".expected")
        expected = expectation.read_bytes().decode()
        if result == expected or gate.digest(result.encode()) == earlier.get(str(expectation.relative_to(FOLDER))):
            site.lab.ok(name_of(program))
            continue
        failed.append(name_of(program))
        sys.stdout.writelines(difflib.unified_diff(expected.splitlines(True), result.splitlines(True),
                                                   str(expectation), "what the program did"))
        print(section("its stderr", site.base_of(program) / "stderr"), flush=True)
    if failed:
        sys.exit(f"{name}: these programs did not do what is expected: {' '.join(failed)}")

"""Derives the names that a release documents, and asks a build whether it still has them. See README.md.

A line of a list is a kind and a name. For some kinds the build can list all its names, and `listed` has those. The
others come from the manual, and a method has_KIND asks the build about each.
"""
import dataclasses
import functools
import importlib
import inspect
import json
import os
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import api_client
import cluster
from cluster import run, wait_for

UNKNOWN = "--no-such-option"
SLURM_COMMANDS = "sbatch", "srun", "salloc", "squeue", "scancel", "sacct", "sinfo", "scontrol", "sacctmgr"
VARIABLE_PREFIXES = "WITAN_DEVICES_", "WITAN_RESOURCE_", "WITAN_SECRET_"
JSON_TYPES = {str: "string", bool: "boolean", int: "number", float: "number", list: "array", dict: "object",
              type(None): "null"}
# The words in capitals stand for the jobs that Build.fill() submits.
LISTINGS = ["audit", "calendar list", "calendar show nightly", "certificate", "config show --origin", "director",
            "discovery", "events", "exec -- true", "group list", "group show all", "invite list", "job attempts ENDED",
            "job show ARRAY", "job show ENDED", "job steps ENDED", "job wait ENDED", "jobs --all", "keys list",
            "label list", "limit list", "members", "node drains", "plan -- true", "query ping --timeout 1m",
            "service list", "service show hello", "status", "store", "token list", "usage", "user list", "whoami",
            "why WAITING", "window list", "workers"]


def manual_page(source: Path, name: str) -> str:
    return (source / "conf" / name).read_text().replace("\\-", "-")


def table_names(source: Path, page: str, heading: str, column: int = 0) -> list[str]:
    """The words in backquotes in one column of the tables whose first row starts with `heading`."""
    tables = [text.split("\n\n")[0] for text in manual_page(source, page).split(f"\n{heading}")[1:]]
    assert tables, f"{page} has no table {heading}"
    cells = [row.split("|")[column + 1] for table in tables for row in table.splitlines()[2:]]
    return re.findall(r"`([\w.-]+)`", " ".join(cells))


def documented_commands(source: Path) -> Iterator[str]:
    page = manual_page(source, "man/witan.1").split('.\\" END GENERATED')[0]
    common, *sections = page.split("\n.SS witan ")
    for section in sections:
        command = re.match(r"[a-z][a-z-]*( [a-z][a-z-]*)?", section)[0]
        for name in command, *re.findall(r"Alias: \\fBwitan (.*?)\\fR", section):
            yield f"command {name}"
        if command == "jobs":
            section += common
        if "Also takes the options of" in section:
            section += next(other for other in sections if other.startswith("run "))
        for names, value, text in re.findall(r"(?m)^\.TP\n\.B (-[\w-]+(?:, -[\w-]+)*)( .*)?\n(.*)", section):
            names = names.split(", ")
            for name in names:
                yield f"option {command} {name}{' VALUE' if value else ''}"
            for choices in re.findall(r"One of (.*?)\.", text):
                yield from (f"choice {command} {names[-1]} {choice}" for choice in re.split(", | or ", choices))


def documented_settings(source: Path) -> Iterator[str]:
    parts = re.split(r"(?m)^(\[\w+\])$", manual_page(source, "witan.conf"))
    for section, text in zip(parts[1::2], parts[2::2]):
        yield from (f"setting {section} {line}" for line in re.findall(r"(?m)^#(\w+ =.*)", text))


def documented_job_keys(source: Path) -> Iterator[str]:
    attributes = table_names(source, "guide/job-attributes.md", "| Flag | Job file |", 1)
    for section, keys in re.findall(r"(?m)^\| `\[(\w+).*?\]` \|(.*)", manual_page(source, "guide/jobs.md")):
        names = re.findall(r"`(\w+)`", re.sub(r"\(.*?\)", "", keys)) + (attributes if section == "job" else [])
        yield from (f"job-key {section} {name}" for name in names)


def documented_words(source: Path) -> Iterator[str]:
    tables = [("problem", "guide/problems.md", "| Kind | Meaning |", 0),
              ("health", "guide/status.md", "| Level | Condition |", 1),
              ("state", "guide/status.md", "| State | Meaning |", 0),
              ("journal-kind", "guide/status.md", "| `WITAN_KIND` | Meaning |", 0),
              ("replication", "guide/pipelines.md", "| `Copies` | Meaning |", 0)]
    for subject, page, heading, column in tables:
        yield from (f"word {subject} {name}" for name in table_names(source, page, heading, column))
    causes = manual_page(source, "guide/usage.md").split("why each attempt ended:")[1].split(".")[0]
    yield from (f"word cause {name}" for name in re.findall(r"`(\w+)`", causes))
    for name in table_names(source, "guide/jobs.md", "| State | Meaning |") + ["running", "waiting"]:
        yield f"job-state {name}"
    pages = [source / "README.md", *source.glob("conf/guide/*.md"), *source.glob("conf/man/*")]
    for page in pages:
        for name in re.findall(r"(?:SLURM_)?WITAN_[A-Z_]+", page.read_text()):
            yield "variable " + next((prefix for prefix in VARIABLE_PREFIXES if name.startswith(prefix)), name)
    statuses = manual_page(source, "man/witan.1").split(".SH EXIT STATUS")[1].split(".SH")[0]
    yield from (f"exit-code {code}" for code in re.findall(r"(?m)^\.B (\d+)$", statuses))


def schema_names(name: str, schema: dict[str, Any]) -> Iterator[str]:
    """Each field with its type, and each value of an enumeration."""
    types = schema.get("type", [])
    for kind in [types] if isinstance(types, str) else types:
        if kind not in ("null", "object"):
            yield f"{name} {kind}"
    if "$ref" in schema:
        yield f"{name} {schema['$ref'].rpartition('/')[2]}"
    yield from (f"{name} = {value}" for value in schema.get("enum", []) if value is not None)
    for field, inner in schema.get("properties", {}).items():
        yield from schema_names(f"{name}.{field}", inner)
    for key, suffix in ("items", "[]"), ("additionalProperties", ".*"):
        if isinstance(schema.get(key), dict):
            yield from schema_names(name + suffix, schema[key])
    for inner in schema.get("anyOf", []):
        yield from schema_names(name, inner)


class Build:
    """A build, its source tree, and a secure cluster of it that has something in each listing."""

    def __init__(self, name: str, witan: Path, source: Path) -> None:
        cluster.begin(name)
        # A command that misses its unknown option must not change the machine.
        for folder in "/run/etc", "/run/overlay":
            os.mkdir(folder)
        run("mount", "-t", "overlay", "-o", "lowerdir=/etc,upperdir=/run/etc,workdir=/run/overlay", "none", "/etc")
        run("mount", "-t", "tmpfs", "none", "/var/lib")
        self.witan, self.source = witan, source
        self.lab = cluster.Lab(name, witan, secure=True)
        self.scratch = self.lab.base / "scratch"
        self.scratch.mkdir()
        os.chdir(self.scratch)
        os.environ.update(HOME=str(self.scratch), XDG_CONFIG_HOME=str(self.scratch), WITAN_CONFIG="/dev/null")
        self.scheduler, self.worker = self.lab.cluster(schedulers=1, workers=1, labels="disk=ssd")
        self.api = api_client.connect(self.scheduler)
        self.jobs = self.fill()

    def fill(self) -> dict[str, str]:
        node = self.scheduler
        jobs = {"ENDED": node.submit("--", "true"), "ARRAY": node.submit("--array", "1-2", "--", "false"),
                "WAITING": node.submit("--on", "disk=none", "--", "true")}
        node.witan("job", "wait", jobs["ENDED"], jobs["ARRAY"], code=125)
        node.witan("service", "put", "hello", "-", input="[job]\nrun = false\n")
        node.witan("calendar", "put", "nightly", "--cron", "0 0 29 2 *", "service:hello")
        node.witan("calendar", "run", "nightly")
        node.witan("user", "add", "ann", "--role", "viewer", "--password-stdin", input="an example password\n")
        node.witan("window", "add", "power", "--all", "--from", "+9d", "--for", "1h")
        node.witan("limit", "set", "default", "--running", "100")
        wait_for("the failed calendar entry's problem", lambda: "calendar-failed" in node.witan("metrics").stdout)
        return jobs

    def listed_keys(self) -> Iterator[str]:
        for listing in LISTINGS:
            if listing == "node drains":
                self.scheduler.witan("node", "disable", "w1")
            words, dashes, command = listing.partition(" -- ")
            words = [self.jobs.get(word, word) for word in words.split()]
            title = re.sub(r" -.*", "", listing)
            rest = (dashes + command).split()
            rows = self.scheduler.witan(*words, "-o", "jsonl", *rest).stdout.splitlines()
            assert rows, f"`witan {listing}` has no rows"
            for row in rows:
                for key, value in json.loads(row).items():
                    yield f"key {title}: {key} {JSON_TYPES[type(value)]}"
            for header in self.scheduler.witan(*words, "-o", "csv", *rest, code=None).stdout.splitlines()[:1]:
                yield f"csv {title}: {header.removeprefix(chr(0xfeff))}"
            if listing == "node drains":
                self.scheduler.witan("node", "enable", "w1")

    def listed_api(self) -> Iterator[str]:
        reference = self.api.get("/openapi.json")
        for path, operations in reference["paths"].items():
            for method, operation in operations.items():
                route = f"route {method.upper()} {path}"
                yield route
                yield from (f"{route} {item['in']} {item['name']}" for item in operation.get("parameters", []))
                bodies = {"takes": operation.get("requestBody", {}), **operation["responses"]}
                for status, body in bodies.items():
                    for content in body.get("content", {}).values():
                        yield from schema_names(f"{route} {status}", content.get("schema", {}))
        for name, schema in reference["components"]["schemas"].items():
            yield from schema_names(f"field {name}", schema)

    def listed_metrics(self) -> Iterator[str]:
        for node in self.scheduler, self.worker:
            text = node.witan("metrics").stdout
            yield from (f"metric {name}" for name in re.findall(r"(?m)^# TYPE (.*)", text))
            yield from (f"metric {name}" for name in re.findall(r'(?m)^\w+{(?:state|level|view)="[\w-]+"}', text))

    def listed_python(self) -> Iterator[str]:
        sys.path.insert(0, str(self.source / "cli/python"))
        package = importlib.import_module("witan_cluster")
        for name in package.__all__:
            yield f"python {name}"
            value = getattr(package, name)
            members = {member: inner for base in value.__mro__ if base.__module__.startswith("witan_cluster")
                       for member, inner in vars(base).items()}
            if dataclasses.is_dataclass(value):
                members.update((field.name, None) for field in dataclasses.fields(value))
            for member, inner in members.items():
                full_name = name if member == "__init__" else f"{name}.{member}"
                if "._" not in full_name:
                    yield f"python {full_name}"
                    if inspect.isfunction(inner) and name != "Result" and not issubclass(value, Exception):
                        yield from (f"python {full_name}({word})" for word in inspect.signature(inner).parameters)

    @functools.cached_property
    def listed(self) -> set[str]:
        units = self.source / "conf/systemd"
        return {*self.listed_keys(), *self.listed_api(), *self.listed_metrics(), *self.listed_python(),
                *(f"unit {path.relative_to(units)}" for path in units.rglob("*.*")),
                *(f"sacct-field {name}" for name in self.slurm("sacct", "--helpformat").stdout.split())}

    def slurm(self, command: str, *arguments: str) -> Any:
        return run(self.witan.parent / "slurm" / command, *arguments, code=None)

    def slurm_options(self) -> Iterator[str]:
        """witan-slurm(1) refers to --help for these."""
        for command in SLURM_COMMANDS:
            text = self.slurm(command, "--help").stdout
            for short, long, value in re.findall(r"(?m)^ +(?:(-\w), )?(--[\w-]+)(=?)", text):
                for name in filter(None, (short, long)):
                    yield f"slurm-option {command} {name}{' VALUE' if value else ''}"

    @functools.cache
    def help(self, *command: str) -> str:
        result = run(self.witan, "help", *command, code=None)
        return result.stdout if result.returncode == 0 else ""

    @functools.cached_property
    def program_bytes(self) -> bytes:
        return b"".join(path.read_bytes() for path in self.witan.parent.glob("witan*"))

    def has_command(self, *command: str) -> bool:
        """For an unknown subcommand, `help` describes the command."""
        return self.help(*command) not in ("", self.help(*command[:-1]))

    @functools.cache
    def before_options(self, *command: str) -> list[str]:
        """Some commands take their first words for names, even if they start with a dash."""
        for words in [*command], [*command, "name"], [*command, "name", "name"]:
            if f"unknown option `{UNKNOWN}`" in run(self.witan, *words, UNKNOWN, f"{UNKNOWN}-2", code=None).stderr:
                return words
        raise AssertionError(f"`witan {' '.join(command)}` does not name an unknown option")

    def has_option(self, *words: str) -> bool:
        """The parser names the first option that it does not know. Those at the end keep the command from running."""
        start = next(i for i, word in enumerate(words) if word.startswith("-"))
        if not self.has_command(*words[:start]):
            return False
        result = run(self.witan, *self.before_options(*words[:start]), *words[start:], UNKNOWN, UNKNOWN, code=None)
        return f"unknown option `{words[start]}`" not in result.stderr

    def has_choice(self, *words: str) -> bool:
        *command, option, choice = words
        described = re.search(rf"(?ms)^ +(-[\w-]+, )*{option}[ ,].*?(?=^ +-|^$|\Z)", self.help(*command))
        return bool(described) and choice in re.findall(r"[\w-]+", described[0])

    def has_setting(self, section: str, name: str, _equals: str, *default: str) -> bool:
        value = " ".join(default)
        Path("witan.conf").write_text(f"{section}\n{name} = {value}\n")
        return run(self.witan, "config", "show", "--config=witan.conf", f"--{name}={value}", code=None).returncode == 0

    def has_job_key(self, section: str, key: str) -> bool:
        def is_unknown(name: str) -> bool:
            heading = "[job]" if section == "job" else f"[job]\n[{section} a]"
            text = f"{heading}\n{name} = 1\n"
            error = run(self.witan, "submit", "--check", "-", input=text, code=None).stderr
            return "unknown key" in error or "does not belong" in error
        assert is_unknown("no_such_key")
        return not is_unknown(key)

    def has_slurm_option(self, command: str, option: str, *value: str) -> bool:
        unknown = "` is unknown"
        assert unknown in self.slurm(command, UNKNOWN).stderr
        return option + unknown not in self.slurm(command, option, *value, UNKNOWN, UNKNOWN).stderr

    def has_job_state(self, state: str) -> bool:
        return self.scheduler.witan("jobs", "--state", state, code=None).returncode == 0

    def has_word(self, _subject: str, word: str) -> bool:
        """No command lists these, so this looks for the string in the programs."""
        return word.encode() + b"\0" in self.program_bytes

    def has_variable(self, name: str) -> bool:
        """It is a setting's, or the programs have it as a string."""
        settings = run(self.witan, "config", "show", "-o", "name").stdout.split()
        if name.removeprefix("WITAN_").lower() in settings:
            return True
        return bool(re.search(rf"{name}(?![A-Z_])".encode(), self.program_bytes))

    def has_exit_code(self, code: str) -> bool:
        if code == "75":
            alone = cluster.Lab(f"{self.lab.name}-alone", self.witan).node("w1", "worker").start()
            wait_for("the node", alone.status)
            return alone.witan("jobs", "--no-wait", code=None).returncode == 75
        if code == "77":
            return self.worker.witan("token", "list", code=None).returncode == 77
        commands = {"0": ["jobs"], "1": ["job", "show", "n999999"], "64": ["jobs", UNKNOWN],
                    "69": ["jobs", "--socket=none", "--no-wait"], "78": ["config", "check", "--slots=many"],
                    "124": ["job", "wait", "--timeout=100ms", self.jobs["WAITING"]],
                    "125": ["job", "wait", self.jobs["ARRAY"]]}
        return self.scheduler.witan(*commands[code], code=None).returncode == int(code)

    def has_key(self, *words: str) -> bool:
        """Whether a value is null can depend on timing, so null matches any type."""
        *key, kind = words
        kinds = JSON_TYPES.values() if kind == "null" else (kind, "null")
        return any(f"key {' '.join(key)} {other}" in self.listed for other in kinds)

    def has_csv(self, *words: str) -> bool:
        """Columns may be added at the end."""
        return any(f"{line},".startswith(f"csv {' '.join(words)},") for line in self.listed)

    def has(self, line: str) -> bool:
        kind, *words = line.split()
        probe = getattr(self, f"has_{kind.replace('-', '_')}", None)
        return probe(*words) if probe else line in self.listed

    def documented(self) -> set[str]:
        """The manual refers to /openapi.json, `witan metrics` and the listings themselves for their names."""
        code = " ".join(re.findall(r"(?m)`.*?`|^    .*", manual_page(self.source, "guide/python.md")))
        python_words = {"Job", "Result", *re.findall(r"\w+", code)}
        listed = {line for line in self.listed
                  if not line.startswith("python ") or python_words.issuperset(re.findall(r"\w+", line)[1:])}
        return {*listed, *self.slurm_options(), *documented_commands(self.source),
                *documented_settings(self.source), *documented_job_keys(self.source), *documented_words(self.source)}

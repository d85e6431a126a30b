"""Runs `witan watch --jobs` for the labs, in the current directory."""
import json
from pathlib import Path
from typing import Any

import cluster
from cluster import wait_for

Event = dict[str, Any]


class Watcher:
    """Its command runs `script` with the event in $event, and then appends it to NAME.events."""

    def __init__(self, lab: cluster.Lab, name: str, node: cluster.Node | None, *options: Any, script: str = ":",
                 **popen: Any):
        self.lab, self.name, self.popen = lab, name, popen
        handler = ["sh", "-c", f'read -r event; {script}; printf "%s\\n" "$event" >>{name}.events']
        self.arguments = ["watch", "--jobs", *([f"--config={node.config}"] if node else []), *options, "--", *handler]

    def spawn(self) -> "Watcher":
        self.process = self.lab.spawn(self.name, self.lab.binary, *self.arguments, **self.popen)
        return self

    def start(self) -> "Watcher":
        starts = self.log().count("watching jobs")
        self.spawn()
        wait_for(f"{self.name} to start", lambda: self.log().count("watching jobs") > starts)
        return self

    def stop(self) -> None:
        self.process.terminate()
        assert self.process.wait(30) == 0, self.log()

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def log(self) -> str:
        path = self.lab.base / f"{self.name}.log"
        return path.read_text(errors="replace") if path.exists() else ""

    def wait_for_log(self, text: str) -> None:
        wait_for(f"{self.name} to log {text!r}", lambda: text in self.log())

    def runs(self) -> list[Event]:
        path = Path(f"{self.name}.events")
        return [json.loads(line) for line in path.read_text().split("\n")[:-1]] if path.exists() else []

    def events(self, job: str | None = None) -> list[Event]:
        """Without repeats."""
        unique = {event["id"]: event for event in self.runs()}.values()
        return [event for event in unique if not job or (event["job"] and event["job"]["id"] == job)]

    def expect(self, job: str, names: str) -> list[Event]:
        wait_for(f"{self.name} to get {names} of {job}", lambda: len(self.events(job)) >= len(names.split()))
        events = self.events(job)
        assert [event["event"] for event in events] == names.split(), events
        return events

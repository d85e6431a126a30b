"""A client, a terminal and an HTTP server, for the labs of `run --pty`, `job exec` and `job forward`.

Run as a program with a port and an address, this is the server.
"""
import hashlib
import http.client
import http.server
import itertools
import json
import random
import re
import shlex
import socket
import subprocess
import sys
from pathlib import Path
from typing import Any, Iterator

BLOCK = 1 << 16


def content(size: int) -> Iterator[bytes]:
    """Numbered blocks, so that one that is lost, repeated or moved changes the hash."""
    block = random.Random(1).randbytes(BLOCK - 8)
    for number in range(size // BLOCK):
        yield number.to_bytes(8, "big") + block


def content_hash(size: int) -> str:
    digest = hashlib.sha1()
    for block in content(size):
        digest.update(block)
    return digest.hexdigest()


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        """/SIZE is that much content. It has no length, so only a reset shows that it is incomplete."""
        self.send_response(200)
        self.end_headers()
        for block in content(int(self.path[1:])):
            self.wfile.write(block)

    def do_POST(self) -> None:
        """Answers with the body's hash, once the client has closed its direction."""
        self.wfile.write(hashlib.file_digest(self.rfile, "sha1").hexdigest().encode())

    def log_message(self, *arguments: Any) -> None:
        pass


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128


if __name__ == "__main__":
    Server.address_family = socket.AF_INET6 if ":" in sys.argv[2] else socket.AF_INET
    server = Server((sys.argv[2], int(sys.argv[1])), Handler)
    print("listening", flush=True)
    server.serve_forever()

from cluster import run, wait_for  # noqa: E402


def server_command(port: int, address: str = "127.0.0.1") -> list[str]:
    return ["/usr/bin/python3", "-c", Path(__file__).read_text().split("from cluster import")[0], str(port), address]


def public_program(witan: Path) -> Path:
    """The program at a path that every user can reach, which the checkout may not be."""
    folder = Path("/run/programs")
    folder.mkdir()
    run("mount", "--bind", witan.parent, folder)
    return folder / witan.name


class Client:
    """The CLI of one user. `prefix` ends with the program, and `options` select the node or address."""

    def __init__(self, prefix: list[Any], *options: str) -> None:
        self.prefix, self.options = [str(word) for word in prefix], options

    def command(self, name: str, *arguments: Any) -> list[str]:
        return [*self.prefix, name, *self.options, *map(str, arguments)]

    def run(self, *command: Any, **options: Any) -> Any:
        return run(*self.command(*command), **options)

    def start(self, *command: Any, **options: Any) -> Any:
        pipes = {name: subprocess.PIPE for name in ("stdin", "stdout", "stderr")}
        return subprocess.Popen(self.command(*command), **{**pipes, **options})

    def submit(self, *arguments: Any) -> str:
        return str(self.run("submit", *arguments).stdout.strip())

    def exec(self, job: str, script: str, *flags: str, **options: Any) -> Any:
        return self.run("job", "exec", job, *flags, "--", "sh", "-c", script, **options)

    def show(self, job: str) -> Any:
        return json.loads(self.run("job", "show", job, "-o", "jsonl").stdout)

    def await_state(self, job: str, state: str) -> None:
        wait_for(f"a job that is {state}", lambda: self.show(job)["state"] == state)

    def serve(self, port: int, *flags: str, address: str = "127.0.0.1") -> str:
        job = self.submit(*flags, "--", *server_command(port, address))
        wait_for("the server", lambda: "listening" in self.run("logs", job).stdout)
        return job


class Forward:
    """`witan job forward` on a free port. The client must be in the lab's own network namespace."""

    def __init__(self, client: Client, job: str, port: int, *flags: str) -> None:
        self.process = client.start("job", "forward", job, f"0:{port}", *flags, text=True)
        line = self.process.stdout.readline()
        assert line, self.process.stderr.read()
        self.port = int(re.findall(r"127\.0\.0\.1:(\d+)", line)[0])

    def get(self, size: int) -> Any:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        connection.request("GET", f"/{size}")
        return connection.getresponse()

    def download(self, size: int) -> None:
        assert hashlib.file_digest(self.get(size), "sha1").hexdigest() == content_hash(size)

    def stop(self) -> None:
        self.process.terminate()
        assert self.process.wait(30) == 143


class Terminal:
    """A shell in a window of a private tmux server."""
    numbers = itertools.count(1)

    def __init__(self) -> None:
        self.socket = f"/run/tmux-{next(Terminal.numbers)}"
        self.tmux("-f", "/dev/null", "new-session", "-d", "-x", "100", "-y", "40", "env PS1='local> ' sh")
        self.expect("local>")

    def tmux(self, *command: str) -> str:
        return str(run("tmux", "-S", self.socket, *command).stdout)

    def press(self, *keys: str) -> None:
        self.tmux("send-keys", *keys)

    def type(self, line: str) -> None:
        self.tmux("send-keys", "-l", line, ";", "send-keys", "Enter")

    def screen(self) -> str:
        return self.tmux("capture-pane", "-p", "-J")

    def expect(self, pattern: str) -> Any:
        try:
            return wait_for(pattern, lambda: re.search(pattern, self.screen(), re.MULTILINE), timeout=30)
        except AssertionError:
            print(self.screen())
            raise

    def ask(self, command: str) -> str:
        """The one line that a shell command prints."""
        number = next(Terminal.numbers)
        self.type(f'echo "[{number}" "$({command})]"')
        return str(self.expect(rf"\[{number} (.*)\]$")[1])

    def modes(self) -> str:
        return str(run("stty", "-g", "-F", self.tmux("display", "-p", "#{pane_tty}").strip()).stdout)

    def open_shell(self, command: list[str]) -> None:
        """Run a client whose command is bash. Its pid and exit code are shown too."""
        self.type("clear; sh -c 'echo pid=$$; exec \"$@\"' - " + shlex.join(
            [*command, "--", "env", "PS1=remote> ", "bash", "--norc"]) + "; echo status=$?")
        self.expect(r"\Apid=\d+$(?s:.*)^remote> *$\s*\Z")
        self.pid = int(self.expect(r"^pid=(\d+)")[1])

    def status(self) -> int:
        return int(self.expect(r"status=(\d+)")[1])

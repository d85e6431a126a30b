"""The ways in which a user gets a job's result files, for labs that compare them."""
import io
import json
import shutil
import sys
import tarfile
import warnings
from dataclasses import dataclass, field
from pathlib import Path

import api_client
import cluster

sys.path.insert(0, str(cluster.ROOT / "cli/python"))
sys.dont_write_bytecode = True
import witan_cluster  # noqa: E402


@dataclass
class Fetched:
    """`files` is what arrived, also after a failure. `messages` has the warnings and errors."""
    succeeded: bool
    messages: str
    files: dict = field(default_factory=dict)


def files_in(directory):
    return {str(path.relative_to(directory)): path.read_bytes() for path in directory.rglob("*")
            if path.is_file() and not path.is_symlink() and path.name != ".witan-kept-apart"}


class Routes:
    def __init__(self, lab, node):
        self.node = node
        self.directory = lab.base / "fetched"
        self.api = api_client.connect(node, "routes", "admin")
        (lab.base / "ca.pem").write_text(self.api.ca)
        self.client = witan_cluster.Client(node.ip, token=self.api.token, ca_file=f"{lab.base}/ca.pem")
        self.all = [self.cli, self.https, self.python]

    def empty_directory(self):
        shutil.rmtree(self.directory, ignore_errors=True)
        self.directory.mkdir()
        return self.directory

    def cli(self, job):
        result = self.node.witan("job", "fetch", job, "--to", self.empty_directory(), code=None)
        return Fetched(result.returncode == 0, result.stderr, files_in(self.directory))

    def https(self, job):
        path = f"/v1/jobs/{job}/files?warnings=true"
        try:
            response = self.api.request("GET", path)
        except (api_client.http.client.IncompleteRead, OSError):
            response = self.api.request("GET", f"{path}&dry_run=true")
            assert response.status != 200, "the transfer broke off without a cause"
        if response.status != 200:
            return Fetched(False, response.data["error"]["message"])
        fetched = Fetched(True, "")
        with tarfile.open(fileobj=io.BytesIO(response.data)) as archive:
            for entry in archive:
                if entry.uname == "witan":
                    fetched.messages = "".join(f"{loss['message']}\n" for loss in json.load(archive.extractfile(entry)))
                elif entry.isfile():
                    fetched.files[entry.name] = archive.extractfile(entry).read()
        return fetched

    def python(self, job):
        with warnings.catch_warnings(record=True) as seen:
            warnings.simplefilter("always", UserWarning)
            try:
                self.client.job(job).fetch(self.empty_directory())
            except witan_cluster.WitanError as error:
                return Fetched(False, str(error), files_in(self.directory))
        return Fetched(True, "".join(f"{warning.message}\n" for warning in seen), files_in(self.directory))


class Gate:
    """A job that others wait for, with `flag`, until it is opened."""

    def __init__(self, node):
        self.path = node.lab.base / "gate"
        job = node.witan("submit", "--", "sh", "-c", f"until rm {self.path}; do sleep 0.01; done 2>/dev/null")
        self.flag = f"--after={job.stdout.strip()}"

    def open(self):
        self.path.touch()


def flip_byte(path: Path, offset: int, mask: int = 1) -> None:
    with path.open("r+b") as file:
        file.seek(offset)
        byte = file.read(1)[0]
        file.seek(offset)
        file.write(bytes([byte ^ mask]))

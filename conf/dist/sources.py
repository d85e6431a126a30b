#!/usr/bin/env python3
"""sources.py DOCS CACHE OUTPUT: pack the sources of a built archive's LGPL libraries into the tar file OUTPUT.

DOCS is that archive's share/doc/witan, where bundle.py has listed them from the recipes of the packages that it copied.
Downloads are kept in the directory CACHE. SOURCE_MIRROR, the URL of a directory, replaces the recipes' addresses.
"""
import hashlib
import http.client
import io
import json
import os
import sys
import tarfile
import urllib.request
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

import yaml  # type: ignore

LIST = "licenses/sources.json"
SOURCE_BYTES_MAX = 1 << 30
TIMEOUT_S = 60
EXIT_UNAVAILABLE = 69


@dataclass
class Source:
    package: str
    urls: list[str]
    sha256: str

    @property
    def file(self) -> str:
        name = self.urls[0].rpartition("/")[2]
        return name if name.startswith(self.package) else f"{self.package}-{name}"


def as_list(value: Any) -> list[Any]:
    return value if isinstance(value, list) else [value]


def read_recipe(package: str, recipe: Path) -> list[Source]:
    """rattler-build and conda-build each record the recipe, without its templates, in their own file."""
    path, key = recipe / "rendered_recipe.yaml", "finalized_sources"
    if not path.exists():
        path, key = recipe / "meta.yaml", "source"
    entries = as_list(yaml.load(path.read_text(), yaml.BaseLoader).get(key) or {})
    for entry in entries:
        if "url" not in entry or "sha256" not in entry:
            sys.exit(f"{path} has a source without a url and a sha256, so it cannot be collected")
        for patch in entry.get("patches", []):
            if not (recipe / patch).exists() and not (recipe / "parent" / patch).exists():
                sys.exit(f"{path} names the patch {patch}, which the package does not contain")
    return [Source(package, as_list(entry["url"]), entry["sha256"]) for entry in entries]


def write_list(sources: list[Source], docs: Path) -> None:
    (docs / LIST).write_text(json.dumps([asdict(source) for source in sources], indent=2) + "\n")


def checksum(data: bytes) -> str:
    return hashlib.sha256(data).hexdigest()


def fetch(source: Source, cache: Path) -> bytes | None:
    """Reports why, if no address has the file."""
    cached = cache / source.file
    if cached.exists() and checksum(data := cached.read_bytes()) == source.sha256:
        return data
    mirror = os.environ.get("SOURCE_MIRROR", "").rstrip("/")
    for url in [f"{mirror}/{source.file}"] if mirror else source.urls:
        try:
            with urllib.request.urlopen(url, timeout=TIMEOUT_S) as response:
                data = response.read(SOURCE_BYTES_MAX)
        except (OSError, ValueError, http.client.HTTPException) as error:
            print(f"{url}: {error}", file=sys.stderr)
            continue
        if checksum(data) == source.sha256:
            cached.write_bytes(data)
            return data
        print(f"{url}: its SHA-256 is {checksum(data)}, not that of the recipe", file=sys.stderr)
    print(f"missing: {cached}, with SHA-256 {source.sha256}", file=sys.stderr)
    return None


def pack(files: dict[str, bytes], output: Path) -> None:
    sums = "".join(f"{checksum(data)}  {name}\n" for name, data in sorted(files.items()))
    partial = output.with_suffix(".partial")
    with tarfile.open(partial, "w") as archive:
        for name, data in sorted({**files, "SHA256SUMS": sums.encode()}.items()):
            entry = tarfile.TarInfo(f"{output.stem}/{name}")
            entry.size, entry.mtime = len(data), int(os.environ.get("SOURCE_DATE_EPOCH", 0))
            archive.addfile(entry, io.BytesIO(data))
    partial.replace(output)


def main(docs: Path, cache: Path, output: Path) -> int:
    output.unlink(missing_ok=True)
    cache.mkdir(parents=True, exist_ok=True)
    files = {"LIBRARIES.md": (docs / "LIBRARIES.md").read_bytes()}
    missing = []
    for source in (Source(**entry) for entry in json.loads((docs / LIST).read_text())):
        data = fetch(source, cache)
        if data is None:
            missing.append(source.package)
            continue
        files[f"{source.package}/{source.file}"] = data
        files[f"{source.package}/recipe.tar.gz"] = (docs / "licenses" / source.package / "recipe.tar.gz").read_bytes()
    if missing:
        print(f"cannot get the sources of {', '.join(missing)}, so do not publish the binaries yet; "
              f"put the files in {cache} or set SOURCE_MIRROR, and run `make dist` again", file=sys.stderr)
        return EXIT_UNAVAILABLE
    pack(files, output)
    return 0


if __name__ == "__main__":
    sys.exit(main(*map(Path, sys.argv[1:])))

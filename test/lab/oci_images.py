"""Builds container images without a network: a static busybox and some files, as an OCI archive."""
import gzip
import hashlib
import io
import json
import platform
import subprocess
import tarfile
from pathlib import Path
from typing import Any, Optional

ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}.get(platform.machine(), platform.machine())
BUSYBOX = Path("/bin/busybox")
MEDIA_TYPE = "application/vnd.oci.image."

# Content; or content, mode and optionally owner; or the target of a symbolic link.
# A name that ends with / is a directory.
Entry = bytes | tuple[bytes, int] | tuple[bytes, int, int] | str


class HardLink(str):
    """An entry that is another name of this file."""


def tar(entries: dict[str, Entry]) -> bytes:
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as archive:
        for name, entry in entries.items():
            info = tarfile.TarInfo(name)
            if isinstance(entry, str):
                info.type = tarfile.LNKTYPE if isinstance(entry, HardLink) else tarfile.SYMTYPE
                info.linkname, content = entry, b""
            else:
                content, info.mode, *owner = entry if isinstance(entry, tuple) else (entry, 0o755)
                info.uid = info.gid = owner[0] if owner else 0
                info.type, info.size = tarfile.DIRTYPE if name.endswith("/") else tarfile.REGTYPE, len(content)
            archive.addfile(info, io.BytesIO(content))
    return out.getvalue()


def busybox_layer() -> dict[str, Entry]:
    applets = subprocess.run([BUSYBOX, "--list"], check=True, capture_output=True, text=True).stdout.split()
    return {**{f"bin/{name}": "busybox" for name in applets}, "bin/busybox": BUSYBOX.read_bytes(),
            "etc/passwd": b"root:x:0:0::/root:/bin/sh\napp:x:1000:1001::/home/app:/bin/sh\n",
            "etc/resolv.conf": "../run/missing"}


def sha256(content: bytes) -> str:
    return "sha256:" + hashlib.sha256(content).hexdigest()


def write_archive(path: Path, files: Optional[dict[str, Entry]] = None, architecture: str = ARCHITECTURE,
                  **config: Any) -> Path:
    """`files` is a second layer. `config` has keys such as Env and Entrypoint."""
    return write_layers(path, [tar(busybox_layer()), tar(files or {})], architecture, **config)


def write_layers(path: Path, layers: list[bytes], architecture: str = ARCHITECTURE, **config: Any) -> Path:
    entries: dict[str, Entry] = {"oci-layout": b'{"imageLayoutVersion": "1.0.0"}'}

    def add(media_type: str, content: bytes) -> dict[str, Any]:
        entries["blobs/" + sha256(content).replace(":", "/")] = content
        return {"mediaType": MEDIA_TYPE + media_type, "digest": sha256(content), "size": len(content)}

    description = {"os": "linux", "architecture": architecture, "config": config,
                   "rootfs": {"type": "layers", "diff_ids": [sha256(layer) for layer in layers]}}
    manifest = {"schemaVersion": 2, "mediaType": MEDIA_TYPE + "manifest.v1+json",
                "config": add("config.v1+json", json.dumps(description).encode()),
                "layers": [add("layer.v1.tar+gzip", gzip.compress(layer, 1, mtime=0)) for layer in layers]}
    index = {"schemaVersion": 2, "manifests": [add("manifest.v1+json", json.dumps(manifest).encode())]}
    path.write_bytes(tar({**entries, "index.json": json.dumps(index).encode()}))
    return path

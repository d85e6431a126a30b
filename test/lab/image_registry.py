"""A real image registry with TLS on the lab's own bridge, and a proxy in front of it."""
import base64
import json
import shutil
import socket
import subprocess
import time
from pathlib import Path

import cluster
import faulty_proxy
import oci_images
from cluster import run, wait_for

REGISTRY = f"{cluster.HUB}:5000"
PROXY = f"{cluster.HUB}:5003"
LOGIN = "ci:example"
HTPASSWD = "ci:$2b$04$abcdefghijklmnopqrstuuw84ri8rZhg76MlXdEfW3l8WxMZx6diS"  # bcrypt
CERTIFICATE = Path("/etc/containers/certs.d", REGISTRY, "ca.crt")


def sign_token(key, repository):
    def encode(data):
        return base64.urlsafe_b64encode(data).rstrip(b"=")

    header = {"typ": "JWT", "alg": "RS256", "x5c": ["".join(CERTIFICATE.read_text().splitlines()[1:-1])]}
    claims = {"iss": "lab", "aud": "the lab", "sub": "ci", "exp": int(time.time()) + 600,
              "access": [{"type": "repository", "name": repository, "actions": ["pull", "push"]}]}
    signed = b".".join(encode(json.dumps(part).encode()) for part in (header, claims))
    signature = subprocess.check_output(["openssl", "dgst", "-sha256", "-sign", key], input=signed)
    return (signed + b"." + encode(signature)).decode()


def start(lab, program, public, uses_tokens=False):
    """Returns the registry's process and the proxy. Jobs must be able to reach the directory `public`."""
    key = lab.base / "key.pem"
    (public / "containers/certs.d" / REGISTRY).mkdir(parents=True)
    (public / "containers/policy.json").write_text('{"default": [{"type": "insecureAcceptAnything"}]}')
    run("mount", "--bind", public / "containers", "/etc/containers")
    run("mount", "-t", "tmpfs", "none", "/var/lib")  # root's skopeo keeps a cache there
    run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=lab",
        "-addext", f"subjectAltName=IP:{cluster.HUB}", "-keyout", key, "-out", CERTIFICATE)
    shutil.copytree(CERTIFICATE.parent, CERTIFICATE.parent.with_name(PROXY))
    passwords = {"realm": "lab", "path": str(lab.secret_file("htpasswd", HTPASSWD))}
    tokens = {"realm": f"https://{PROXY}/token", "service": "the lab", "issuer": "lab",
              "rootcertbundle": str(CERTIFICATE)}
    config = {"version": "0.1", "storage": {"filesystem": {"rootdirectory": "/run/registry"}},
              "auth": {"token": tokens} if uses_tokens else {"htpasswd": passwords},
              "http": {"addr": REGISTRY, "tls": {"certificate": str(CERTIFICATE), "key": str(key)}}}
    process = lab.spawn("registry", program, "serve", lab.secret_file("registry.yml", json.dumps(config)))
    wait_for("the registry", lambda: socket.create_connection((cluster.HUB, 5000)).close() is None)

    def issue_token(authorization, query):
        if authorization != f"Basic {base64.b64encode(LOGIN.encode()).decode()}" or query["service"] != "the lab":
            return None
        return sign_token(key, query["scope"].split(":")[1])

    return process, faulty_proxy.Proxy(PROXY, REGISTRY, CERTIFICATE, key, issue_token)


def push(name, *arguments, **config):
    """Returns the reference with its digest. Writes files in the current directory."""
    archive = oci_images.write_archive(Path("pushed.tar"), *arguments, **config)
    run("skopeo", "copy", f"--dest-creds={LOGIN}", "--digestfile=digest", f"oci-archive:{archive}",
        f"docker://{REGISTRY}/{name}")
    return f"{REGISTRY}/{name}@{Path('digest').read_text().strip()}"

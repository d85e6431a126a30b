"""An image with Debian's PostgreSQL, nginx, Redis and sshd, and entry points that drop root like the usual ones."""
import fcntl
import hashlib
import os
import tempfile
from pathlib import Path

import cluster
from cluster import run

BOOTSTRAP = ["mmdebstrap", "--mode=root", "--variant=apt", '--aptopt=Acquire::Retries "3"',
             "--include=postgresql,nginx,redis-server,openssh-server,gosu",
             "--dpkgopt=path-exclude=/usr/share/doc/*", "--dpkgopt=path-exclude=/usr/share/locale/*",
             # PostgreSQL's JIT compiler and its default database are large, and not needed.
             '--customize-hook=cd "$1" && rm -rf usr/lib/*/libLLVM* usr/lib/*/libz3* var/lib/postgresql/*', "bookworm"]
PUBLISH_PACKAGE = r"""cd /var/www/html
    mkdir -p sample/DEBIAN
    printf 'Package: sample\nVersion: 1\nArchitecture: all\nMaintainer: lab\nDescription: sample\n' >Packages
    cp Packages sample/DEBIAN/control
    install -o redis -g adm /dev/null sample/installed
    dpkg-deb --build sample
    echo "Filename: sample.deb" >>Packages
    echo "Size: $(stat -c%s sample.deb)" >>Packages
    echo "SHA256: $(sha256sum sample.deb | cut -c-64)" >>Packages"""
INSTALL_PACKAGE = """
    echo 'deb [trusted=yes] http://127.0.0.1:8000 ./' >/etc/apt/sources.list
    apt-get update
    apt-get install -y sample
    stat -c%U:%G /installed"""
ENTRY_POINTS = {
    "postgres": """
        export PGDATA=${PGDATA:-/var/lib/postgresql/data} PATH=$PATH:/usr/lib/postgresql/15/bin
        mkdir -p $PGDATA /run/postgresql
        chmod 700 $PGDATA
        if [ $(id -u) = 0 ]; then
            find $PGDATA /run/postgresql ! -user postgres -exec chown postgres {} +
            exec gosu postgres "$0"
        fi
        [ -s $PGDATA/PG_VERSION ] || initdb --no-sync --auth=scram-sha-256 --pwfile=<(cat $WITAN_SECRET_PASSWORD)
        exec postgres -c listen_addresses=127.0.0.1 -c jit=off""",
    "redis": """
        cd /data
        find . ! -user redis -exec chown redis {} +
        exec gosu redis redis-server --bind 127.0.0.1""",
    "nginx": """
        ln -sf /dev/stdout /var/log/nginx/access.log
        ln -sf /dev/stderr /var/log/nginx/error.log
        echo 'server { listen 127.0.0.1:8000; root /var/www/html; dav_methods PUT; }' >/etc/nginx/sites-enabled/default
        echo welcome >/var/www/html/index.html
        chown -R www-data: /var/www/html
        exec nginx -g 'daemon off;'""",
    "sshd": """
        useradd --create-home --password '*' --groups staff guest
        install -d -o guest -m 700 ~guest/.ssh
        install -o guest -m 600 /lab/key.pub ~guest/.ssh/authorized_keys
        mkdir -p /run/sshd
        exec /usr/sbin/sshd -D -e -o ListenAddress=127.0.0.1:2222""",
}


def build_image():
    recipe = hashlib.sha256(repr(BOOTSTRAP).encode()).hexdigest()[:12]
    archive = cluster.ROOT / f"build/images/services-{recipe}.tar"
    archive.parent.mkdir(parents=True, exist_ok=True)
    with open(archive.parent / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # another run may be building it
        if archive.exists():
            return archive
        mirror = [os.environ["MIRROR"]] if "MIRROR" in os.environ else []
        with tempfile.TemporaryDirectory(dir=archive.parent) as work:
            # mmdebstrap starts no services. The namespaces end its mounts and processes even if it is killed.
            run("unshare", "--pid", "--mount-proc", "--kill-child", *BOOTSTRAP, "root.tar", *mirror,
                cwd=work, timeout=1800)
            run("sh", "-ec", """umoci init --layout oci
                umoci new --image oci:latest
                umoci raw add-layer --image oci:latest root.tar
                umoci config --image oci:latest --config.env PATH=/usr/sbin:/usr/bin
                tar -cf image.tar -C oci .""", cwd=work, timeout=600)
            Path(work, "image.tar").rename(archive)
    return archive


def write_entry_points(directory):
    """Jobs mount the directory at /lab."""
    directory.mkdir()
    (directory / "password").write_text("example")
    for name, script in ENTRY_POINTS.items():
        (directory / name).write_text(f"#!/bin/bash -e{script}\n")
        (directory / name).chmod(0o755)

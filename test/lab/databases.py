"""Real etcd and moto (DynamoDB) servers for the labs that use cluster.py.

    program = databases.etcd_program()      # or moto_program(); may download, so call it before cluster.begin()
    lab = cluster.begin("name")
    database = databases.Etcd(lab, program, members=3).start()      # or DynamoDB(lab, program).start()
    lab.cluster(**database.settings)
"""
import base64
import json
import os
import shutil
import signal
import ssl
import urllib.request
from pathlib import Path

import cluster
from cluster import run, wait_for

PACKAGES = cluster.ROOT / "build/packages"
AWS_KEY = {"AWS_ACCESS_KEY_ID": "AKIDLAB", "AWS_SECRET_ACCESS_KEY": "made-up-aws-secret"}


def etcd_program():
    """This system's etcd. DEBIAN_RELEASE=trixie selects that of Debian 13, version 3.5."""
    release = os.environ.get("DEBIAN_RELEASE")
    if not release:
        return cluster.debian_program("etcd", "etcd-server")
    folder = PACKAGES / f"etcd-{release}"
    if not (folder / "usr/bin/etcd").exists():
        (folder / "lists/partial").mkdir(parents=True, exist_ok=True)
        mirror = os.environ.get("MIRROR", "http://deb.debian.org/debian")
        (folder / "sources.list").write_text(
            f"deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg target=Packages] {mirror} {release} main\n")
        apt = ["apt-get", f"-oDir::Etc::SourceList={folder}/sources.list", "-oDir::Etc::SourceParts=-",
               f"-oDir::State::Lists={folder}/lists", "-oDir::State::Status=/dev/null", f"-oDir::Cache={folder}"]
        run(*apt, "update", timeout=600)
        run(*apt, "download", "etcd-server", cwd=folder, timeout=600)
        run("dpkg-deb", "--extract", max(folder.glob("*.deb")), folder)
    return folder / "usr/bin/etcd"


def moto_program():
    """A Python that has moto: that of moto_server on PATH, or one from conda-forge under build/."""
    search = f"{os.environ['PATH']}:{PACKAGES}/moto/bin"
    if not shutil.which("moto_server"):
        cluster.install_conda(PACKAGES / "moto", "moto=5", "flask", "flask-cors")
    python = Path(shutil.which("moto_server", path=search)).resolve().with_name("python3")
    return python if python.exists() else shutil.which("python3")


def selected_programs():
    """The programs of the stores in STORES. By default, DynamoDB is left out if moto cannot be installed."""
    has_moto = shutil.which("moto_server") or shutil.which("micromamba")
    if not has_moto:
        print("skipped dynamodb: neither moto_server nor micromamba is installed")
    stores = os.environ.get("STORES", "etcd dynamodb" if has_moto else "etcd").split()
    return {store: {"etcd": etcd_program, "dynamodb": moto_program}[store]() for store in stores}


def create(lab, store, program):
    return Etcd(lab, program, members=3) if store == "etcd" else DynamoDB(lab, program)


def post(url, body, headers=None, context=None):
    request = urllib.request.Request(url, json.dumps(body).encode(), headers or {})
    with urllib.request.urlopen(request, timeout=30, context=context) as response:
        return json.load(response)


def b64(text):
    return base64.b64encode(text.encode()).decode()


def certificate(lab, name, subject, ca=None, addresses=(), usage=None):
    """Returns the paths of a new certificate and its key. Without `ca`, it is a CA."""
    cert, key = lab.base / f"{name}.pem", lab.base / f"{name}.key"
    options = ["-CA", ca[0], "-CAkey", ca[1], "-addext", "basicConstraints=CA:FALSE"] if ca else []
    if addresses:
        options += ["-addext", "subjectAltName=" + ",".join(f"IP:{ip}" for ip in addresses)]
    if usage:
        options += ["-addext", f"extendedKeyUsage={usage}"]
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", subject,
        "-out", cert, "-keyout", key, *options)
    return cert, key


class Server(cluster.Host):
    def __init__(self, lab, name):
        super().__init__()
        self.lab, self.name = lab, name
        self.command = []
        self.process = None

    def start(self):
        self.process = self.lab.spawn(self.name, *self.enter, *self.command)

    def kill(self):
        self.process.kill()
        self.process.wait()


class Etcd:
    """With `tls`, the members also require client certificates."""

    def __init__(self, lab, program, members=1, tls=False, flags=(), name="etcd"):
        self.servers = [Server(lab, f"{name}{i + 1}") for i in range(members)]
        self.settings = {"store": "etcd", "etcd_hosts": " ".join(f"{server.ip}:2379" for server in self.servers)}
        self.scheme = "https" if tls else "http"
        self.context = self.root_password = self.ca = None
        flags = [*flags, *(self.set_up_tls(lab, name) if tls else ())]
        peers = ",".join(f"{server.name}=http://{server.ip}:2380" for server in self.servers)
        for server in self.servers:
            client, peer = f"{self.scheme}://{server.ip}:2379", f"http://{server.ip}:2380"
            server.command = [program, f"--name={server.name}", f"--data-dir={lab.base / server.name}",
                              f"--listen-client-urls={client}", f"--advertise-client-urls={client}",
                              f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}",
                              f"--initial-cluster={peers}", "--pre-vote", "--bcrypt-cost=4", *flags]

    def set_up_tls(self, lab, name):
        self.ca = certificate(lab, f"{name}-ca", "/CN=lab CA")
        cert, key = certificate(lab, name, "/O=etcd", self.ca, [server.ip for server in self.servers])
        client = certificate(lab, f"{name}-client", "/O=witan", self.ca)
        self.settings.update(etcd_ca_file=self.ca[0], etcd_cert_file=client[0], etcd_key_file=client[1])
        self.context = ssl.create_default_context(cafile=self.ca[0])
        self.context.verify_flags &= ~ssl.VERIFY_X509_STRICT
        self.context.load_cert_chain(*client)
        return [f"--cert-file={cert}", f"--key-file={key}", f"--trusted-ca-file={self.ca[0]}", "--client-cert-auth"]

    def start(self):
        for server in self.servers:
            server.start()
        self.wait_until_ready()
        return self

    def wait_until_ready(self):
        for server in self.servers:
            wait_for(server.name, lambda: self.call("kv/range", server, key=b64("/")))

    def call(self, path, server=None, **body):
        url = f"{self.scheme}://{(server or self.servers[0]).ip}:2379/v3/"
        headers = {}
        if self.root_password:
            login = {"name": "root", "password": self.root_password}
            headers["Authorization"] = post(url + "auth/authenticate", login, context=self.context)["token"]
        return post(url + path, body, headers, self.context)

    def add_user(self, name, password, cluster_id=None, access="READWRITE"):
        self.call("auth/user/add", name=name, password=password)
        self.call("auth/role/add", name=name)
        self.call("auth/user/grant", user=name, role=name)
        if cluster_id:
            self.call("auth/role/grant", name=name, perm={"permType": access, **self.key_range(cluster_id)})

    def enable_auth(self):
        self.add_user("root", "root-password")
        self.call("auth/enable")
        self.root_password = "root-password"

    def compact(self):
        self.call("kv/compaction", revision=self.call("kv/range", key=b64("/"))["header"]["revision"], physical=True)

    @staticmethod
    def key_range(cluster_id):
        return {"key": b64(f"/witan/{cluster_id}/"), "range_end": b64(f"/witan/{cluster_id}0")}

    def records(self, cluster_id):
        """One cluster's values by key."""
        return {base64.b64decode(kv["key"]).decode().split("/", 3)[3]: base64.b64decode(kv["value"])
                for kv in self.call("kv/range", **self.key_range(cluster_id)).get("kvs", [])}


class MotoServer(Server):
    """moto keeps its data in memory, so a kill only drops its connections and refuses new ones."""

    def start(self):
        if self.process:
            self.process.send_signal(signal.SIGUSR2)
        else:
            super().start()

    def kill(self):
        self.process.send_signal(signal.SIGUSR1)


class DynamoDB:
    """Also puts dummy credentials into the environment of all later processes."""

    def __init__(self, lab, program):
        server = MotoServer(lab, "moto")
        server.command = [program, Path(__file__).with_name("dynamodb_server.py"), server.ip]
        self.lab, self.servers = lab, [server]
        self.url = f"http://{server.ip}:8000"
        self.settings = {"store": "dynamodb", "dynamodb_region": "us-east-1", "dynamodb_endpoint": self.url,
                         "aws_metadata": self.url}
        os.environ.update(AWS_KEY)

    def start(self, create_table=True):
        self.servers[0].start()
        self.wait_until_ready()
        if create_table:
            self.store_init()
        return self

    def wait_until_ready(self):
        wait_for("moto", self.control, timeout=180)

    def store_init(self, *flags, **options):
        environment = {**os.environ, **{f"WITAN_{key.upper()}": value for key, value in self.settings.items()}}
        return run(self.lab.binary, "store", "init", f"--config={self.lab.base}/witan.conf", *flags, env=environment,
                   **options)

    def control(self, **changes):
        """Update and return the server's STATE."""
        return post(f"{self.url}/control", changes)

    def call(self, action, **body):
        return post(f"{self.url}/admin/{action}", body)

    def records(self, cluster_id):
        """One cluster's values by key."""
        records, start = {}, {}
        while True:
            page = self.call("Query", TableName="witan", KeyConditionExpression="pk = :pk",
                             ExpressionAttributeValues={":pk": {"S": cluster_id}}, **start)
            records.update((item["sk"]["S"], base64.b64decode(item["v"]["B"])) for item in page["Items"])
            if "LastEvaluatedKey" not in page:
                return records
            start = {"ExclusiveStartKey": page["LastEvaluatedKey"]}


def diagnose(node, *flags, **options):
    """Doctor's findings about the database."""
    output = node.witan("doctor", "-o", "jsonl", *flags, code=None, **options).stdout
    rows = [json.loads(line) for line in output.splitlines()]
    return [row for row in rows if row["check"].startswith(("database", "etcd", "store"))]


def expect_healthy(node):
    rows = diagnose(node)
    assert rows and all(row["ok"] is not False for row in rows), rows


def expect_finding(node, check, text, *flags, ok=False, **options):
    rows = diagnose(node, *flags, **options)
    assert any(row["check"] == check and row["ok"] is ok and text in str(row) for row in rows), (check, text, rows)


def expect_outage(node, cause):
    def is_refused():
        result = node.witan("submit", "--no-wait", "--", "true", code=None)
        if result.returncode != 75 or cause not in result.stderr:
            raise cluster.CommandError(result)
        return True
    wait_for(f"a submit to fail with '{cause}'", is_refused)


def run_job(node):
    wait_for("a job to run", lambda: node.witan("run", "--", "true"))


def expect_hidden(node, secret):
    """The secret is in no log, listing or environment of a job or its parent."""
    parent = int(node.witan("run", "--", "sh", "-c", "echo $PPID").stdout)
    texts = [node.witan("run", "--", "env").stdout, Path(f"/proc/{parent}/environ").read_text(),
             node.witan("config", "show").stdout, json.dumps(diagnose(node)), node.log()]
    assert not any(secret in text for text in texts), texts

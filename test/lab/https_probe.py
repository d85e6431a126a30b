"""Connection-level access to a scheduler's HTTPS listener, for test/lab/api/https and test/bench/api."""
import http.client
import json
import os
import re
import resource
import socket
import ssl
from pathlib import Path

from cluster import run, wait_for

resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)


def create_admin_token(node):
    created = wait_for("a token", lambda: node.witan("token", "create", "ci", "--role", "admin"))
    return re.search(r"witan_\w+", created.stdout)[0]


def helper_pid(node):
    return int(run("pgrep", "--parent", node.process.pid, "--exact", "witan-http").stdout)


def cpu_seconds(pid):
    return sum(map(int, Path(f"/proc/{pid}/stat").read_text().split()[13:15])) / os.sysconf("SC_CLK_TCK")


def read_head(connection):
    response = http.client.HTTPResponse(connection)
    response.begin()
    return response


def read_response(connection):
    response = read_head(connection)
    response.body = response.read()
    if response.headers["Content-Type"] == "application/json":
        response.json = json.loads(response.body)
    return response


def read_until(stream, text):
    while text not in (line := stream.readline()):
        assert line, f"the stream ended without {text}"


class Probe:
    def __init__(self, node, token=None, ca=None):
        self.ip, self.token = node.ip, token
        self.context = ssl.create_default_context(cadata=ca or node.witan("certificate", "--pem").stdout)
        self.context.verify_flags |= ssl.VERIFY_X509_STRICT

    def connect_tcp(self, ip=None):
        connection = socket.create_connection((ip or self.ip, 8080), timeout=60)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return connection

    def connect(self, ip=None, name=None):
        return self.context.wrap_socket(self.connect_tcp(ip), server_hostname=name or ip or self.ip)

    def send_raw(self, data, connection=None):
        connection = connection or self.connect()
        connection.sendall(data)
        return connection

    def send(self, request, body=b"", headers=(), connection=None):
        """`request` is a method and a path. A body that is not bytes is sent as JSON."""
        body = body if isinstance(body, bytes) else json.dumps(body).encode()
        lines = [f"{request} HTTP/1.1", f"Host: {self.ip}", f"Content-Length: {len(body)}", *headers]
        lines += [f"Authorization: Bearer {self.token}"] if self.token else []
        return self.send_raw("\r\n".join([*lines, "", ""]).encode() + body, connection)

    def call(self, *request, **options):
        return read_response(self.send(*request, **options))

    def expect(self, status, *request, **options):
        response = self.call(*request, **options)
        assert response.status == status, (request[0][:80], response.status, response.body[:300])
        return response

    def stream(self, path):
        response = read_head(self.send(f"GET {path}"))
        assert response.status == 200, (path, response.status, response.read())
        return response

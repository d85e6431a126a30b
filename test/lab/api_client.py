"""A small client of the HTTPS API, for labs.

    api = api_client.connect(node, "ci", "operator")
    job = api.post("/v1/jobs", {"command": ["true"]})["id"]
    api.get("/v1/audit", status=403)
"""
import collections
import copy
import functools
import http.client
import json
import ssl
import urllib.request

import cluster

Event = collections.namedtuple("Event", "name id data")


class Client:
    """Verifies TLS against the PEM text `ca`. Each request has its own connection."""

    def __init__(self, url, ca, token=None):
        self.url, self.ca, self.token = url, ca, token
        self.tls = ssl.create_default_context(cadata=ca)

    def using(self, **attributes):
        """A copy with another `url` or `token`."""
        other = copy.copy(self)
        vars(other).update(attributes)
        return other

    def open(self, method, path, body=None, headers=None):
        """Return the unread response. A body other than bytes is sent as JSON."""
        defaults = {"Connection": "close"}
        if self.token:
            defaults["Authorization"] = f"Bearer {self.token}"
        if body is not None and not isinstance(body, bytes):
            body = json.dumps(body).encode()
            defaults["Content-Type"] = "application/json"
        connection = http.client.HTTPSConnection(self.url.removeprefix("https://"), context=self.tls, timeout=90)
        connection.request(method, path, body, {**defaults, **(headers or {})})
        return connection.getresponse()

    def request(self, method, path, body=None, headers=None):
        """Return the response, with its JSON or bytes in `data`."""
        with self.open(method, path, body, headers) as response:
            response.data = response.read()
        if response.data and response.headers.get_content_type() == "application/json":
            response.data = json.loads(response.data)
        return response

    def call(self, method, path, body=None, headers=None, status=None):
        """Return the data of a response that has `status`, by default any success."""
        response = self.request(method, path, body, headers)
        if response.status not in ([status] if status else [200, 201, 204]):
            raise cluster.CommandError(f"{method} {path}: unexpected status {response.status}: {response.data}")
        return response.data

    get = functools.partialmethod(call, "GET")
    post = functools.partialmethod(call, "POST")
    put = functools.partialmethod(call, "PUT")
    patch = functools.partialmethod(call, "PATCH")
    delete = functools.partialmethod(call, "DELETE")

    def items(self, path):
        """The items of all pages."""
        page = self.get(path)
        items = page["items"]
        while page["next_cursor"]:
            page = self.get(f"{path}{'&' if '?' in path else '?'}cursor={page['next_cursor']}")
            items += page["items"]
        return items

    def events(self, path, last_id=None):
        """Yield server-sent events until the stream ends."""
        with self.open("GET", path, headers=last_id and {"Last-Event-ID": last_id}) as response:
            if response.status != 200:
                raise cluster.CommandError(f"GET {path}: unexpected status {response.status}: {response.read()}")
            fields = {"id": last_id}
            for line in response:
                name, _, value = line.decode().rstrip("\n").partition(": ")
                fields[name] = value
                if not name and "data" in fields:
                    yield Event(fields["event"], fields["id"], json.loads(fields.pop("data")))


def connect(node, name="admin", role="admin"):
    """Create a token on a scheduler, and trust the CA that the scheduler presents."""
    token = cluster.wait_for("a token", lambda: node.witan("token", "create", name, "--role", role).stdout.strip())
    unverified = ssl.create_default_context()
    unverified.check_hostname, unverified.verify_mode = False, ssl.CERT_NONE
    ca = cluster.wait_for("HTTPS", lambda: urllib.request.urlopen(f"{node.url}/ca.pem", context=unverified).read())
    return Client(node.url, ca.decode(), token)

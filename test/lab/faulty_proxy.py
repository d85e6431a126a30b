"""An HTTPS proxy in front of an image registry, which records requests and injects faults."""
import http.client
import http.server
import json
import ssl
import sys
import threading
import urllib.parse


class Handler(http.server.BaseHTTPRequestHandler):
    def send_token(self):
        query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.path).query))
        token = self.server.issue_token(self.headers["Authorization"], query)
        self.send_response(self.server.take_fault("token") or (200 if token else 401))
        self.end_headers()
        self.wfile.write(json.dumps({"token": token}).encode())

    def do_GET(self):
        if self.path.startswith("/token?"):
            self.send_token()
            return
        upstream = http.client.HTTPSConnection(self.server.upstream, context=self.server.trust)
        upstream.putrequest(self.command, self.path, skip_host=True)
        for name, value in self.headers.items():
            upstream.putheader(name, value)
        upstream.endheaders()
        response = upstream.getresponse()
        body = response.read()
        upstream.close()
        if self.command == "HEAD":
            kind = "head"
        elif "/blobs/" in self.path:
            kind = "config" if body.startswith(b"{") else "layer"
        else:
            kind = "manifest" if "/manifests/" in self.path else "ping" if self.path == "/v2/" else "other"
        fault = self.server.take_fault(kind)
        if isinstance(fault, threading.Event):
            fault.wait()
        if isinstance(fault, int):
            self.send_error(fault)
        elif fault != "hangup":
            self.send_response_only(response.status)
            for name, value in response.getheaders():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(body[:len(body) // 2] if fault == "truncate" else body)

    do_HEAD = do_GET

    def log_message(self, *_):
        pass


class Proxy(http.server.ThreadingHTTPServer):
    """`faults` lists, for a kind of request, the answers to the next ones: a status, "hangup", "truncate", or an
    event to wait for."""

    def __init__(self, address, upstream, certificate, key, issue_token):
        host, port = address.split(":")
        super().__init__((host, int(port)), Handler)
        self.upstream, self.faults, self.requests, self.lock = upstream, {}, [], threading.Lock()
        self.issue_token = issue_token
        self.trust = ssl.create_default_context(cafile=certificate)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        self.socket = context.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def take_fault(self, kind):
        with self.lock:
            self.requests.append(kind)
            return self.faults[kind].pop(0) if self.faults.get(kind) else None

    def handle_error(self, request, client_address):
        if not isinstance(sys.exception(), (ssl.SSLEOFError, ConnectionError)):  # as after a cancelled pull
            super().handle_error(request, client_address)

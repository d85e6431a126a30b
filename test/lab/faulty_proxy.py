"""An HTTPS proxy in front of an image registry, which records requests and injects faults."""
import http.client
import http.server
import ssl
import threading


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        upstream = http.client.HTTPSConnection(self.server.upstream, context=self.server.trust)
        upstream.putrequest("GET", self.path, skip_host=True)
        for name, value in self.headers.items():
            upstream.putheader(name, value)
        upstream.endheaders()
        response = upstream.getresponse()
        body = response.read()
        upstream.close()
        if "/blobs/" in self.path:
            kind = "config" if body.startswith(b"{") else "layer"
        else:
            kind = "manifest" if "/manifests/" in self.path else "ping"
        fault = self.server.take_fault(kind)
        if isinstance(fault, int):
            self.send_error(fault)
        elif fault != "hangup":
            self.send_response_only(response.status)
            for name, value in response.getheaders():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(body[:len(body) // 2] if fault == "truncate" else body)

    def log_message(self, *_):
        pass


class Proxy(http.server.ThreadingHTTPServer):
    """`faults` lists, for a kind of request, the answers to the next ones: a status, "hangup" or "truncate"."""

    def __init__(self, address, upstream, certificate, key):
        host, port = address.split(":")
        super().__init__((host, int(port)), Handler)
        self.upstream, self.faults, self.requests, self.lock = upstream, {}, [], threading.Lock()
        self.trust = ssl.create_default_context(cafile=certificate)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        self.socket = context.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def take_fault(self, kind):
        with self.lock:
            self.requests.append(kind)
            return self.faults[kind].pop(0) if self.faults.get(kind) else None

"""dynamodb_server.py ADDRESS: moto's DynamoDB on port 8000, with what moto lacks.

Requests are serialized, because concurrent transactions make moto lose writes. This front also checks signatures with
botocore, enforces the transaction size limit, counts requests, injects faults and serves instance role credentials.
SIGUSR1 makes it drop every connection until SIGUSR2.
"""
import collections
import json
import os
import random
import re
import signal
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from botocore.auth import SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials
from moto.moto_server.werkzeug_app import create_backend_app

SECRET = os.environ["AWS_SECRET_ACCESS_KEY"]
STATE = {
    "down": False,
    "deny": [],          # IAM actions
    "fault_rate": 0,     # the share of requests that get one of FAULTS
    "page_limit": None,  # end a Query early, as DynamoDB does at 1 MB
    "session": "first",  # the only session token that has not expired
    "requests": collections.Counter(),
    "faults": collections.Counter(),
    "connections": 0,
}
FAULTS = ["ProvisionedThroughputExceededException", "ThrottlingException", "conflict", "applied but failed"]
LOCK = threading.Lock()
MOTO = create_backend_app("dynamodb").test_client()


def error(code, message="injected by the lab", status=400, **fields):
    return status, json.dumps({"__type": f"com.amazonaws.dynamodb.v20120810#{code}", "Message": message, **fields})


def call_moto(action, request):
    response = MOTO.post("/", data=json.dumps(request), headers={
        "X-Amz-Target": f"DynamoDB_20120810.{action}", "Content-Type": "application/x-amz-json-1.0"})
    return response.status_code, response.text


def has_valid_signature(headers, body):
    names, signature = re.search(r"SignedHeaders=(.*), *Signature=(.*)", headers["Authorization"]).groups()
    request = AWSRequest("POST", f"http://{headers['Host']}/", {name: headers[name] for name in names.split(";")}, body)
    request.context["timestamp"] = headers["X-Amz-Date"]
    signer = SigV4Auth(Credentials("unused", SECRET), "dynamodb", "us-east-1")
    return signature == signer.signature(signer.string_to_sign(request, signer.canonical_request(request)), request)


def inject_fault(action, request):
    fault = random.choice(FAULTS)
    STATE["faults"][fault] += 1
    if fault == "applied but failed":
        call_moto(action, request)
        return error("InternalServerError", status=500)
    if fault == "conflict" and action == "TransactWriteItems":
        reasons = [{"Code": "None"}] * (len(request["TransactItems"]) - 1) + [{"Code": "TransactionConflict"}]
        return error("TransactionCanceledException", CancellationReasons=reasons)
    return error("TransactionConflictException" if fault == "conflict" else fault)


def serve_api(headers, body):
    action, request = headers["X-Amz-Target"].split(".")[1], json.loads(body)
    STATE["requests"][action] += 1
    if not has_valid_signature(headers, body):
        return error("InvalidSignatureException", "the signature does not match")
    if headers.get("X-Amz-Security-Token", STATE["session"]) != STATE["session"]:
        return error("ExpiredTokenException")
    needed = {f"{kind}Item" for item in request.get("TransactItems", []) for kind in item} or {action}
    if needed.intersection(STATE["deny"]):
        return error("AccessDeniedException", "not authorized to perform: kms:Decrypt")
    if len(body) > 4 << 20 or (action in ("GetItem", "Query") and not request.get("ConsistentRead")):
        return error("ValidationException", "too large, or not a consistent read")
    if action == "Query" and STATE["page_limit"]:
        request["Limit"] = min(request["Limit"], STATE["page_limit"])
    return inject_fault(action, request) if random.random() < STATE["fault_rate"] else call_moto(action, request)


def serve(path, headers, body):
    if path == "/control":
        STATE.update(json.loads(body))
        return 200, json.dumps(STATE)
    if path.startswith("/admin/"):
        return call_moto(path.split("/")[2], json.loads(body))
    if path.endswith("/security-credentials/lab"):
        return 200, json.dumps({"AccessKeyId": "ASIALAB", "SecretAccessKey": SECRET, "Token": STATE["session"],
                                "Expiration": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 3600))})
    return (200, "lab") if path.startswith("/latest/") else serve_api(headers, body)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def setup(self):
        super().setup()
        STATE["connections"] += 1

    def do_POST(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        with LOCK:
            response = None if STATE["down"] else serve(self.path, self.headers, body)
        if not response or STATE["down"]:
            self.close_connection = True
            return
        self.send_response(response[0])
        self.send_header("Content-Length", len(response[1].encode()))
        self.end_headers()
        self.wfile.write(response[1].encode())

    do_GET = do_PUT = do_POST

    def log_message(self, *_):
        pass


signal.signal(signal.SIGUSR1, lambda *_: STATE.update(down=True))
signal.signal(signal.SIGUSR2, lambda *_: STATE.update(down=False))
call_moto("ListTables", {})  # loads the back end
ThreadingHTTPServer.request_queue_size = 64
ThreadingHTTPServer((sys.argv[1], 8000), Handler).serve_forever(poll_interval=0.05)

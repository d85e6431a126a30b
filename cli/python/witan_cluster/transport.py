"""Requests and event streams that continue after a failure, over either route: https.py or local.py."""
from __future__ import annotations

import http.client
import io
import json
import os
import random
import select
import socket
import time
import warnings
from abc import ABC, abstractmethod
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from typing import Any, Callable, Iterator, Mapping, Sequence, TypeVar, cast
from urllib.parse import urlencode

from .errors import ApiError, UnavailableError
from .login import Address

T = TypeVar("T")
CONNECT_TIMEOUT_S = 3.0
# Above a scheduler's 10 s of queueing, and the 15 s between the comments of an idle stream.
READ_TIMEOUT_S = 20.0
# Only a table makes a body larger. The scheduler needs time to check and store it.
LARGE_BODY_SIZE, LARGE_BODY_S_PER_MIB = 2 << 20, 2.0
SCHEDULERS_HEADER = "Witan-Schedulers"
# Requests that are sent ahead of their responses. They fit the socket buffers, so sending never waits for reading.
PIPELINE_WINDOW = 128
PAGE_MAX = 1000  # of a listing, and of the jobs in one request
RETRYABLE_STATUSES = (429, 502, 503, 504)


class Interrupted(Exception):
    """A scheduler failed or had no director, so another try may succeed."""

    def __init__(self, message: str, sent: bool) -> None:
        super().__init__(message)
        self.sent = sent


def is_readable(sock: socket.socket) -> bool:
    poll = select.poll()
    poll.register(sock, select.POLLIN)
    return bool(poll.poll(0))


class Connection(http.client.HTTPConnection):
    def __init__(self, address: Address, host: str) -> None:
        super().__init__(host, address[1], timeout=CONNECT_TIMEOUT_S)
        self.address = address
        self.pid = os.getpid()

    def is_reusable(self, address: Address) -> bool:
        """An idle connection becomes readable when the server closes it."""
        return self.address == address and self.pid == os.getpid() and bool(self.sock) and not is_readable(self.sock)

    def send_request(self, method: str, path: str, body: bytes | None, headers: Mapping[str, str]) -> None:
        """A scheduler refuses a large body without reading it. Its response says more than the failed write."""
        try:
            self.request(method, path, body, headers)
        except socket.timeout:
            raise
        except OSError:
            if not body or len(body) <= LARGE_BODY_SIZE or not self.sock:
                raise

    def send_ahead(self, method: str, paths: Sequence[str], headers: Mapping[str, str]) -> None:
        """request() would wait for each response."""
        host = f"[{self.host}]" if ":" in self.host else self.host.encode("idna").decode()
        fields = "".join(f"{name}: {value}\r\n" for name, value in {"Host": f"{host}:{self.port}", **headers}.items())
        if paths:
            self.sock.sendall("".join(f"{method} {path} HTTP/1.1\r\n{fields}\r\n" for path in paths).encode())


class PipelinedResponses(io.BufferedReader):
    """Stands for the socket of several responses. Each would have a buffer of its own, and close it at its end."""

    def makefile(self, mode: str) -> PipelinedResponses:
        return self

    def close(self) -> None:
        pass

    def next_response(self, method: str) -> http.client.HTTPResponse:
        response = http.client.HTTPResponse(cast(Any, self), method=method)
        response.begin()
        return response


def api_error(response: http.client.HTTPResponse) -> ApiError:
    try:
        error = json.load(response)["error"]
        return ApiError(error["message"], response.status, error["code"])
    except (ValueError, LookupError, TypeError):
        return ApiError(f"HTTP status {response.status} {response.reason}", response.status)


def read_content(response: http.client.HTTPResponse) -> Any:
    """The decoded JSON, or else the bytes."""
    data = response.read()
    return json.loads(data) if data and response.headers.get_content_type() == "application/json" else data


def with_query(path: str, parameters: Mapping[str, Any]) -> str:
    values = {name: str(value).lower() if isinstance(value, bool) else value
              for name, value in parameters.items() if value is not None}
    return f"{path}?{urlencode(values, doseq=True)}" if values else path


@dataclass
class Checkout:
    """One use of a connection from the pool."""

    connection: Connection
    is_drained: bool = False  # every response has been read, so the connection may return to the pool


class Transport(ABC):
    """Safe to share between threads."""

    def __init__(self, address: Address, credentials: Mapping[str, str], retry_s: float) -> None:
        self.address = address
        self.credentials = credentials  # headers
        self.retry_s = retry_s
        self.idle: list[Connection] = []

    @abstractmethod
    def open_connection(self, address: Address) -> Connection: ...

    @abstractmethod
    def fail_over(self, address: Address, error: Exception, sent: bool) -> Exception:
        """Prepare the next try. Returns Interrupted, or else the error to give up with."""

    @abstractmethod
    def cli_variables(self) -> dict[str, str]:
        """What sends a `witan` command to the same cluster, as the same user."""

    def address_for(self, path: str) -> Address:
        return self.address

    def learn(self, schedulers: str, answering: Address) -> None:
        """Takes the value of SCHEDULERS_HEADER."""

    def close(self) -> None:
        while connection := self.take_idle():
            connection.close()

    def release(self, connection: Connection) -> None:
        self.idle.append(connection)

    def take_idle(self) -> Connection | None:
        try:
            return self.idle.pop()
        except IndexError:
            return None

    def connect(self, address: Address) -> Connection:
        while connection := self.take_idle():
            if connection.is_reusable(address):
                return connection
            connection.close()
        return self.open_connection(address)

    @contextmanager
    def _use_connection(self, address: Address, timeout_s: float) -> Iterator[Checkout]:
        """The connection is closed afterwards, unless the caller has drained it."""
        checkout = None
        try:
            checkout = Checkout(self.connect(address))
            checkout.connection.sock.settimeout(timeout_s)
            yield checkout
        except (OSError, http.client.HTTPException) as error:
            raise self.fail_over(address, error, checkout is not None) from None
        finally:
            if checkout and checkout.is_drained:
                self.release(checkout.connection)
            elif checkout:
                checkout.connection.close()

    def _learn(self, connection: Connection, response: http.client.HTTPResponse) -> None:
        if header := response.headers[SCHEDULERS_HEADER]:
            self.learn(header, connection.address)

    def _find_refusal(self, connection: Connection, response: http.client.HTTPResponse) -> ApiError | None:
        """A request that did not want to wait for a worker would fare no better with another scheduler."""
        if response.status in RETRYABLE_STATUSES and not response.headers["Preference-Applied"]:
            raise self.fail_over(connection.address, api_error(response), True)
        return api_error(response) if response.status >= 300 else None

    @contextmanager
    def open(self, method: str, path: str, body: Any = None, headers: Mapping[str, str] | None = None,
             timeout_s: float = READ_TIMEOUT_S) -> Iterator[http.client.HTTPResponse]:
        """One try, which raises Interrupted if it is worth another. A body other than bytes is sent as JSON."""
        headers = {**self.credentials, **(headers or {})}
        if body is not None and not isinstance(body, bytes):
            body = json.dumps(body, ensure_ascii=False).encode(errors="backslashreplace")  # as JSON has surrogates
            headers["Content-Type"] = "application/json"
        if body and len(body) > LARGE_BODY_SIZE:
            timeout_s += LARGE_BODY_S_PER_MIB * (len(body) >> 20)
        with self._use_connection(self.address_for(path), timeout_s) as checkout:
            connection = checkout.connection
            connection.send_request(method, path, body, headers)
            with connection.getresponse() as response:
                self._learn(connection, response)
                if refusal := self._find_refusal(connection, response):
                    raise refusal
                yield response
                checkout.is_drained = response.isclosed()

    def pipeline(self, method: str, paths: Sequence[str], read: Callable[[int, http.client.HTTPResponse], T],
                 headers: Mapping[str, str] | None = None) -> Iterator[T | ApiError]:
        """Send repeatable requests without waiting for their responses, so that they share their round trips.

        Yields each one's refusal, or what `read` returns for its position and response. This is one try, like open().
        """
        headers = {**self.credentials, "Content-Length": "0", **(headers or {})}
        position = 0
        while position < len(paths):
            with self._use_connection(self.address, READ_TIMEOUT_S) as checkout, \
                    checkout.connection.sock.makefile("rb", buffering=0) as raw:
                connection = checkout.connection
                responses, sent_count, is_open = PipelinedResponses(raw), position, True
                while position < len(paths) and is_open:
                    if sent_count - position <= PIPELINE_WINDOW // 2:
                        ahead = paths[sent_count:position + PIPELINE_WINDOW]
                        connection.send_ahead(method, ahead, headers)
                        sent_count += len(ahead)
                    with responses.next_response(method) as response:
                        self._learn(connection, response)
                        outcome: T | ApiError = self._find_refusal(connection, response) or read(position, response)
                        response.read()
                        is_open = not response.will_close  # as a proxy does after some number of requests
                    position += 1
                    yield outcome
                checkout.is_drained = is_open

    def retry(self, operation: Callable[[], T], repeatable: bool = True) -> T:
        """Call `operation` until it succeeds, or has kept failing for retry_s."""
        deadline, delay_s = None, 0.02
        while True:
            try:
                return operation()
            except Interrupted as error:
                if error.sent and not repeatable:
                    raise UnavailableError(f"the outcome of the request is unknown: {error}") from None
                deadline = deadline or time.monotonic() + self.retry_s
                if time.monotonic() >= deadline:
                    raise UnavailableError(f"no scheduler served the request in {self.retry_s:g} s: {error}") from None
            time.sleep(delay_s * random.uniform(0.5, 1))
            delay_s = min(delay_s * 2, 1)

    def try_call(self, method: str, path: str, body: Any = None, headers: Mapping[str, str] | None = None,
                 timeout_s: float = READ_TIMEOUT_S) -> Any:
        with self.open(method, path, body, headers, timeout_s) as response:
            content = read_content(response)
            if warning := response.headers["Witan-Warning"]:
                warnings.warn(f"{method} {path}: {warning}", stacklevel=5)  # the caller of Client.request()
            return content

    def call(self, method: str, path: str, body: Any = None, headers: Mapping[str, str] | None = None,
             repeatable: bool = True) -> Any:
        return self.retry(partial(self.try_call, method, path, body, headers), repeatable)

    def call_all(self, method: str, paths: Sequence[str]) -> list[Any]:
        """The content or ApiError of each of these repeatable requests. After a failure, the rest are sent again."""
        outcomes: list[Any] = []

        def read(_: int, response: http.client.HTTPResponse) -> Any:
            return read_content(response)

        def call_rest() -> None:
            count = len(outcomes)
            try:
                for outcome in self.pipeline(method, paths[count:], read):
                    outcomes.append(outcome)
            except Interrupted:
                if len(outcomes) == count:  # after progress, retry_s starts again
                    raise

        while len(outcomes) < len(paths):
            self.retry(call_rest)
        return outcomes

    def get(self, path: str, **parameters: Any) -> Any:
        return self.call("GET", with_query(path, parameters))

    def items(self, path: str, **parameters: Any) -> Iterator[dict[str, Any]]:
        for page in self.pages(path, **parameters):
            yield from page["items"]

    def pages(self, path: str, **parameters: Any) -> Iterator[dict[str, Any]]:
        cursor = None
        while True:
            page = self.get(path, cursor=cursor, **parameters)
            yield page
            if not (cursor := page["next_cursor"]):
                return

    def events(self, path: str, on_idle: Callable[[], object] = lambda: None,
               headers: Mapping[str, str] | None = None) -> Iterator[tuple[str, dict[str, Any]]]:
        """The names and data of server-sent events, up to `end`. A broken stream resumes after the last one."""
        next_headers = dict(headers or {})

        def read() -> Iterator[tuple[str, dict[str, Any]] | None]:
            with self.open("GET", path, headers=next_headers) as response:
                fields: dict[str, str] = {}
                for line in response:
                    if line != b"\n":
                        name, _, value = line.decode(errors="replace").rstrip("\n").partition(": ")
                        fields[name] = value
                        continue
                    if fields.get("event") == "end":
                        response.read()  # so that the connection can be used again
                        return
                    label, _, comment = fields.get("", "").partition(": ")
                    if label == SCHEDULERS_HEADER:
                        self.learn(comment, self.address)
                    if "id" in fields:
                        next_headers["Last-Event-ID"] = fields["id"]
                    yield (fields["event"], json.loads(fields["data"])) if "data" in fields else None
                    fields = {}
                raise ConnectionError("the stream ended early")

        stream = read()

        def read_next() -> tuple[str, dict[str, Any]] | None:
            nonlocal stream
            try:
                return next(stream)
            except Interrupted:
                stream = read()
                raise

        while True:
            try:
                event = self.retry(read_next)
            except StopIteration:
                return
            if event and event[0] == "failure":
                raise ApiError(event[1]["error"]["message"], code=event[1]["error"]["code"])
            if event:
                yield event
            else:
                on_idle()

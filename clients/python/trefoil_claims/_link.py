"""Sends a request to the address that answered last, and after a failure to the next."""
import itertools
import json
import ssl
import threading
import time
import warnings
from collections.abc import Callable, Sequence
from http.client import HTTPConnection, HTTPException, HTTPResponse, HTTPSConnection
from typing import TypeVar
from urllib.parse import urlsplit

T = TypeVar("T")
BROKEN = (OSError, HTTPException)


class ClaimError(Exception):
    """A node refused a request with a stable `code`. If none answered, `status` is 0 and `code` is "unreachable"."""

    def __init__(self, status: int, code: str, message: str) -> None:
        super().__init__(status, code, message)
        self.status, self.code = status, code

    def __str__(self) -> str:
        return str(self.args[2])


def problem(status: int, body: bytes, where: str) -> ClaimError:
    try:
        found = json.loads(body)
        field = f" ({found['field']})" if "field" in found else ""
        return ClaimError(status, found["code"], f"{where}: {found['code']}{field}: {found['detail']}")
    except (ValueError, KeyError, TypeError):
        hint = "is it the api_port of a Trefoil node?"
        if status == 414:
            hint = "the URL is too long: name fewer agents in trust, or raise the limit of a proxy on the way"
        return ClaimError(status, "", f"{where}: status {status}; {hint}")


def parse_token(token: str | None) -> tuple[int, int, str]:
    """A session token is milliseconds-counter-node."""
    parts = (token or "").split("-")
    return (int(parts[0]), int(parts[1]), parts[2]) if len(parts) == 3 else (0, 0, "")


def url_of(address: str) -> str:
    """A host without a scheme speaks HTTP, on the default port if it names none."""
    if "://" in address:
        return address
    has_port = address.rfind(":") > address.rfind("]")
    return f"http://{address}" if has_port else f"http://{address}:18180"


class NodeLink:
    def __init__(self, addresses: Sequence[str], headers: dict[str, str], timeout: float,
                 context: ssl.SSLContext | None) -> None:
        self.urls = [urlsplit(url_of(address.rstrip("/"))) for address in addresses]
        are_valid = all(url.scheme in ("http", "https") and url.hostname and url.username is None for url in self.urls)
        if not self.urls or isinstance(addresses, str) or not are_valid:
            raise ValueError("addresses must be a list of hosts or URLs without a login, such as ['localhost:18180']")
        if not timeout > 0:
            raise ValueError(f"timeout must be a positive number of seconds, not {timeout}")
        self.headers, self.timeout, self.context = headers, timeout, context
        self.read_rule = ""
        self.session: str | None = None
        self.current = 0
        self.idle: list[list[HTTPConnection]] = [[] for _ in self.urls]
        self.lock = threading.Lock()

    def send(self, target: str, body: bytes | None, read: Callable[[bytes], T]) -> T:
        """A POST of `body`, or a GET if that is None. `read` may raise a ClaimError."""
        def attempt(index: int) -> T:
            with self.lock:
                connection = self.idle[index].pop() if self.idle[index] else self.connect(index)
            try:
                content = self.request(index, connection, target, body).read()
            except BaseException:
                connection.close()
                raise
            self.idle[index].append(connection)
            return read(content)
        return self.retry(attempt)

    def open(self, target: str, silence: float) -> tuple[HTTPConnection, HTTPResponse]:
        """A GET whose body the caller reads, and whose connection it closes."""
        def attempt(index: int) -> tuple[HTTPConnection, HTTPResponse]:
            connection = self.connect(index)
            try:
                connection.connect()
                socket = connection.sock
                response = self.request(index, connection, target, None)
                socket.settimeout(silence)
                return connection, response
            except BaseException:
                connection.close()
                raise
        return self.retry(attempt)

    def close(self) -> None:
        for index in range(len(self.urls)):
            self.drop(index)

    def drop(self, index: int) -> None:
        with self.lock:
            while self.idle[index]:
                self.idle[index].pop().close()

    def connect(self, index: int) -> HTTPConnection:
        url, timeout = self.urls[index], self.timeout / 3
        if url.scheme == "https":
            return HTTPSConnection(url.netloc, timeout=timeout, context=self.context)
        return HTTPConnection(url.netloc, timeout=timeout)

    def retry(self, attempt: Callable[[int], T]) -> T:
        """Tries the addresses in turn. After each round it waits longer, up to a second."""
        deadline, first = time.monotonic() + self.timeout, self.current
        for count in itertools.count(1):
            index = (first + count - 1) % len(self.urls)
            try:
                result = attempt(index)
                self.current = index
                return result
            except BROKEN as error:
                self.drop(index)
                failure = ClaimError(0, "unreachable", f"{self.urls[index].geturl()}: {error}")
            except ClaimError as error:
                failure = error
            is_transient = failure.status in (0, 421, 502, 503, 504) or failure.code == "rate_limited"
            if not is_transient or time.monotonic() >= deadline:
                break
            if count % len(self.urls) == 0:
                time.sleep(min(1, 0.025 * 2 ** min(6, count // len(self.urls))))
        raise failure

    def request(self, index: int, connection: HTTPConnection, target: str, body: bytes | None) -> HTTPResponse:
        url, sent = self.urls[index], self.session
        headers = self.headers | ({"X-Trefoil-Min-Hlc": sent} if sent else {})
        if self.read_rule and body is None:
            target += ("&" if "?" in target else "?") + f"{self.read_rule}=true"
        connection.request("GET" if body is None else "POST", url.path + target, body, headers)
        response = connection.getresponse()
        if response.status < 500 and (warning := response.getheader("X-Trefoil-Warning")):
            warnings.warn(warning, RuntimeWarning, stacklevel=1)
        if response.status >= 300:
            raise problem(response.status, response.read(), url.geturl())
        if received := response.getheader("X-Trefoil-Hlc"):
            with self.lock:  # A request that ended earlier may have brought a newer token.
                now, new = parse_token(self.session), parse_token(received)
                if new > now if now[2] == new[2] else body is not None or sent == self.session:
                    self.session = received
        return response

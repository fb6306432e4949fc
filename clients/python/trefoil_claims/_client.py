"""The client's calls."""
import base64
import itertools
import json
import re
import ssl
import threading
import time
import warnings
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import closing
from dataclasses import replace
from typing import Any, Literal
from urllib.parse import quote, urlencode

from ._claim import STATES, Claim, Json, SigningKey, millionths, name, sign_act, to_json
from ._link import BROKEN, ClaimError, NodeLink, parse_token, problem
from ._results import Answer, FeedEvent, Receipt, StoredClaim, read_answer, read_event, read_stored

BATCH_LINES, BATCH_BYTES = 1000, 1 << 20
SIGNING_ATTEMPTS = 4
SILENCE = 35  # Seconds. A node sends something every 15.


class ClaimClient:
    """Writes and reads claims through any of several nodes, and reads its own writes. Thread-safe.

    `key` signs votes, reviews, retractions, and the claims that name its agent or none. `password` may be a token.
    A request is retried for `timeout` seconds. Calls raise ClaimError, or ValueError for a malformed claim.
    A read that no majority of the owners confirms fails. With `stale` it is answered, with a RuntimeWarning.
    With `quorum` it fails even on a node with `stale_reads`.
    """

    def __init__(self, addresses: Sequence[str], *, key: SigningKey | None = None, user: str = "",
                 password: str | None = None, ack: str | None = None, timeout: float = 30,
                 ssl_context: ssl.SSLContext | None = None, quorum: bool = False, stale: bool = False) -> None:
        if user and password is None:
            raise ValueError("user needs a password")
        if quorum and stale:
            raise ValueError("quorum and stale exclude each other")
        login = base64.b64encode(f"{user}:{password}".encode()).decode()
        headers = {} if password is None else {"Authorization": f"Basic {login}"}
        self._link, self._key, self._ack = NodeLink(addresses, headers, timeout, ssl_context), key, ack
        self._link.read_rule = "quorum" if quorum else "stale" if stale else ""
        self._set_at, self._accepted_at, self._set_lock = 0, 0, threading.Lock()

    def __enter__(self) -> "ClaimClient":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self._link.close()

    @property
    def session(self) -> str | None:
        """Covers this client's writes. Give it to another client, which then reads them too."""
        return self._link.session

    @session.setter
    def session(self, token: str | None) -> None:
        self._link.session = token

    def put(self, claim: Claim) -> Receipt:
        stored = self._link.send(target("/v1/assertions", ack=self._ack), self._write(claim), parse)
        return Receipt(stored["id"], stored["created"], stored.get("retracted", False), stored.get("replaced", False))

    def set(self, claim: Claim) -> Receipt:
        """Stores a claim that replaces this agent's earlier ones about its subject and predicate. It needs a key,
        and warns if the claim is not valid now."""
        now = time.time_ns() // 1_000_000
        has_begun = claim.valid_from is None or claim.valid_from <= now
        has_ended = claim.valid_to is not None and claim.valid_to <= now
        if has_ended or not has_begun:
            warnings.warn("this update is not valid now, but replaces all that its author said before; "
                          "to keep today's value, retract it and use put", RuntimeWarning, stacklevel=2)
        with self._set_lock:
            set_at = self._set_at = max(self._set_at + 1, time.time_ns() // 1000, parse_token(self.session)[0] * 1000)
        try:
            receipt = self.put(replace(claim, set_at=set_at))
        except ClaimError as error:
            if "time_out_of_range (/setAt)" in str(error):
                with self._set_lock:
                    self._set_at = self._accepted_at  # Otherwise the wrong time would outlast the clock's correction.
            raise
        with self._set_lock:
            self._accepted_at = max(self._accepted_at, set_at)
        return receipt

    def put_all(self, claims: Iterable[Claim]) -> list[Receipt]:
        """Stores claims in batches. If one is refused it raises, and others may be stored."""
        receipts: list[Receipt] = []
        rest, route = map(self._write, claims), target("/v1/assertions:batch", ack=self._ack)
        while True:
            batch = bytearray()
            for line in itertools.islice(rest, BATCH_LINES):
                batch += line + b"\n"
                if len(batch) >= BATCH_BYTES:
                    break
            if not batch:
                return receipts
            receipts += self._link.send(route, bytes(batch), lambda lines: read_receipts(lines, len(receipts)))

    def get(self, claim_id: str) -> StoredClaim | None:
        """Reads a claim with its signature; None if it is unknown."""
        try:
            return read_stored(self._link.send(f"/v1/assertions/{checked(claim_id)}?state=true", None, parse))
        except ClaimError as error:
            if error.code == "unknown_assertion":
                return None
            raise

    def ask(self, subject: str, predicate: str, lens: str | None = None) -> Answer | None:
        """Resolves one subject and predicate; None if there is no claim."""
        return next(self.query(subject=subject, predicate=predicate, lens=lens), None)

    def query(self, *, subject: str | None = None, prefix: str | None = None, predicate: str | None = None,
              lens: str | None = None, as_of: int | None = None, valid_at: int | Literal["any"] | None = None,
              min_tier: str | None = None, lifecycle: Sequence[str] | None = None, decay: bool = False,
              trust: Mapping[str, float] | None = None, explain: bool = False, normalize: bool = False,
              history: bool = False) -> Iterator[Answer]:
        """Resolves each subject and predicate, and fetches pages as they are needed. Times are Unix milliseconds.

        If the node cannot resolve some of them, it raises after the last of the others.
        """
        return resolved(self._pages(
            "/v1/query", subject=subject, prefix="" if prefix is None and subject is None else prefix,
            predicate=predicate, lens=lens, asOf=as_of, validAt=valid_at, minTier=min_tier,
            lifecycle=None if lifecycle is None else ",".join(lifecycle), decay="on" if decay else None,
            trust=",".join(f"{agent}:{share:.6f}" for agent, share in trust.items()) if trust else None,
            explain="true" if explain else None, normalize="on" if normalize else None,
            history="on" if history else None))

    def contested(self, prefix: str | None = None, predicate: str | None = None) -> Iterator[Answer]:
        """The contested subjects and predicates under a prefix, the most conflicting first."""
        return self._pages("/v1/contested", prefix=prefix, predicate=predicate)

    def vote(self, claim_id: str, value: float) -> None:
        """From -1 to 1. An agent's last vote counts."""
        ppm = millionths(value, -1, "a vote")
        self._act("/v1/votes", "vote", claim_id, {"value": ppm / 1e6}, [ppm])

    def review(self, claim_id: str, state: str) -> None:
        name(state, STATES, "state")
        self._act("/v1/lifecycle", "review", claim_id, {"state": state}, [state])

    def retract(self, claim_id: str) -> None:
        """Retracts one of this agent's claims, for ever."""
        self._act("/v1/retractions", "retraction", claim_id, {}, [])

    def follow(self, prefix: str | None = None, position: str = "now") -> Iterator[FeedEvent]:
        """Follows the change feed from "now", "start" or an event's position. After a failover, events may repeat."""
        while True:
            connection, response = self._link.open(target("/v1/feed", position=position, prefix=prefix), SILENCE)
            fields: dict[bytes, bytes] = {}
            with closing(connection), response:
                try:
                    for line in response:
                        field, _, value = line.rstrip(b"\r\n").partition(b": ")
                        fields[field] = value
                        if not field and b"data" in fields:
                            position, kind = fields[b"id"].decode(), fields[b"event"].decode()
                            data, fields = fields[b"data"], {}
                            if kind != "idle":
                                yield read_event(position, kind, parse(data))
                except BROKEN:
                    pass  # It is opened again.
            time.sleep(0.1)

    def _write(self, claim: Claim) -> bytes:
        signed = self._key.sign(claim) if self._key and claim.agent in (None, self._key.agent) else claim
        return json.dumps(to_json(signed), ensure_ascii=False).encode()

    def _pages(self, route: str, **parameters: object) -> Iterator[Answer]:
        cursor = None
        while True:
            page = self._link.send(target(route, **parameters, cursor=cursor), None, parse)
            yield from map(read_answer, page["answers"])
            if (cursor := page.get("next")) is None:
                return

    def _act(self, route: str, kind: str, claim_id: str, members: Json, detail: list[object]) -> None:
        """An act that was signed before the stored one was accepted is signed again."""
        claim_id = checked(claim_id)
        for attempt in range(1, SIGNING_ATTEMPTS + 1):
            now = max(time.time_ns() // 1_000_000, parse_token(self.session)[0] + 1)
            signed = sign_act(self._key, kind, claim_id, detail, now) if self._key else {}
            try:
                self._link.send(route, json.dumps({"id": claim_id, **members, **signed}).encode(), parse)
                return
            except ClaimError as error:
                if error.code != "superseded" or attempt == SIGNING_ATTEMPTS:
                    raise
            time.sleep(0.1 * attempt)


def target(route: str, **parameters: object) -> str:
    query = urlencode({key: value for key, value in parameters.items() if value is not None}, quote_via=quote)
    return f"{route}?{query}" if query else route


def resolved(answers: Iterator[Answer]) -> Iterator[Answer]:
    first = None
    for answer in answers:
        if answer.json.get("tooManyClaims"):
            message = f"{answer.subject} has too many claims under {answer.predicate}: use the recency lens"
            first = first or ClaimError(422, "too_many_claims", message)
        elif answer.json.get("noModel"):
            message = f"no model applies to {answer.subject}: run 'trefoil assert learn'"
            first = first or ClaimError(404, "no_model", message)
        else:
            yield answer
    if first:
        raise first


def checked(claim_id: str) -> str:
    if not re.fullmatch("[0-9a-fA-F]{64}", claim_id):
        raise ValueError(f"a claim's id is 64 hex digits, not {claim_id!r}")
    return claim_id.lower()


def parse(body: bytes) -> Any:
    try:
        return json.loads(body)
    except ValueError:
        raise problem(200, body, "the response is not JSON") from None


def read_receipts(lines: bytes, first: int) -> list[Receipt]:
    """A line that may succeed later has the whole batch retried."""
    receipts = []
    for index, line in enumerate(lines.splitlines(), first):
        stored = parse(line)
        if stored["status"] >= 300:
            raise problem(stored["status"], line, f"claims[{index}]")
        receipts.append(Receipt(
            stored["id"], stored["status"] == 201, stored.get("retracted", False), stored.get("replaced", False)))
    return receipts

"""Loads on the other data models of three nodes. Each returns how many of its units it has completed."""
import http.client
import itertools
import time
import urllib.parse
from collections import Counter
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

from costs_claims import LINE
from costs_store import Store
from servers import PORTS, info
from sizing import BATCH, wait
from ts_load import HOSTS, START_NS, STEP_NS, batches, ingest, wide_batches

POINTS, CLAIM_BATCH = 1_500_000, 1000
PERIOD = f"time >= {START_NS}ns AND time < {START_NS + POINTS // HOSTS * STEP_NS}ns"
PERCENTILES = f"SELECT percentile(usage_user, 95) FROM cpu WHERE {PERIOD} GROUP BY time(1m), host"
LARGE_QUERIES = ["SELECT percentile(usage_user, 95), usage_system, usage_idle FROM cpu"] * 12 + [
    f"SELECT max(m) FROM (SELECT mean(usage_user) AS m FROM cpu WHERE {PERIOD} GROUP BY time(1s), host fill(0))"] * 2
OVERLOAD, OVERLOAD_TURNS, LONGEST_WRITE_SECONDS = 3, 12, 4
MILLION_TURNS = 3  # Long enough to write them all.
REFUSALS = (b"nothing was stored", b"nothing was executed", b"max-select-memory-mb", b"max_body_memory")

Request = tuple[str, bytes]


def query(text: str) -> Request:
    return f"/query?db=bench&q={urllib.parse.quote(text)}", b""


def outcome_of(answer: http.client.HTTPResponse) -> str:
    """A query's error is at the end of an answer with status 200."""
    end = b""
    while part := answer.read(1 << 20):
        end = (end + part)[-1000:]
    if answer.status < 300 and b'"error"' not in end:
        return "succeeded"
    is_refusal = any(sign in end for sign in REFUSALS)
    return "refused" if is_refusal else "failed"


class Loads:
    """They go to the primary of the keys."""

    def __init__(self, store: Store, seconds: int) -> None:
        self.store, self.seconds = store, seconds
        self.outcomes = Counter[str]()
        store.on_cluster("cluster", "check", "--wait")
        self.primary = store.nodes[0]
        ingest(self.primary, batches(POINTS, BATCH), 2)

    def settle(self) -> None:
        """The load before may have caused a failover."""
        self.store.await_quiet()
        wait("a primary", lambda: "master" in self.roles())
        self.primary = self.store.nodes[self.roles().index("master")]

    def roles(self) -> list[str]:
        return [info(node.base, "replication", local=True).get("role", "") for node in self.store.nodes]

    def send(self, port: str, clients: int, requests: Iterator[Request], seconds: int = 0, rate: float = 0) -> int:
        """Returns how many succeeded. Without a rate, a client that is told to come back later waits for that."""
        began, turns = time.monotonic(), itertools.count()
        until = began + (seconds or self.seconds)

        def is_due() -> bool:
            due = max(time.monotonic(), began + next(turns) / rate if rate else 0)
            time.sleep(max(0.0, min(due, until) - time.monotonic()))
            return due < until

        def work(_: int) -> Counter[str]:
            outcomes, address = Counter[str](), f"127.0.0.1:{self.primary.base + PORTS.index(port)}"
            with closing(http.client.HTTPConnection(address, timeout=120)) as link:
                while is_due() and (request := next(requests, None)):
                    link.request("POST", *request)
                    answer = link.getresponse()
                    outcomes[outcome_of(answer)] += 1
                    time.sleep(0 if rate else int(answer.getheader("Retry-After") or 0))
            return outcomes

        with ThreadPoolExecutor(clients) as workers:
            total = sum(workers.map(work, range(clients)), Counter[str]())
        self.outcomes += total
        return total["succeeded"]

    def prepare(self, name: str) -> Callable[[], int]:
        """Generating the lines is no part of a load, nor is measuring what the nodes can take."""
        series = {"series": 400_000, "million": 1_000_000, "overload": 10_000}
        if name not in series:
            load: Callable[[], int] = getattr(self, name)
            return load
        bodies = wide_batches(series[name], 1, BATCH)

        def request(turn: int) -> Request:
            step, place = divmod(turn, len(bodies))
            return f"/write?db={name}", bodies[place].replace(b"%d" % START_NS, b"%d" % (START_NS + step * STEP_NS))

        self.store.change(f'CREATE DATABASE "{name}"')
        if name != "overload":
            seconds = self.seconds * (MILLION_TURNS if name == "million" else 1)
            return lambda: BATCH * self.send("line-protocol", 2, map(request, itertools.count()), seconds)
        # Lines without a time cost the clients nothing to repeat.
        requests = itertools.cycle([(f"/write?db={name}", body.replace(b" %d" % START_NS, b"")) for body in bodies])
        capacity = self.send("line-protocol", 8, requests) / self.seconds
        print(f"The nodes take {BATCH * capacity:.0f} points a second.", flush=True)
        rate = OVERLOAD * capacity
        return lambda: BATCH * self.send(
            "line-protocol", round(LONGEST_WRITE_SECONDS * rate), requests, OVERLOAD_TURNS * self.seconds, rate)

    def idle(self) -> int:
        time.sleep(self.seconds)
        return 0

    def queries(self) -> int:
        return self.send("line-protocol", 8, itertools.repeat(query(PERCENTILES)))

    def memory(self) -> int:
        return sum(self.send("line-protocol", len(LARGE_QUERIES), map(query, LARGE_QUERIES)) for _ in range(2))

    def claims(self) -> int:
        def request(first: int) -> Request:
            lines = (LINE % (*divmod(n, 10), n, n) for n in range(first, first + CLAIM_BATCH))
            return "/v1/assertions:batch", b"\n".join(lines)

        return CLAIM_BATCH * self.send("api", 4, map(request, itertools.count(step=CLAIM_BATCH)))

    def backup(self) -> int:
        self.store.on_cluster("backup", "create", "--to", self.store.repository)
        return 1

    def refill(self) -> int:
        node = next(node for node in reversed(self.store.nodes) if node is not self.primary)
        node.wipe()
        self.store.start([node])
        return 1

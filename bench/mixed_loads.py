"""Loads on the other data models of three nodes. Each returns how many of its units it has completed."""
import http.client
import itertools
import time
import urllib.parse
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

Request = tuple[str, bytes]


def query(text: str) -> Request:
    return f"/query?db=bench&q={urllib.parse.quote(text)}", b""


class Loads:
    """They go to the primary of the keys."""

    def __init__(self, store: Store, seconds: int) -> None:
        self.store, self.seconds = store, seconds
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

    def send(self, port: str, clients: int, requests: Iterator[Request]) -> int:
        """Returns how many succeeded. A client that is told to come back later does so, as collectors do."""
        until = time.monotonic() + self.seconds

        def work(_: int) -> int:
            done, address = 0, f"127.0.0.1:{self.primary.base + PORTS.index(port)}"
            with closing(http.client.HTTPConnection(address, timeout=120)) as link:
                while time.monotonic() < until and (request := next(requests, None)):
                    link.request("POST", *request)
                    answer = link.getresponse()
                    while answer.read(1 << 20):
                        pass
                    done += answer.status < 300
                    time.sleep(int(answer.getheader("Retry-After") or 0))
            return done

        with ThreadPoolExecutor(clients) as workers:
            return sum(workers.map(work, range(clients)))

    def write_series(self, database: str, bodies: list[bytes], clients: int) -> int:
        def request(turn: int) -> Request:
            step, place = divmod(turn, len(bodies))
            return f"/write?db={database}", bodies[place].replace(b"%d" % START_NS, b"%d" % (START_NS + step * STEP_NS))

        self.store.change(f'CREATE DATABASE "{database}"')
        return BATCH * self.send("line-protocol", clients, map(request, itertools.count()))

    def prepare(self, name: str) -> Callable[[], int]:
        """Generating the lines is no part of a load."""
        series = {"series": (400_000, 2), "million": (1_000_000, 2), "overload": (100_000, 64)}
        if name not in series:
            load: Callable[[], int] = getattr(self, name)
            return load
        count, clients = series[name]
        bodies = wide_batches(count, 1, BATCH)
        return lambda: self.write_series(name, bodies, clients)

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

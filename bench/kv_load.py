"""Two load generators: redis-benchmark for rates, and a loop that checks every reply and can count lost connections."""
import csv
import random
import resource
import selectors
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field

from servers import Server, connect, cpu_seconds, encode, settle, switches
from sizing import DEADLINE, Figures

CLIENTS = 50
NUMBER = "%012d"  # As wide as redis-benchmark's __rand_int__.
OK = b"+OK\r\n"

Batch = tuple[bytes, bytes]  # Pipelined requests, and the replies that they must get.


def scaled(count: int, scale: float) -> int:
    return max(1000, round(count * scale))


def children_cpu() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def benchmark(server: Server, test: str, pipeline: int, size: int, requests: int, keys: int,
              words: Sequence[str] = (), clients: int = CLIENTS) -> Figures:
    """One run of redis-benchmark, which fails at the first error reply. Its latencies are capped at 3 s."""
    command = ["redis-benchmark", "-p", str(server.port), *server.login, "--csv", "-c", str(clients),
               "-n", str(requests), "-P", str(pipeline), "-r", str(keys), "-d", str(size)]
    command += ["--tls", "--cacert", f"{server.certs}/ca.crt"] if server.certs else []
    # Its own MSET draws ten keys of ten slots, which no cluster takes: the same with a tag.
    words = ["mset"] + ["key:{mset}:__rand_int__", "x" * size] * 10 if test == "MSET" else words
    command += words or ["-t", test.lower()]
    return generate(server, command, requests / 20_000, lambda _: requests)


def generate(server: Server, command: list[str], seconds: float, count: Callable[[float], float],
             share: float = 1) -> Figures:
    """Runs a generator that prints CSV. A share of its commands are requests, and count gives their number by rate."""
    switched, server_cpu, own_cpu = switches(server.pids), cpu_seconds(server.pids), children_cpu()
    output = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE + seconds)
    own_cpu = children_cpu() - own_cpu
    rows = list(csv.DictReader(output.stdout.splitlines()))
    if output.returncode != 0 or not rows:
        sys.exit(f"{' '.join(command)[:200]} against {server.name}: {output.stderr.strip() or 'no such test'}")
    settle(server.pids)  # What the server puts off is part of its cost.
    rate = float(rows[-1]["rps"]) * share
    requests = count(rate)
    return {"requests": requests, "rps": rate, "generator_share": own_cpu * rate / requests,
            "cpu_us_per_request": (cpu_seconds(server.pids) - server_cpu) / requests * 1e6,
            "switches_per_request": (switches(server.pids) - switched) / requests,
            **{f"{name}_ms": float(rows[-1][f"{name}_latency_ms"]) for name in ("p50", "p99", "max")}}


def numbered(words: list[str], reply: bytes, numbers: Iterable[range]) -> Iterator[Batch]:
    """A batch for each range: the command once for each number, which takes the place of NUMBER."""
    template = encode(*(word.replace(NUMBER, "#" * 12) for word in words)).replace(b"#" * 12, NUMBER.encode())
    return ((template * len(batch) % tuple(batch), reply * len(batch)) for batch in numbers)


def in_order(count: int, depth: int) -> Iterator[range]:
    return (range(first, min(first + depth, count)) for first in range(0, count, depth))


def at_random(count: int, depth: int) -> Iterator[range]:
    """Without end."""
    draw = random.Random(1)
    while True:
        first = draw.randrange(count - depth)
        yield range(first, first + depth)


def sets(size: int, numbers: Iterable[range]) -> Iterator[Batch]:
    return numbered(["SET", f"key:{NUMBER}", "x" * size], OK, numbers)


@dataclass
class Client:
    """A connection with one batch in flight. Clients that share an iterator divide its batches among them."""
    batches: Iterator[Batch]
    longest_ms: float = 0
    faults: list[str] = field(default_factory=list)
    batch: Batch | None = None
    missing: bytes = b""
    sent_at: float = 0

    def send(self, link: socket.socket) -> bool:
        """The next batch, or again the one that failed. False if there is none."""
        self.batch = self.batch or next(self.batches, None)
        if self.batch:
            self.missing, self.sent_at = self.batch[1], time.perf_counter()
            link.sendall(self.batch[0])
        return self.batch is not None

    def receive(self, link: socket.socket) -> bool:
        """True once all replies are there."""
        part = link.recv(1 << 16)
        self.longest_ms = max(self.longest_ms, (time.perf_counter() - self.sent_at) * 1000)
        if not part or not self.missing.startswith(part):
            raise ConnectionError(f"the reply {part.replace(OK, b'')[:100]!r}" if part else "connection closed")
        self.missing = self.missing[len(part):]
        if not self.missing:
            self.batch = None
        return not self.missing


def drive(server: Server, clients: list[Client], until: Callable[[], bool] = lambda: False,
          failover: Callable[[], int] | None = None) -> float:
    """The longest request in ms. A wrong reply or a lost connection is fatal, unless failover names a port to go to."""
    with selectors.DefaultSelector() as selector:
        def begin(client: Client, port: int) -> None:
            selector.register(connect(port, server.certs), selectors.EVENT_READ | selectors.EVENT_WRITE, client)

        def end(link: socket.socket) -> None:
            selector.unregister(link)
            link.close()

        for client in clients:
            begin(client, server.port)
        while selector.get_map():
            for key, events in selector.select(DEADLINE) or sys.exit(f"{server.name}: no reply in {DEADLINE} s"):
                link, client = key.fileobj, key.data
                assert isinstance(link, socket.socket)
                is_new = bool(events & selectors.EVENT_WRITE)
                try:
                    if is_new:
                        selector.modify(link, selectors.EVENT_READ, client)
                    if (is_new or client.receive(link)) and (until() or not client.send(link)):
                        end(link)
                except OSError as fault:
                    end(link)
                    client.faults.append(str(fault))
                    begin(client, failover() if failover else sys.exit(f"{server.name}: {fault}"))
    return max(client.longest_ms for client in clients)


def many(batches: Iterator[Batch]) -> list[Client]:
    return [Client(batches) for _ in range(CLIENTS)]

"""Loads three nodes at their defaults with one data model at a time, and measures what each node then uses."""
import argparse
import http.client
import itertools
import json
import os
import random
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from pathlib import Path

LAUNCHED = "artifacts/launcher/current/trefoil"
PORTS = ("resp", "api", "line-protocol", "rpc", "swim")
MEMBER_PORTS = 2
BATCH = 5000
DEADLINE = 120
IDLE_SECONDS = 10
MIB = 1 << 20

Figures = dict[str, float]


def wait(what: str, condition: Callable[[], bool], deadline: float = DEADLINE, pause: float = 0.05) -> None:
    until = time.monotonic() + deadline
    while not condition():
        if time.monotonic() > until:
            sys.exit(f"{what}: not within {deadline} s")
        time.sleep(pause)


def is_free(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) != 0


class Node:
    def __init__(self, program: str, folder: Path, base: int, seeds: str, *flags: str) -> None:
        self.folder = folder
        self.ports = {name: base + offset for offset, name in enumerate(PORTS)}
        self.command = [program, "start", "--data-dir", str(folder), "--seeds", seeds, *flags]
        self.command += [word for name, port in self.ports.items() for word in (f"--{name}-port", str(port))]
        if "--shards" in flags:
            members = range(base + len(PORTS), base + len(PORTS) + MEMBER_PORTS)
            self.command += ["--member-ports", ",".join(map(str, members))]
        self.start()

    def start(self) -> None:
        self.process = subprocess.Popen(self.command, stdout=subprocess.DEVNULL)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def call(self, port: str, path: str, body: bytes | None = None) -> tuple[int, bytes]:
        with closing(http.client.HTTPConnection("127.0.0.1", self.ports[port], timeout=DEADLINE)) as link:
            link.request("GET" if body is None else "POST", path, body)
            answer = link.getresponse()
            return answer.status, answer.read()

    def post(self, port: str, path: str, body: bytes) -> bytes:
        until = time.monotonic() + DEADLINE
        while (answer := self.call(port, path, body))[0] == 503 and time.monotonic() < until:
            time.sleep(0.05)
        if answer[0] >= 300:
            sys.exit(f"{path}: {answer[0]} {answer[1][:300]!r}")
        return answer[1]

    def is_ready(self) -> bool:
        if self.process.poll() is not None:
            sys.exit(f"a node exited with {self.process.returncode}")
        try:
            return self.call("api", "/readyz")[0] == 200
        except OSError:
            return False

    def is_primary(self) -> bool:
        with socket.create_connection(("127.0.0.1", self.ports["resp"])) as link:
            link.sendall(b"TREFOIL.LOCAL\r\nROLE\r\nQUIT\r\n")
            return b"master" in link.makefile("rb").read()

    def rss(self) -> int:
        return int(Path(f"/proc/{self.process.pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE")

    def cpu_seconds(self) -> float:
        user, system = Path(f"/proc/{self.process.pid}/stat").read_text().rsplit(")", 1)[1].split()[11:13]
        return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")

    def disk(self, part: str) -> int:
        # du goes on when a compaction deletes a file under it.
        shown = subprocess.run(["du", "-sk", self.folder / part], capture_output=True, text=True).stdout
        return int(shown.split()[0]) * 1024


Loader = Callable[[list[Node], range], None]


@contextmanager
def cluster(program: str, *flags: str, count: int = 3) -> Iterator[list[Node]]:
    stride = len(PORTS) + MEMBER_PORTS
    ports = count * stride
    base = next(first for first in range(24000, 32000, ports) if all(map(is_free, range(first, first + ports))))
    bases = range(base, base + ports, stride)
    deadline, pause = DEADLINE * max(1, count / 6), 0.05 if count <= 3 else 2
    with tempfile.TemporaryDirectory(prefix="trefoil-bench-") as folder:
        seeds = ",".join(f"127.0.0.1:{at}" for at in bases[:3])
        nodes = [Node(program, Path(folder, str(at)), at, seeds, *flags) for at in bases]
        try:
            wait("readiness", lambda: all(node.is_ready() for node in nodes), deadline, pause)
            check = [program, "cluster", "check", "--wait", "--node", f"127.0.0.1:{base}"]
            wait("three copies", lambda: subprocess.run(check, capture_output=True).returncode == 0, deadline, pause)
            if "--shards" in flags:
                settle = [program, "cluster", "manage", "--node", f"127.0.0.1:{base}"]
                wait("placement", lambda: subprocess.run(settle, capture_output=True).returncode == 0, deadline, pause)
            yield nodes
        finally:
            for node in nodes:
                node.kill()


def keys_of(size: int) -> Loader:
    """16-byte keys with incompressible values."""
    pool = random.Random(1).randbytes(MIB + size)
    command = b"*3\r\n$3\r\nSET\r\n$16\r\nkey:%012d\r\n$%d\r\n%s\r\n"

    def load(nodes: list[Node], numbers: range) -> None:
        primary = next(node for node in nodes if node.is_primary())
        with socket.create_connection(("127.0.0.1", primary.ports["resp"]), DEADLINE) as link:
            replies = link.makefile("rb")
            for first in numbers[::1000]:
                link.sendall(b"".join(command % (n, size, pool[n % MIB:n % MIB + size])
                                      for n in range(first, first + 1000)))
                if (read := replies.read(5000)) != b"+OK\r\n" * 1000:
                    sys.exit(f"SET: {read.replace(b'+OK', b'').strip()[:200]!r}")

    return load


def claims(nodes: list[Node], numbers: range) -> None:
    """Unsigned claims with a short text and a source, about 10 000 subjects."""
    line = (b'{"subject":"drug/d%07d/safety","predicate":"causes","object":{"type":"Text","value":"effect number %d"},'
            b'"confidence":0.%02d,"sourceClass":%d,"sourceUri":"https://example.org/study/%09d"}')
    for node, first in zip(itertools.cycle(nodes), numbers[::BATCH]):
        body = b"\n".join(line % (n % 10000, n % 7, 50 + n % 50, n % 6, n) for n in range(first, first + BATCH))
        if (answer := node.post("api", "/v1/assertions:batch", body)).count(b'"id"') != BATCH:
            sys.exit(f"claims were refused: {answer[:300]!r}")


def points(nodes: list[Node], numbers: range) -> None:
    """1000 series, each with four gauges that drift, every ten seconds."""
    steps = random.Random(1)
    gauges = list(itertools.accumulate(steps.gauss(0, 1) for _ in range(50000)))
    fields = [b"a=%.1f,b=%.1f,c=%.1f,d=%.1f" % tuple(gauges[at::10000][:4]) for at in range(10000)]
    nodes[0].post("line-protocol", "/query?q=CREATE+DATABASE+sizing", b"")
    for node, first in zip(itertools.cycle(nodes), numbers[::BATCH]):
        node.post("line-protocol", "/write?db=sizing&precision=s", b"\n".join([
            b"cpu,host=h%d %s %d" % (n % 1000, fields[(n // 1000 + n % 1000 * 7) % 10000], 1700000000 + n // 1000 * 10)
            for n in range(first, first + BATCH)]))


def usage(nodes: list[Node]) -> Figures:
    """Of the node that uses most."""
    return {
        "RSS MiB": max(node.rss() for node in nodes) / MIB,
        "store MiB": max(node.disk("db") for node in nodes) / MIB,
        "WAL MiB": max(node.disk("wal") for node in nodes) / MIB,
    }


def idle(program: str) -> Figures:
    with cluster(program) as nodes:
        time.sleep(IDLE_SECONDS)  # The JIT compiler is busy at first.
        before = sum(node.cpu_seconds() for node in nodes)
        time.sleep(IDLE_SECONDS)
        return usage(nodes) | {"cores": (sum(node.cpu_seconds() for node in nodes) - before) / IDLE_SECONDS / 3}


def fill(program: str, load: Loader, step: int) -> tuple[list[Figures], Figures]:
    """The usage after each of three steps, and figures from the last two: the first also pays for warming up."""
    with cluster(program) as nodes:
        sizes, cpu = [], []
        for first in range(0, 3 * step, step):
            load(nodes, range(first, first + step))
            time.sleep(1)  # The third copy may lag.
            cpu.append(sum(node.cpu_seconds() for node in nodes))
            sizes.append({"count": first + step} | usage(nodes))
        replica = next(node for node in nodes if not node.is_primary())
        replica.kill()
        began = time.monotonic()
        replica.start()
        wait("the restart", replica.is_ready)
        return sizes, {
            "RSS bytes each": (sizes[2]["RSS MiB"] - sizes[0]["RSS MiB"]) * MIB / (2 * step),
            "disk bytes each": (sizes[2]["store MiB"] + sizes[2]["WAL MiB"]) * MIB / (3 * step),
            "writes per core-second": 2 * step / (cpu[2] - cpu[0]),
            "restart s": time.monotonic() - began,
        }


def show(name: str, figures: Figures) -> None:
    cells = (f"{key} {value:.{0 if value >= 10 else 2}f}" for key, value in figures.items())
    print(f"{name:16}{', '.join(cells)}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(prog="./build.sh bench sizing")
    parser.add_argument("--scale", type=float, default=1, help="multiplies the numbers of keys, claims and points (1)")
    parser.add_argument("--program", default=LAUNCHED, help="what is measured, if not the launcher's build")
    options = parser.parse_args()
    if not 0 < options.scale <= 100:
        parser.error("--scale must be above 0 and at most 100")
    if options.program == LAUNCHED:
        subprocess.run(["./trefoil", "--version"], stdout=subprocess.DEVNULL, check=True)  # Builds on first use.

    print("Three nodes, three copies. Sizes are per node; writes are per second of CPU time of all three together.")
    at_rest = idle(options.program)
    show("idle", at_rest)
    results: dict[str, object] = {"options": vars(options), "idle": at_rest}
    models: list[tuple[str, Loader, int]] = [
        ("keys of 100 B", keys_of(100), 500_000), ("keys of 1000 B", keys_of(1000), 100_000),
        ("claims", claims, 200_000), ("points", points, 2_000_000)]
    for name, load, step in models:
        sizes, summary = fill(options.program, load, max(1, round(step * options.scale / BATCH)) * BATCH)
        for figures in [*sizes, summary]:
            show(name, figures)
        results[name] = {"sizes": sizes} | summary

    path = Path(time.strftime("bench/results/sizing-%Y%m%d-%H%M%S.json"))
    path.write_text(json.dumps(results | {"load": os.getloadavg()[0]}, indent=1) + "\n")
    print(f"raw numbers in {path}")


if __name__ == "__main__":
    main()

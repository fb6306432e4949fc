"""Wipes one of three nodes under light writes, and measures what it costs to regain its claims or points."""
import argparse
import itertools
import json
import random
import re
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import closing
from dataclasses import dataclass
from typing import Any, TextIO

from recovery_net import API_PORT, LINE_PORT, Node, cluster, network
from sizing import LAUNCHED, wait

CLAIMS, POINTS, MANY_SERIES, FEW_SERIES = 5_000_000, 100_000_000, 1_000_000, 100
YEAR = 365 * 86400
BATCH = 5000
WRITE_PAUSE = 0.01
QUIET_SECONDS = 10
LIMIT = 3600
CPU_TARGET, LINK_TARGET, P99_TARGET = 0.2, 2, 3
FLAGS = ("--max-series-per-database", str(2 * MANY_SERIES))
CLAIM = (b'{"subject":"drug/d%07d/safety","predicate":"causes","object":{"type":"Text","value":"effect number %d"},'
         b'"confidence":0.%02d,"sourceClass":%d,"sourceUri":"https://example.org/study/%09d"}')


@dataclass(frozen=True)
class Load:
    """The data of one measurement. `line` gives its n-th item; those from `count` on are the light writes."""
    name: str
    model: str
    count: int
    line: Callable[[int], bytes]

    @property
    def port(self) -> int:
        return API_PORT if self.model == "assertions" else LINE_PORT

    @property
    def path(self) -> str:
        return "/v1/assertions:batch" if self.model == "assertions" else "/write?db=bench&precision=s"

    @property
    def store(self) -> str:
        return "db/assertions" if self.model == "assertions" else "db/ts"


def claims(count: int) -> Load:
    """Unsigned claims, 20 for each subject."""
    subjects = max(1, count // 20)
    return Load("claims", "assertions", count, lambda n: CLAIM % (n % subjects, n % 7, 50 + n % 50, n % 6, n))


def points(name: str, count: int, series: int, step: int) -> Load:
    """One gauge that drifts, written in the order of time. `step` is in seconds."""
    steps = random.Random(1)
    gauge = [b"%.1f" % value for value in itertools.accumulate(steps.gauss(0, 1) for _ in range(100_000))]
    first = int(time.time()) - count // series * step

    def line(n: int) -> bytes:
        turn, one = divmod(n, series)
        value = gauge[(turn + 997 * one) % len(gauge)]
        return b"load,rack=r%d,host=h%d v=%s %d" % (one // 1000, one % 1000, value, first + turn * step)

    return Load(name, "timeseries", count, line)


def loads(scale: float) -> list[Load]:
    count, series = int(POINTS * scale), max(1, int(MANY_SERIES * scale))
    return [
        claims(int(CLAIMS * scale)),
        points("year", count, FEW_SERIES, max(1, YEAR * FEW_SERIES // count)),
        points("series", 2 * series, series, 60),
    ]


def post(node: Node, port: int, path: str, body: bytes) -> None:
    """Repeats a request while the node is busy."""
    def is_taken() -> bool:
        status, answer = node.call(port, path, body)
        if status not in (200, 204, 503) or b'"error"' in answer and status != 503:
            sys.exit(f"{path}: {status} {answer[:300]!r}")
        return status != 503

    wait(path, is_taken)


def cpu_seconds(nodes: list[Node]) -> float:
    return sum(node.cpu_seconds() for node in nodes)


def settle(nodes: list[Node]) -> None:
    """Waits for the sealing, compaction and indexing that belong to the work before."""
    def is_idle() -> bool:
        before = cpu_seconds(nodes)
        time.sleep(1)
        return cpu_seconds(nodes) - before < 0.3

    wait("idle nodes", is_idle, LIMIT, 0)


def stored_bytes(node: Node, load: Load) -> int:
    """The tables of the store. The node is restarted first, so that they hold everything."""
    node.process.terminate()
    node.process.wait()
    size = sum(file.stat().st_size for file in (node.data / load.store).glob("*.sst"))
    node.start()
    wait("the restart", node.is_well, LIMIT, 0.5)
    return size


def short_ranges(node: Node, load: Load) -> int:
    metrics = node.call(API_PORT, "/metrics")[1].decode()
    found = re.search(rf'^trefoil_under_replicated_ranges{{.*"{load.model}".*}} (\d+)', metrics, re.MULTILINE)
    return int(found[1]) if found else sys.exit("the metrics lack trefoil_under_replicated_ranges")


class LightWrites(threading.Thread):
    """One client that writes single items through one node, and notes when each began and how long it took."""

    def __init__(self, node: Node, load: Load, first: int = 0) -> None:
        super().__init__(daemon=True)
        self.node, self.load, self.first = node, load, load.count + first
        self.times: list[tuple[float, float]] = []
        self.failures = 0
        self.stopping = threading.Event()

    def __enter__(self) -> "LightWrites":
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stopping.set()
        self.join()

    def run(self) -> None:
        with closing(self.node.connect(self.load.port)) as link:
            for n in itertools.count(self.first):
                began = time.monotonic()
                link.request("POST", self.load.path, self.load.line(n))
                answer = link.getresponse()
                answer.read()
                self.failures += answer.status >= 300
                self.times.append((began, time.monotonic() - began))
                if self.stopping.wait(WRITE_PAUSE):
                    return

    def p99_ms(self, start: float, end: float) -> float:
        took = sorted(seconds for began, seconds in self.times if start <= began < end)
        return 1000 * took[len(took) * 99 // 100]


def write(nodes: list[Node], load: Load) -> float:
    """Returns the CPU seconds of all nodes."""
    post(nodes[0], LINE_PORT, "/query?q=CREATE+DATABASE+bench", b"")
    settle(nodes)
    before = cpu_seconds(nodes)
    for node, first in zip(itertools.cycle(nodes), range(0, load.count, BATCH)):
        post(node, load.port, load.path, b"\n".join(map(load.line, range(first, min(first + BATCH, load.count)))))
    settle(nodes)
    return cpu_seconds(nodes) - before


def cpu_rate(nodes: list[Node]) -> float:
    before = cpu_seconds(nodes)
    time.sleep(QUIET_SECONDS)
    return (cpu_seconds(nodes) - before) / QUIET_SECONDS


def refill(nodes: list[Node], load: Load) -> dict[str, Any]:
    """The refill's CPU is that of all nodes, from the receiver's start until they are idle again.

    The light writes' share is taken off, at the lower of their costs before and after the refill."""
    *others, wiped = nodes
    with LightWrites(nodes[0], load) as client:
        time.sleep(QUIET_SECONDS / 2)
        quiet, light_cpu = time.monotonic(), cpu_rate(nodes)
        wiped.wipe()
        wait("the loss is noticed", lambda: short_ranges(nodes[0], load) > 0)
        began, cpu, link = time.monotonic(), cpu_seconds(others), wiped.host.link_bytes()
        wiped.start()
        wait("the refill", lambda: short_ranges(nodes[0], load) == 0 and wiped.is_well(), LIMIT, 0.25)
        ended, link = time.monotonic(), wiped.host.link_bytes() - link
    settle(nodes)
    cpu, receiver_cpu = cpu_seconds(nodes) - cpu, wiped.cpu_seconds()
    with LightWrites(nodes[0], load, first=len(client.times)):
        light_cpu = min(light_cpu, cpu_rate(nodes))
    return {
        "refill s": ended - began,
        "refill cpu s": cpu - light_cpu * (ended - began),
        "all cpu s": cpu,
        "receiver cpu s": receiver_cpu,
        "link bytes": link,
        "p99 before ms": client.p99_ms(quiet, quiet + QUIET_SECONDS),
        "p99 during ms": client.p99_ms(began, ended),
        "failed writes": client.failures,
    }


def measure(program: str, load: Load) -> dict[str, Any]:
    with network() as hosts, cluster(program, hosts, *FLAGS) as nodes:
        found = {"case": load.name, "count": load.count, "write cpu s": write(nodes, load)}
        found["stored bytes"] = stored_bytes(nodes[-1], load)
        return found | refill(nodes, load)


def report(found: dict[str, Any]) -> Iterator[str]:
    yield f"a wiped node, {found['case']}: {found['count']} items in {found['refill s']:.1f} s"
    for what, part, whole, target in (
        ("CPU s, refill / writing", "refill cpu s", "write cpu s", CPU_TARGET),
        ("bytes, link / stored", "link bytes", "stored bytes", LINK_TARGET),
        ("p99 ms, during / before", "p99 during ms", "p99 before ms", P99_TARGET),
    ):
        ratio = found[part] / found[whole]
        verdict = "met" if ratio <= target else "MISSED"
        yield f"  {what:24} {found[part]:12.1f} / {found[whole]:12.1f} = {ratio:5.2f}  <= {target}: {verdict}"


def run(program: str, scale: float, out: TextIO, cases: tuple[str, ...] = ()) -> list[dict[str, Any]]:
    """Measures the named cases, or all, prints a report of each, and returns their figures."""
    figures = []
    for load in loads(scale):
        if load.name in cases or not cases:
            figures.append(measure(program, load))
            print(*report(figures[-1]), sep="\n", file=out, flush=True)
    return figures


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("scale", type=float, help="1 is 5 million claims and 100 million points")
    parser.add_argument("--case", action="append", choices=("claims", "year", "series"), default=[])
    parser.add_argument("--program", default=LAUNCHED, help="what is measured, if not the launcher's build")
    options = parser.parse_args()
    if options.scale < 0.001:
        parser.error("scale must be at least 0.001")
    if options.program == LAUNCHED:
        subprocess.run(["./trefoil", "--version"], capture_output=True)  # builds on first use
    print(json.dumps(run(options.program, options.scale, sys.stdout, tuple(options.case))))


if __name__ == "__main__":
    main()

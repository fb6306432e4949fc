"""The native executable beside the ReadyToRun build, each as a default cluster."""
import json
import signal
import sys
import time
import urllib.parse
from argparse import ArgumentParser
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import asdict
from functools import partial
from pathlib import Path

import kv_scripts
from kv import positive
from kv_load import benchmark
from kv_report import Row, Runs, interleaved, medians, show
from servers import Server, settle
from sizing import LAUNCHED, MIB, Loader, Node, claims, cluster, points
from ts_nodes import requests_per_second

NATIVE, READY_TO_RUN = "native", "R2R"
LEAST_RATIO, MOST_IDLE_CPU_SECONDS, MOST_IDLE_MIB = 0.95, 2, 90
MOST_IDLE_PRIVATE_MIB, MOST_IDLE_THREADS = 45, 40
WARM_ROUNDS, KEYS = 3, 100_000

Workload = Callable[[list[Node], int], float]  # The rate of a cluster in a numbered round.


def primary(nodes: list[Node]) -> Server:
    port = next(node for node in nodes if node.is_primary()).ports["resp"]
    return Server("trefoil", port, [node.process.pid for node in nodes])


def command(name: str, pipeline: int, requests: int, nodes: list[Node], _: int) -> float:
    return benchmark(primary(nodes), name, pipeline, 64, requests, KEYS)["rps"]


def script(name: str, requests: int, nodes: list[Node], _: int) -> float:
    return kv_scripts.run(primary(nodes), name, 16, requests, KEYS)["rps"]


def ingest(load: Loader, count: int, nodes: list[Node], turn: int) -> float:
    began = time.perf_counter()
    load(nodes, range(turn * count, (turn + 1) * count))
    return count / (time.perf_counter() - began)


def read(port: str, path: str, expected: bytes, nodes: list[Node], _: int) -> float:
    if expected not in (answer := nodes[0].call(port, path)[1]):
        sys.exit(f"{path}: {answer[:300]!r}")
    return requests_per_second(f"http://127.0.0.1:{nodes[0].ports[port]}{path}")


def query(text: str) -> Workload:
    return partial(read, "line-protocol", f"/query?db=sizing&q={urllib.parse.quote(text)}", b'"values"')


# Each section has new clusters, and its queries read what it has written.
SECTIONS: dict[str, dict[str, Workload]] = {
    "keys": {
        "SET -P 1": partial(command, "SET", 1, 30_000),
        "SET -P 16": partial(command, "SET", 16, 300_000),
        "GET -P 1": partial(command, "GET", 1, 100_000),
        "GET -P 16": partial(command, "GET", 16, 1_000_000),
    },
    "scripts": {name: partial(script, name, 150_000) for name in kv_scripts.SCRIPTS},
    "claims": {
        "claims written": partial(ingest, claims, 20_000),
        "queries of a subject": partial(read, "api", "/v1/query?subject=drug/d0000042/safety", b"effect number"),
    },
    "points": {
        "points written": partial(ingest, points, 300_000),
        "queries of the newest 10 points": query("SELECT * FROM cpu WHERE host = 'h42' ORDER BY time DESC LIMIT 10"),
        "queries of the mean by host": query("SELECT mean(a) FROM cpu GROUP BY host"),
    },
}


def compare(what: str, workload: Workload, clusters: dict[str, list[Node]], rounds: int) -> Row:
    runs: Runs = {name: [] for name in clusters}
    for turn in range(WARM_ROUNDS + rounds):
        for name in interleaved(list(clusters), turn):
            settle([node.process.pid for nodes in clusters.values() for node in nodes])
            runs[name].append({"rate": workload(clusters[name], turn)})
    rates = medians({name: each[WARM_ROUNDS:] for name, each in runs.items()}, "rate")
    ratio = rates[NATIVE] / rates[READY_TO_RUN]
    return Row(f"{what}, per second", rates, ratio, f">= {LEAST_RATIO}", ratio >= LEAST_RATIO)


def status(node: Node, name: str) -> int:
    """A figure of the process, in the kernel's unit: KiB for memory."""
    lines = Path(f"/proc/{node.process.pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(f"{name}:"))


def idle(programs: dict[str, str]) -> list[Row]:
    """The highest figures among three nodes, a minute after their start."""
    cpu, resident, private, threads = {}, {}, {}, {}
    for name, program in programs.items():
        until = time.monotonic() + 60
        with cluster(program) as nodes:
            time.sleep(max(0, until - time.monotonic()))
            cpu[name] = max(node.cpu_seconds() for node in nodes)
            resident[name] = max(node.rss() for node in nodes) / MIB
            private[name] = max(status(node, "RssAnon") for node in nodes) / 1024
            threads[name] = float(max(status(node, "Threads") for node in nodes))
    targets = [("CPU of the first minute, s", cpu, MOST_IDLE_CPU_SECONDS), ("resident, MiB", resident, MOST_IDLE_MIB),
               ("private, MiB", private, MOST_IDLE_PRIVATE_MIB), ("threads", threads, MOST_IDLE_THREADS)]
    return [Row(what, figures, figures[NATIVE] / figures[READY_TO_RUN], f"native <= {most}", figures[NATIVE] <= most)
            for what, figures, most in targets]


def measure(section: str, programs: dict[str, str], rounds: int) -> list[Row]:
    if section == "idle":
        return idle(programs)
    with ExitStack() as stack:
        clusters = {name: stack.enter_context(cluster(program)) for name, program in programs.items()}
        rows = [compare(what, workload, clusters, rounds) for what, workload in SECTIONS[section].items()]
    return rows


def main() -> None:
    sections = [*SECTIONS, "idle"]
    parser = ArgumentParser(prog="./build.sh bench native")
    parser.add_argument("--only", nargs="+", choices=sections, default=sections, help="the sections to run (all)")
    parser.add_argument("--rounds", type=positive, default=7, help="timed rounds of each workload (7)")
    options = parser.parse_args(sys.argv[2:])
    programs = {NATIVE: sys.argv[1], READY_TO_RUN: LAUNCHED}
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # Stops the servers, as Ctrl-C does.
    rows = []
    for section in options.only:
        found = measure(section, programs, options.rounds)
        show(section, found)
        rows += found
    path = Path(time.strftime("bench/results/native-%Y%m%d-%H%M%S.json"))
    path.write_text(json.dumps({"options": vars(options), "rows": list(map(asdict, rows))}, indent=1) + "\n")
    print(f"raw numbers in {path}")


if __name__ == "__main__":
    main()

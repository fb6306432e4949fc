"""Points on three default nodes, beside one influxd, one VictoriaMetrics, and three that each get every write.

The servers are loaded in turn, once each, and must then hold every value. Trefoil keeps three copies and syncs two
before it answers, influxd syncs its only copy, and VictoriaMetrics answers before it syncs. The queries follow the
load without a restart, and Trefoil must give influxd's answers.
"""
import json
import signal
import subprocess
import tempfile
import time
from argparse import ArgumentParser, Namespace
from collections.abc import Generator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from dataclasses import asdict
from pathlib import Path

from kv import positive, without_paths
from kv_report import Row, Runs, interleaved, medians, show
from sizing import BATCH, LAUNCHED
from ts import beside
from ts_load import FIELDS, HOSTS, QUESTIONS, START_NS, STEP_NS, batches, ingest, wide_batches
from ts_nodes import NEWEST, RATE_ROUNDS, rate, time_query
from ts_servers import Influx, Server, Trefoil, Victoria, await_catch_up, running, started_nodes

WIDE_SERIES, WIDE_POINTS = 1_000_000, 4
THREE = "3 victoria"
FORMING_SECONDS, CONNECTIONS, QUERY_ROUNDS = 10, 4, 5


def load(nodes: list[Server], bodies: list[bytes], points: int, fields: int) -> Runs:
    is_cluster = isinstance(nodes[0], Trefoil)
    written = nodes[:1] if is_cluster else nodes
    time.sleep(FORMING_SECONDS if is_cluster else 0)  # The cluster gets all its voters.
    began = time.perf_counter()
    with ThreadPoolExecutor(len(written)) as clients:
        list(clients.map(lambda node: ingest(node, bodies, CONNECTIONS), written))
    took = time.perf_counter() - began
    nodes[0].finish()
    peak = max(node.peak() for node in nodes)  # Before the count, which needs memory of its own.
    missing = sum(points * fields - node.values() for node in written)
    return {THREE if len(written) > 1 else nodes[0].name: [{"rate": points / took, "peak": peak, "missing": missing}]}


def load_victoria(folder: str, bodies: list[bytes], points: int, fields: int) -> Runs:
    runs: Runs = {}
    for count in (1, 3):
        nodes: list[Server] = [Victoria(f"{folder}-{count}-{number}") for number in range(count)]
        with running(*nodes):
            runs |= load(nodes, bodies, points, fields)
    return runs


def load_rows(runs: Runs) -> list[Row]:
    missing = medians(runs, "missing")
    return [beside(THREE, "thousand points per second", medians(runs, "rate", 1000)),
            beside(THREE, "peak RSS of a process, MiB", medians(runs, "peak")),
            Row("values that are missing", missing, None, "0", not any(missing.values()))]


def query_rows(servers: dict[str, Server], points: int) -> list[Row]:
    span = {"from": START_NS, "to": START_NS + points // HOSTS * STEP_NS}
    rows = [beside("influxd", f"{name}, ms", medians(time_query(text.format_map(span), servers, QUERY_ROUNDS), "ms"))
            for name, (text, _) in QUESTIONS.items()]
    time_query(NEWEST, servers, 1)
    runs: Runs = {name: [] for name in servers}
    for turn in range(RATE_ROUNDS):
        for name in interleaved(list(servers), turn):
            runs[name].append({"rate": rate(servers[name])})
    return [*rows, beside("influxd", "newest 10 points, queries per second", medians(runs, "rate"), least=1)]


def measure(folder: str, options: Namespace) -> Generator[tuple[str, list[Row]], None, None]:
    nodes: list[Server] = [*started_nodes(f"{folder}/few", options.program)]
    influx = Influx(f"{folder}/influxd")
    bodies = batches(options.points, BATCH)
    runs = load_victoria(f"{folder}/victoria", bodies, options.points, len(FIELDS))
    with ExitStack() as stack:
        stack.enter_context(running(influx))
        runs = load([influx], bodies, options.points, len(FIELDS)) | runs
        stack.enter_context(running(*nodes))
        runs = load(nodes, bodies, options.points, len(FIELDS)) | runs
        yield f"{options.points} points in {HOSTS} series", load_rows(runs)
        await_catch_up(nodes[0])
        yield "queries of them", query_rows({"trefoil": nodes[0], "influxd": influx}, options.points)

    bodies, points = wide_batches(WIDE_SERIES, WIDE_POINTS, BATCH), WIDE_SERIES * WIDE_POINTS
    nodes = [*started_nodes(f"{folder}/wide", options.program)]
    with running(*nodes):
        runs = load(nodes, bodies, points, 1)
    runs |= load_victoria(f"{folder}/wide-victoria", bodies, points, 1)
    yield f"{WIDE_POINTS} points in each of {WIDE_SERIES} series", load_rows(runs)


def main() -> None:
    parser = ArgumentParser(prog="./build.sh bench ts-peers", description=__doc__)
    parser.add_argument("points", nargs="?", type=positive, default=5_000_000,
                        help=f"points in {HOSTS} series, a multiple of {BATCH} (5000000)")
    parser.add_argument("--program", default=LAUNCHED, help="what is measured, if not the launcher's build")
    options = parser.parse_args()
    if options.points % BATCH:
        parser.error(f"points must be a multiple of {BATCH}")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # Stops the servers, as Ctrl-C does.
    if options.program == LAUNCHED:
        subprocess.run(["./trefoil", "--version"], stdout=subprocess.DEVNULL, check=True)  # Builds on first use.
    path = Path(time.strftime("bench/results/ts-peers-%Y%m%d-%H%M%S.json"))
    saved: dict[str, object] = {"options": without_paths(options)}
    with tempfile.TemporaryDirectory(prefix="trefoil-bench-") as folder, closing(measure(folder, options)) as parts:
        for title, rows in parts:
            show(title, rows)
            saved[title] = list(map(asdict, rows))
            path.write_text(json.dumps(saved, indent=1) + "\n")
    print(f"raw numbers in {path}")


if __name__ == "__main__":
    main()

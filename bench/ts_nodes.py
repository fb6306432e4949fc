"""Time-series queries on three nodes beside one, and short queries beside influxd."""
import json
import re
import signal
import subprocess
import sys
import tempfile
import time
import urllib.parse
from argparse import ArgumentParser, Namespace
from contextlib import ExitStack
from dataclasses import asdict
from pathlib import Path

from kv import positive, without_paths
from kv_report import Row, Runs, interleaved, medians, show
from servers import settle
from sizing import BATCH, LAUNCHED
from ts import beside
from ts_load import HOSTS, QUESTIONS, START_NS, STEP_NS, batches, ingest, numbers
from ts_servers import Influx, Server, Trefoil, await_catch_up, running, started_nodes, three_nodes

BY_TIME = "{ ByTime = { duration_nanos = 3600000000000 } }"
QUERIES = {name: text for name, (text, _) in QUESTIONS.items()} | {
    "points of one host": "SELECT usage_user FROM cpu WHERE host = 'host_42'",
    "median by host": "SELECT median(usage_user) FROM cpu GROUP BY host",
    "all hosts' latest": "SELECT last(usage_user) FROM cpu GROUP BY host",
    "tag values": "SHOW TAG VALUES FROM cpu WITH KEY = host",
}
NEWEST = "SELECT * FROM cpu WHERE host = 'host_42' ORDER BY time DESC LIMIT 10"
THREE_BAR = 1.25
WARM_ROUNDS, RATE_ROUNDS, RATE_SECONDS, RATE_CLIENTS = 3, 5, 2, 8


def arguments() -> Namespace:
    parser = ArgumentParser(prog="./build.sh bench ts-nodes")
    parser.add_argument("points", nargs="?", type=positive, default=1_000_000,
                        help="points of four fields, a multiple of the batch (1000000)")
    parser.add_argument("--batch", type=positive, default=BATCH, help=f"lines of a write ({BATCH})")
    parser.add_argument("--connections", type=positive, default=4, help="writes under way at a time (4)")
    parser.add_argument("--rounds", type=positive, default=15, help="how often each query is timed (15)")
    parser.add_argument("--program", default=LAUNCHED, help="what is measured, if not the launcher's build")
    return parser.parse_args()


def load(nodes: list[Server], bodies: list[bytes], options: Namespace) -> None:
    """Writes to the first node. A restart then moves all points into blocks."""
    ingest(nodes[0], bodies, options.connections)
    nodes[0].finish()
    for node in nodes:
        node.stop()
    for node in nodes:
        node.launch()
    for node in nodes:
        node.await_start()


def time_query(text: str, servers: dict[str, Server], rounds: int) -> Runs:
    runs: Runs = {name: [] for name in servers}
    answers = [numbers(server.ask(text)) for server in servers.values()]
    if "series" not in answers[0]["results"][0] or any(answer != answers[0] for answer in answers):
        sys.exit(f"the answers to '{text}' are empty or differ")
    for turn in range(rounds):
        for name in interleaved(list(servers), turn):
            settle([server.pid for server in servers.values()])  # The JIT compiler of one must not slow another.
            began = time.perf_counter()
            servers[name].ask(text)
            runs[name].append({"ms": (time.perf_counter() - began) * 1000})
    return runs


def rate(server: Server) -> float:
    return requests_per_second(f"http://127.0.0.1:{server.port}/query?db=bench&epoch=ns&q={urllib.parse.quote(NEWEST)}")


def requests_per_second(address: str, *flags: str) -> float:
    report = subprocess.run(["wrk", "-t1", f"-c{RATE_CLIENTS}", f"-d{RATE_SECONDS}s", *flags, address],
                            capture_output=True, text=True, check=True).stdout
    if "Non-2xx" in report or "errors" in report:
        sys.exit(f"{address}: {report}")
    return float(re.findall(r"Requests/sec:\s*(\S+)", report)[0])


def newest_points(servers: dict[str, Server]) -> list[Row]:
    time_query(NEWEST, servers, 1)
    runs: Runs = {name: [] for name in servers}
    for turn in range(WARM_ROUNDS + RATE_ROUNDS):
        for name in interleaved(list(servers), turn):
            runs[name].append({"rate": rate(servers[name])})
    first = medians({name: rounds[:WARM_ROUNDS] for name, rounds in runs.items()}, "rate")
    warm = medians({name: rounds[WARM_ROUNDS:] for name, rounds in runs.items()}, "rate")
    return [*(beside("influxd", f"newest 10 points, per second; ratio of {ours}", warm, 1, ours=ours)
              for ours in ("one", "three")), Row("  while warming up", first)]


def main() -> None:
    options = arguments()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # Stops the servers, as Ctrl-C does.
    if options.program == LAUNCHED:
        subprocess.run(["./trefoil", "--version"], stdout=subprocess.DEVNULL, check=True)  # Builds on first use.
    bodies = batches(options.points, options.batch)
    span = {"from": START_NS, "to": START_NS + options.points // HOSTS * STEP_NS}
    with tempfile.TemporaryDirectory(prefix="trefoil-bench-") as folder, ExitStack() as stack:
        kinds: dict[str, list[Server]] = {
            "one": [Trefoil(f"{folder}/one", options.program)],
            "three": [*started_nodes(f"{folder}/three", options.program)],
            "BySeries": [*three_nodes(f"{folder}/series", options.program)],
            "ByTime": [*three_nodes(f"{folder}/time", options.program, BY_TIME)],
            "influxd": [Influx(f"{folder}/influxd")],
        }
        for nodes in kinds.values():
            stack.enter_context(running(*nodes))
            load(nodes, bodies, options)
        await_catch_up(kinds["three"][0])
        ours = {name: nodes[0] for name, nodes in kinds.items() if name != "influxd"}
        rows = [beside("one", f"{name}, ms", medians(time_query(text.format_map(span), ours, options.rounds), "ms"),
                       most=THREE_BAR, ours="three") for name, text in QUERIES.items()]
        rows += newest_points({name: kinds[name][0] for name in ("one", "three", "influxd")})
    show(f"{options.points} points", rows)
    path = Path(time.strftime("bench/results/ts-nodes-%Y%m%d-%H%M%S.json"))
    path.write_text(json.dumps({"options": without_paths(options), "rows": list(map(asdict, rows))}, indent=1) + "\n")
    print(f"raw numbers in {path}")


if __name__ == "__main__":
    main()

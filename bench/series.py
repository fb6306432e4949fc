"""The memory, the start time and the queries of a node with very many series, each with two points.

The node is alone, and so holds what each of three nodes would. Its limit on series is raised to fit them.
"""
import signal
import tempfile
import time
from argparse import ArgumentParser

from kv import positive
from kv_report import Row, show
from servers import memory
from sizing import BATCH, LAUNCHED, MIB
from ts_load import ingest, timed, wide_batches
from ts_servers import Trefoil, running, started_nodes

POINTS, CONNECTIONS, ROUNDS = 2, 4, 5
QUERIES = {
    "one series": "SELECT last(v) FROM m WHERE a = 'a7' AND b = 'b7'",
    "1000 series": "SELECT mean(v) FROM m WHERE b = 'b7'",
    "1000 tag values": "SHOW TAG VALUES WITH KEY = a",
}


def measure(node: Trefoil, series: int) -> dict[str, float]:
    bodies = wide_batches(series, POINTS, BATCH)
    began = time.perf_counter()
    ingest(node, bodies, CONNECTIONS)
    figures = {"thousand points per second": series * POINTS / (time.perf_counter() - began) / 1000}
    node.finish()
    figures["peak RSS of the load, MiB"] = node.peak()
    node.stop(signal.SIGKILL)
    figures["start after a crash, s"] = node.start()
    figures["RSS after that start, MiB"] = memory(node.pid, "VmRSS") / MIB
    for name, query in QUERIES.items():
        first, median, answer = timed(node, query, ROUNDS)
        if "series" not in answer["results"][0]:
            raise SystemExit(f"{query}: {answer}")
        figures |= {f"{name}, first query, ms": first, f"{name}, later ones, ms": median}
    return figures


def main() -> None:
    parser = ArgumentParser(prog="./build.sh bench series", description=__doc__)
    parser.add_argument("series", nargs="?", type=positive, default=10_000_000, help="at least 8000 (10000000)")
    parser.add_argument("--program", default=LAUNCHED, help="what is measured, if not the launcher's build")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # Stops the server, as Ctrl-C does.
    with tempfile.TemporaryDirectory(prefix="trefoil-bench-") as folder:
        [node] = started_nodes(folder, options.program, count=1)
        node.command += ["--max-series-per-database", str(2 * options.series)]
        with running(node):
            figures = measure(node, options.series)
    show(f"{options.series} series", [Row(what, {"trefoil": value}) for what, value in figures.items()])


if __name__ == "__main__":
    main()

"""Requests per second and CPU per request of single nodes under redis-benchmark."""
import http.client
import statistics
import subprocess
import tempfile
import threading
import time
from argparse import Namespace
from contextlib import ExitStack, closing, suppress
from typing import NamedTuple

from kv_load import CLIENTS, benchmark, drive, in_order, many, scaled, sets
from kv_programs import PEERS, Programs
from kv_report import Result, Row, Runs, interleaved, medians
from servers import Server, Setup, expect
from sizing import Figures

KEYS = 1_000_000
ROUNDS = 5
RUN_SECONDS = 0.75
TLS_RUN_SECONDS = 4  # A run includes the handshakes of its clients.
PIPELINED_BAR, TLS_BAR, OVERHEAD_BAR = 1.4, 1.0, 0.97
USER, PASSWORD = "bench", "bench-password"


class Case(NamedTuple):
    test: str  # Of redis-benchmark.
    pipeline: int
    clients: int = CLIENTS


def rivals(options: Namespace) -> list[str]:
    if options.against or options.auth or options.tls:
        return ["other" if options.against else "open" if options.auth else "valkey"]
    # Garnet, waiting for each sync, would need minutes for one warm-up.
    return [name for name in PEERS if (name, options.log) != ("garnet", "always")]


def compare(servers: list[Server], cases: list[Case], size: int, rounds: int, scale: float,
            seconds: float = RUN_SECONDS) -> dict[Case, Runs]:
    """All servers get the same keys, the same warm-up, and the same number of requests in each run."""
    keys = scaled(KEYS, scale)
    for server in servers:
        drive(server, many(sets(size, in_order(keys, 100))))
        expect("x" * size, server.port, "get", f"key:{keys - 1:012d}", certs=server.certs)
    requests: dict[Case, int] = {}

    def run(server: Server, case: Case, count: int) -> Figures:
        return benchmark(server, case.test, case.pipeline, size, count, keys, clients=case.clients)

    for case in cases:
        count = scaled(min(case.pipeline, 16) * (5000 if case.test == "MSET" or case.clients == 1 else 25_000), scale)
        rates = [run(server, case, count)["rps"] for server in servers]
        # By the rates of the warm-up, so that a slow machine takes no longer.
        requests[case] = scaled(round(statistics.harmonic_mean(rates) * seconds), scale)
    runs: dict[Case, Runs] = {case: {server.name: [] for server in servers} for case in cases}
    for turn in range(rounds):
        for case in cases:
            for server in interleaved(servers, turn):
                runs[case][server.name].append(run(server, case, requests[case]))
    return runs


def against_best(figures: Figures, rates: Figures) -> tuple[str, float]:
    """The fastest rival, and Trefoil's figure divided by its."""
    best = max((name for name in rates if name != "trefoil"), key=lambda name: rates[name])
    return best, figures["trefoil"] / figures[best]


def judge(what: str, runs: Runs, bar: float | None) -> list[Row]:
    rates, cpu = medians(runs, "rps", 1000), medians(runs, "cpu_us_per_request")
    generator = medians(runs, "generator_share")
    (best, ratio), (_, cpu_ratio) = against_best(rates, rates), against_best(cpu, rates)
    row = Row(f"{what}, 1000/s", rates, ratio)
    if bar is not None:
        row.target, row.met = f">= {bar} x {best}", ratio >= bar
    return [row, Row("  server CPU per request, µs", cpu, cpu_ratio),
            Row("  context switches per request", medians(runs, "switches_per_request")),
            Row("  generator, share of a core", generator)]


def bar_of(options: Namespace, test: str, pipeline: int) -> float | None:
    if options.auth or options.against:
        return OVERHEAD_BAR
    if options.tls:
        return TLS_BAR
    if options.log != "off":
        return 1.0 if (options.log, test) == ("everysec", "SET") else None
    if test in ("SET", "GET"):
        return PIPELINED_BAR if pipeline >= 16 else 1.0
    return 1.0 if test in ("HSET", "LPUSH", "ZADD") else None


def scrape(port: int) -> None:
    """Until the server stops."""
    with suppress(OSError, http.client.HTTPException), closing(http.client.HTTPConnection("127.0.0.1", port)) as link:
        while True:
            link.request("GET", "/metrics")
            link.getresponse().read()
            time.sleep(1)


def start(options: Namespace, programs: Programs, stack: ExitStack) -> list[Server]:
    certs = ""
    if options.tls:
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="trefoil-bench-"))
        subprocess.run([options.program, "cert", "init", "127.0.0.1", "--dir", f"{folder}/certs"],
                       check=True, stdout=subprocess.DEVNULL)
        certs = f"{folder}/certs/127.0.0.1"
    servers = [stack.enter_context(programs.start(name, Setup(options.log, certs)))
               for name in ["trefoil", *rivals(options)]]
    if options.against:
        threading.Thread(target=scrape, args=[servers[0].port + 1], daemon=True).start()
    if options.auth:  # Key patterns and a category, so that every command is checked.
        expect("OK", servers[0].port, "acl", "setuser", USER, "on", ">" + PASSWORD, "~key:*", "~counter:*", "~my*",
               "+@all", "-@admin", "+config|get", certs=certs)
        servers[0].login = ("--user", USER, "-a", PASSWORD)
    return servers


def throughput(options: Namespace, programs: Programs) -> Result:
    cases = [Case(test, pipeline) for test in (options.tests or "SET,GET,HSET,LPUSH,ZADD").upper().split(",")
             for pipeline in options.pipelines or ([1, 16, 64] if test in ("SET", "GET") else [16])]
    result, seconds = Result(), TLS_RUN_SECONDS if options.tls else RUN_SECONDS
    with ExitStack() as stack:
        servers = start(options, programs, stack)
        for size in options.sizes or [64]:
            measured = compare(servers, cases, size, options.rounds or ROUNDS, options.scale, seconds)
            for (test, pipeline, _), runs in measured.items():
                what = f"{test} -P {pipeline} -d {size}"
                result.rows += judge(what, runs, bar_of(options, test, pipeline))
                result.runs[what] = runs
    return result

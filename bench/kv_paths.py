"""The paths that applications take into three nodes: one command at a time, at the primary or through another node."""
import subprocess
import sys
import tempfile
import time
from argparse import Namespace
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from pathlib import Path

from gateway import start_gateway
from kv_cluster import as_server, online_replicas, valkey_with_replicas
from kv_load import CLIENTS, OK
from kv_programs import Programs
from kv_report import Result, Row, Runs, interleaved, medians
from kv_throughput import ROUNDS, Case, compare, judge
from servers import Server, call, connect, encode, free_port
from sizing import Figures, cluster, wait

LOADS = ((1, 1), (1, CLIENTS), (16, CLIENTS))  # The depth of the pipeline, and the number of clients.
LONE_SET_BAR = 0.6  # Trefoil waits for a replica, and Valkey does not.
WAIT_BAR = 1.1
RELAY_BAR = 1.3
CONFIRMED_BARS = {(1, CLIENTS): 0.8, (16, CLIENTS): 1.0}  # Of Valkey's rate, by the load.
CONFIRMED_RELAY_BAR = 0.9  # Of the rate without confirmation.
RUN_SECONDS = 1.0


@contextmanager
def behind_gateway(program: str, server: Server) -> Iterator[Server]:
    process, port = start_gateway(program, server.port)
    try:
        yield replace(server, port=port, pids=[*server.pids, process.pid])
    finally:
        process.terminate()
        process.wait()


@contextmanager
def behind_haproxy(server: Server) -> Iterator[Server]:
    port = free_port()
    with tempfile.TemporaryDirectory(prefix="trefoil-bench-") as folder:
        file = Path(folder, "haproxy.cfg")
        file.write_text("defaults\n mode tcp\n timeout connect 5s\n timeout client 5m\n timeout server 5m\n"
                        f"listen keys\n bind 127.0.0.1:{port}\n server primary 127.0.0.1:{server.port}\n")
        process = subprocess.Popen(["haproxy", "-q", "-db", "-f", str(file)])
        try:
            wait("HAProxy", lambda: call(port, "ping") == "PONG")
            yield replace(server, port=port, pids=[*server.pids, process.pid])
        finally:
            process.kill()
            process.wait()


def replicated_sets(server: Server, seconds: float) -> Figures:
    """One client whose writes are on a replica when it goes on. Valkey gets SET and WAIT in one packet."""
    waits = server.name == "valkey"
    request = encode("SET", "key:000000000000", "x" * 64) + (encode("WAIT", "1", "0") if waits else b"")
    with connect(server.port) as link, link.makefile("rb") as replies:
        count, began = 0, time.perf_counter()
        while (took := time.perf_counter() - began) < seconds:
            link.sendall(request)
            if replies.readline() != OK or (waits and replies.readline() not in (b":1\r\n", b":2\r\n")):
                sys.exit(f"{server.name} did not replicate a SET")
            count += 1
    return {"rps": count / took}


def beside_wait(servers: list[Server], options: Namespace) -> tuple[Row, Runs]:
    runs: Runs = {server.name: [] for server in servers}
    for turn in range(options.rounds or ROUNDS):
        for server in interleaved(servers, turn):
            runs[server.name].append(replicated_sets(server, RUN_SECONDS * options.scale))
    rates = medians(runs, "rps", 1000)
    ratio = rates["trefoil"] / rates["valkey"]
    return Row("SET -c 1, Valkey with WAIT 1, 1000/s", rates, ratio, f">= {WAIT_BAR} x valkey", ratio >= WAIT_BAR), runs


def bar_of(route: str, case: Case) -> float:
    if case == Case("SET", 1, 1):
        return LONE_SET_BAR
    return RELAY_BAR if (route, case.pipeline, case.clients) == ("relay", 1, CLIENTS) else 1.0


def paths(options: Namespace, programs: Programs) -> Result:
    result = Result()
    cases = [Case(test, *load) for test in ("SET", "GET") for load in LOADS]
    with ExitStack() as stack:
        nodes = stack.enter_context(cluster(options.program, "--save", "", "--replication-ack", "received"))
        trefoil, valkey = as_server(nodes), valkey_with_replicas(programs, stack, "everysec")
        relay = next(node.ports["resp"] for node in nodes if node.ports["resp"] != trefoil.port)
        routes = {"primary": [trefoil, valkey],
                  "relay": [replace(trefoil, port=relay), stack.enter_context(behind_haproxy(valkey))]}
        for route, servers in routes.items():
            measured = compare(servers, cases, 64, options.rounds or ROUNDS, options.scale, RUN_SECONDS)
            for case, runs in measured.items():
                what = f"{route}: {case.test} -c {case.clients} -P {case.pipeline}"
                result.rows += judge(what, runs, bar_of(route, case))
                result.runs[what] = runs
        row, result.runs["WAIT 1"] = beside_wait(routes["primary"], options)
        result.rows.append(row)
        if lonely := [server.name for server in routes["primary"] if online_replicas(server) != 2]:
            sys.exit(f"{lonely[0]} has lost a replica")
    return result


def add_cluster(routes: dict[str, list[Server]], stack: ExitStack, options: Namespace, name: str, *flags: str) -> None:
    """Starts three nodes, and adds the route to their primary and that through a relay."""
    nodes = stack.enter_context(cluster(options.program, "--save", "", *flags))
    primary = as_server(nodes, name)
    relay = next(node.ports["resp"] for node in nodes if node.ports["resp"] != primary.port)
    routes["primary"].append(primary)
    routes["relay"].append(replace(primary, port=relay))


def confirm(options: Namespace, programs: Programs) -> Result:
    """GETs of three default nodes, of three with confirm_reads = false, and of Valkey."""
    result = Result()
    cases = [Case("GET", *load) for load in LOADS]
    with ExitStack() as stack:
        routes: dict[str, list[Server]] = {"primary": [valkey_with_replicas(programs, stack, "everysec")], "relay": []}
        for name, value in (("trefoil", "true"), ("unconfirmed", "false")):
            add_cluster(routes, stack, options, name, "--confirm-reads", value)
        for route, servers in routes.items():
            measured = compare(servers, cases, 64, options.rounds or ROUNDS, options.scale, RUN_SECONDS)
            for case, runs in measured.items():
                what = f"{route}: GET -c {case.clients} -P {case.pipeline}, 1000/s"
                rates = medians(runs, "rps", 1000)
                is_direct = route == "primary"
                peer = "valkey" if is_direct else "unconfirmed"
                bar = CONFIRMED_BARS.get((case.pipeline, case.clients), 0) if is_direct else CONFIRMED_RELAY_BAR
                ratio = rates["trefoil"] / rates[peer]
                result.rows.append(Row(what, rates, ratio, f">= {bar} x {peer}", ratio >= bar))
                result.runs[what] = runs
    return result

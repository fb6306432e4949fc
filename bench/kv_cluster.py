"""Three managed nodes at quorum: replicated writes beside Valkey, a long fill, and the CPU of an idle node."""
import itertools
import sys
import time
from argparse import Namespace
from collections import Counter
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, nullcontext
from dataclasses import replace
from threading import Event

from kv_load import benchmark, drive, in_order, many, scaled, sets
from kv_programs import Programs
from kv_report import Result, Row, Runs, interleaved, medians
from kv_throughput import OVERHEAD_BAR, ROUNDS, Case, against_best, compare, judge
from recovery_net import Host, inside
from servers import Server, Setup, call, cpu_seconds, expect, info, memory
from sizing import MIB, Node, cluster, wait

FILL_KEYS, FILL_SECONDS, CATCH_UP_SECONDS = 20_000_000, 180, 15
DURABLE_BARS = {Case("SET", 1, 1): 1.0, Case("SET", 1): 1.2, Case("SET", 16): 2.5}
P99_BAR = 1.25
VALUE_BARS = {100_000: None, 1_000_000: 1.2}
VALUE_KEYS, VALUE_CLIENTS, VALUE_RUN_BYTES = 50, 8, 600_000_000
RELAYED = "relayed"
IDLE_BAR, IDLE_MIB = 0.5, 70  # Percent of a core, and resident size.
IDLE_WAIT, IDLE_SECONDS = 150, 30


def primary_port(nodes: list[Node]) -> int:
    """Waits for one."""
    found: list[int] = []

    def is_found() -> bool:
        found.extend(node.ports["resp"] for node in nodes
                     if info(node.ports["resp"], "replication", local=True).get("role") == "master")
        return bool(found)

    wait("a primary", is_found)
    return found[0]


def as_server(nodes: list[Node], name: str = "trefoil") -> Server:
    return Server(name, primary_port(nodes), [node.process.pid for node in nodes])


def online_replicas(server: Server) -> int:
    return call(server.port, "info", "replication").count("state=online")


def valkey_with_replicas(programs: Programs, stack: ExitStack, log: str, hosts: Sequence[Host] = ()) -> Server:
    """With three hosts, the replicas run on the last two, and the caller must be inside the first."""
    setup, address = Setup(log, is_open=bool(hosts)), hosts[0].address if hosts else "127.0.0.1"
    primary = stack.enter_context(programs.start("valkey", setup))
    name = call(primary.port, "cluster", "myid")
    for number in (1, 2):
        with inside(hosts[number]) if hosts else nullcontext():
            replica = stack.enter_context(programs.start("valkey", setup, slots=False))
            expect("OK", replica.port, "cluster", "meet", address, str(primary.port), str(primary.port + 1))
            wait("a replica of Valkey", lambda: call(replica.port, "cluster", "replicate", name) == "OK")
        primary.pids += replica.pids
    wait("the replicas of Valkey", lambda: online_replicas(primary) == 2)
    return primary


def beside_valkey(options: Namespace, programs: Programs, log: str, *flags: str,
                  has_relay: bool = False) -> dict[Case, Runs]:
    """With --against, the other build takes Valkey's place. The relay is a node of Trefoil that is not the primary."""
    with ExitStack() as stack:
        clusters = {name: stack.enter_context(cluster(program, "--save", "", *flags))
                    for name, program in (("trefoil", options.program), ("other", options.against)) if program}
        servers = [as_server(nodes, name) for name, nodes in clusters.items()]
        servers += [] if options.against else [valkey_with_replicas(programs, stack, log)]
        port = next(node.ports["resp"] for node in clusters["trefoil"] if node.ports["resp"] != servers[0].port)
        relays = [replace(servers[0], name=RELAYED, port=port)] if has_relay else []
        measured = compare(servers + relays, list(DURABLE_BARS), 64, options.rounds or ROUNDS, options.scale, 1.5)
        if lonely := [server.name for server in servers if online_replicas(server) != 2]:
            sys.exit(f"{lonely[0]} has lost a replica")
    return measured


def replicated(options: Namespace, programs: Programs) -> Result:
    result = Result()
    for case, runs in beside_valkey(options, programs, "everysec", "--replication-ack", "received").items():
        what = f"SET -c {case.clients} -P {case.pipeline}"
        result.rows += judge(what, runs, OVERHEAD_BAR if options.against else 1.0 if case.pipeline > 1 else None)
        result.runs[what] = runs
    return result


def durable(options: Namespace, programs: Programs) -> Result:
    result = Result()
    for case, runs in beside_valkey(options, programs, "always", has_relay=True).items():
        relayed = {"trefoil": runs.pop(RELAYED)}
        what, p99 = f"SET -c {case.clients} -P {case.pipeline}", medians(runs, "p99_ms")
        rival, ratio = against_best(p99, medians(runs, "rps"))
        result.rows += judge(what, runs, 1.0 if options.against else DURABLE_BARS[case])
        result.rows.append(Row("  p99, ms", p99, ratio, f"<= {P99_BAR} x {rival}", ratio <= P99_BAR))
        result.rows.append(Row("  through another node, 1000/s", medians(relayed, "rps", 1000)))
        result.runs[what] = runs | {RELAYED: relayed["trefoil"]}
    return result


def values(options: Namespace, programs: Programs) -> Result:
    """Each run writes enough for snapshots to be part of it."""
    result = Result()
    with ExitStack() as stack:
        nodes = stack.enter_context(cluster(options.program))
        servers = [as_server(nodes), valkey_with_replicas(programs, stack, "always")]
        for size, bar in VALUE_BARS.items():
            count = max(VALUE_CLIENTS, round(VALUE_RUN_BYTES / size * options.scale))
            runs: Runs = {server.name: [] for server in servers}
            for turn in range(options.rounds or ROUNDS):
                for server in interleaved(servers, turn):
                    runs[server.name].append(
                        benchmark(server, "SET", 1, size, count, VALUE_KEYS, clients=VALUE_CLIENTS))
                    call(server.port, "wait", "2", "20000")
            result.runs[what := f"SET of {size} bytes -c {VALUE_CLIENTS}"] = runs
            result.rows += judge(what, runs, bar)
    return result


def watch_elections(ports: list[int], done: Event) -> tuple[dict[int, int], dict[int, int]]:
    """Raft terms and epochs of the shard, each with the second in which it was first seen. An election begins one."""
    terms: dict[int, int] = {}
    epochs: dict[int, int] = {}
    began = time.monotonic()
    while True:
        is_last = done.is_set()
        for port in ports:
            for seen, section, name in ((terms, "raft", "raft_term"), (epochs, "replication", "replication_epoch")):
                if value := info(port, section, local=True).get(name):
                    seen.setdefault(int(value), round(time.monotonic() - began))
        if is_last:
            return terms, epochs
        done.wait(1)


def keys_on_all(ports: list[int], expected: int) -> int:
    until = time.monotonic() + CATCH_UP_SECONDS
    while True:
        sizes = (call(port, "dbsize", local=True) for port in ports)
        least = min(int(size) if size.isdigit() else 0 for size in sizes)
        if least >= expected or time.monotonic() > until:
            return least
        time.sleep(0.2)


def quorum(options: Namespace, _: Programs) -> Result:
    count, done = scaled(FILL_KEYS, options.scale), Event()
    with cluster(options.program) as nodes, ThreadPoolExecutor(1) as pool:
        server, ports = as_server(nodes), [node.ports["resp"] for node in nodes]
        watching = pool.submit(watch_elections, ports, done)
        clients, began = many(sets(64, in_order(count, 100))), time.monotonic()
        until: float = began + FILL_SECONDS * max(1, options.scale)
        try:
            longest = drive(server, clients, lambda: time.monotonic() > until, lambda: primary_port(nodes))
            seconds, stored = time.monotonic() - began, keys_on_all(ports, count)
        finally:
            done.set()
        (terms, epochs), peak = watching.result(), max(memory(pid, "VmHWM") for pid in server.pids)
    elections = {"Raft": max(terms) - min(terms), "primary": len(epochs) - 1}
    faults = Counter(itertools.chain.from_iterable(client.faults for client in clients))
    return Result([
        Row("keys on every node", {"trefoil": stored}, None, str(count), stored == count),
        *(Row(f"{kind} elections", {"trefoil": held}, None, "0", held == 0) for kind, held in elections.items()),
        Row("clients dropped or refused", {"trefoil": faults.total()}, None, "0", not faults),
        Row("duration, s", {"trefoil": seconds}),
        Row("longest request, ms", {"trefoil": longest}),
        Row("peak resident size of a node, MiB", {"trefoil": peak / MIB}),
    ], {"terms": terms, "epochs": epochs, "faults": dict(faults.most_common(10))})


def idle(options: Namespace, _: Programs) -> Result:
    seconds = max(1, IDLE_SECONDS * options.scale)
    with cluster(options.program) as nodes:
        time.sleep(max(1, IDLE_WAIT * options.scale))  # The JIT compiler is busy at first.
        before = {node.process.pid: cpu_seconds([node.process.pid]) for node in nodes}
        time.sleep(seconds)
        percents = [(cpu_seconds([pid]) - used) / seconds * 100 for pid, used in before.items()]
        resident = max(map(memory, before)) / MIB
    return Result([
        Row("the busiest, % of a core", {"trefoil": max(percents)}, None, f"<= {IDLE_BAR}", max(percents) <= IDLE_BAR),
        Row("mean of the three", {"trefoil": sum(percents) / 3}),
        Row("the largest, MiB resident", {"trefoil": resident}, None, f"<= {IDLE_MIB}", resident <= IDLE_MIB),
    ], {"percents": percents})

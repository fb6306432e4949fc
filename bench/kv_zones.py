"""Durable writes on three nodes that are milliseconds apart, beside Valkey. The clients are next to the primary."""
import shutil
import sys
from argparse import Namespace
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from delay_line import DelayLine, delay_line
from kv_cluster import online_replicas, valkey_with_replicas
from kv_load import drive, generate, in_order, many, scaled, sets
from kv_programs import Programs
from kv_report import Result, Row, Runs, interleaved, medians
from kv_throughput import OVERHEAD_BAR, Case, judge
from recovery_net import RESP_PORT, Host, cluster, inside, network
from servers import Server, info
from sizing import Figures, wait

KEYS, SIZE, ROUNDS = 100_000, 64, 3
CASES = [Case("SET", 1, 1), Case("SET", 1), Case("SET", 16)]
BARS = {(1, Case("SET", 1)): 1.3, (1, Case("SET", 16)): 2.0}  # By the round trip in ms.

# A replica of Valkey reports a sync only when it is asked again, or after up to a second, so WAITAOF can stall.
# WAIT does not, and is shown too.
VALKEY_WAITS = {"valkey": "WAITAOF 1 1 0", "WAIT 1": "WAIT 1 0"}


@dataclass
class Contender:
    name: str
    server: Server
    host: Host  # Of the primary.
    line: DelayLine
    waits: str = ""  # The command that follows each pipeline.

    def run(self, generator: str, case: Case, keys: int, seconds: int) -> Figures:
        words = [str(case.pipeline), case.test, "key:__rand_int__", "__data__"]
        words += [";", *self.waits.split()] if self.waits else []
        command = [generator, "-p", str(self.server.port), "--csv", "-c", str(case.clients), "-r", str(keys),
                   "-d", str(SIZE), "--duration", str(seconds), "--", *words]
        share = case.pipeline / (case.pipeline + bool(self.waits))  # The generator counts the waits as requests.
        with inside(self.host):
            return generate(self.server, command, seconds, lambda rate: rate * seconds, share)


def apart(stack: ExitStack, round_trip: float) -> tuple[list[Host], DelayLine]:
    hosts = stack.enter_context(network())
    line = stack.enter_context(delay_line(hosts))
    line.set_round_trip(round_trip)
    return hosts, line


def is_primary(host: Host, port: int = RESP_PORT) -> bool:
    with inside(host):
        return info(port, "replication", local=True).get("role") == "master"


def trefoil(name: str, program: str, stack: ExitStack, round_trip: float) -> Contender:
    hosts, line = apart(stack, round_trip)
    nodes = stack.enter_context(cluster(program, hosts, "--save", ""))
    wait("a primary", lambda: any(map(is_primary, hosts)))
    server = Server(name, RESP_PORT, [node.process.pid for node in nodes])
    return Contender(name, server, next(filter(is_primary, hosts)), line)


def valkey(programs: Programs, stack: ExitStack, round_trip: float) -> list[Contender]:
    hosts, line = apart(stack, round_trip)
    with inside(hosts[0]):
        server = valkey_with_replicas(programs, stack, "always", hosts)
    return [Contender(name, server, hosts[0], line, waits) for name, waits in VALKEY_WAITS.items()]


def compare(options: Namespace, contenders: list[Contender], generator: str) -> dict[Case, Runs]:
    keys, seconds = scaled(KEYS, options.scale), max(1, round(options.scale))
    for contender in contenders:
        with inside(contender.host):
            drive(contender.server, many(sets(SIZE, in_order(keys, 100))))
        contender.run(generator, Case("SET", 1), keys, seconds)
    runs: dict[Case, Runs] = {case: {contender.name: [] for contender in contenders} for case in CASES}
    for turn in range(options.rounds or ROUNDS):
        for case in CASES:
            for contender in interleaved(contenders, turn):
                runs[case][contender.name].append(contender.run(generator, case, keys, seconds))
    for contender in contenders:
        with inside(contender.host):
            if online_replicas(contender.server) != 2 or not is_primary(contender.host, contender.server.port):
                sys.exit(f"{contender.name} has lost a replica or changed its primary")
    return runs


def rows_of(what: str, runs: Runs, bar: float | None) -> list[Row]:
    """The generator times the first reply of a pipeline. For Valkey that comes before the wait, so it has no p99."""
    rows = judge(what, {name: rounds for name, rounds in runs.items() if name != "WAIT 1"}, bar)
    if "WAIT 1" in runs:
        rates = medians(runs, "rps", 1000)
        figures = {"trefoil": rates["trefoil"], "valkey": rates["WAIT 1"]}
        rows.insert(1, Row("  with WAIT 1 in place of WAITAOF", figures, figures["trefoil"] / figures["valkey"]))
    p99 = {name: figure for name, figure in medians(runs, "p99_ms").items() if name not in VALKEY_WAITS}
    return [*rows, Row("  p99, ms", p99)]


def zones(options: Namespace, programs: Programs) -> Result:
    """With --against, the other build takes Valkey's place."""
    generator = shutil.which("valkey-benchmark", path=Path(shutil.which(programs.paths["valkey"]) or "").parent)
    if not generator:
        sys.exit("needs valkey-benchmark 9.1 beside valkey-server")
    result = Result()
    for round_trip in options.round_trips:
        with ExitStack() as stack:
            contenders = [trefoil(name, program, stack, round_trip)
                          for name, program in (("trefoil", options.program), ("other", options.against)) if program]
            contenders += [] if options.against else valkey(programs, stack, round_trip)
            measured = compare(options, contenders, generator)
            trips = {contender.server.name: contender.line.round_trip() for contender in contenders}
        result.rows.append(Row(f"{round_trip:g} ms: measured round trip, ms", trips))
        for case, runs in measured.items():
            what = f"{round_trip:g} ms: SET -c {case.clients} -P {case.pipeline}"
            result.rows += rows_of(what, runs, OVERHEAD_BAR if options.against else BARS.get((round_trip, case)))
            result.runs[what] = runs
    return result

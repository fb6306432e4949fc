"""Times one client of a loaded cluster through each interface, beside one client of PostgreSQL.

A batch has 1000 claims about 100 subjects, and a prefix query reads those subjects. A history has the ten claims of a
subject, and an erasure removes them. The feed is read from its start. PostgreSQL gets the like statements from pgbench.
"""
import random
import time
from collections.abc import Iterator
from contextlib import ExitStack

from claims_clients import (BATCH_CLAIMS, BATCH_SUBJECTS, DOTNET, NODE, Interface, claims_of, encoder, library,
                            plain_http, python)
from gateway import start_gateway
from kv_report import Row, Runs, interleaved, medians
from postgres import Postgres
from sizing import Node

ROUNDS, EVENTS, CLAIMS_EACH = 3, 5000, 10
SUBJECTS = 15_000  # More than all rounds read and erase.

RANDOM_SUBJECT = "'drug/d' || :n || '/safety'"
NEW_ROW = "SELECT sha256(random()::text::bytea), {}, 'causes', 'effect number ' || {}, 0.5, 3, ''"

# For each operation: its title, how often a round runs it, the items of one run, and PostgreSQL's statement.
OPERATIONS = {
    "put": ("write one claim", 100, 1, "INSERT INTO claims " + NEW_ROW.format("'single/' || :n", 0)),
    "batch": ("write a batch", 4, BATCH_CLAIMS,
              "INSERT INTO claims " + NEW_ROW.format(f"'team/' || :n || '/s' || i % {BATCH_SUBJECTS}", "i")
              + f" FROM generate_series(1, {BATCH_CLAIMS}) i"),
    "subject": ("read a subject", 300, 1, "SELECT DISTINCT ON (predicate) * FROM claims "
                f"WHERE subject = {RANDOM_SUBJECT} ORDER BY predicate DESC, time DESC"),
    "prefix": ("read a prefix", 20, BATCH_SUBJECTS,
               "SELECT DISTINCT ON (subject, predicate) * FROM claims WHERE subject >= 'team/0/' "
               "AND subject < 'team/00' ORDER BY subject DESC, predicate DESC, time DESC"),
    "history": ("read a history", 300, 1,
                f"SELECT * FROM claims WHERE subject = {RANDOM_SUBJECT} ORDER BY predicate, time"),
    "feed": (f"read {EVENTS} events", 1, EVENTS, f"SELECT * FROM claims ORDER BY time LIMIT {EVENTS}"),
    "erase": ("erase a subject", 20, CLAIMS_EACH, f"DELETE FROM claims WHERE subject = {RANDOM_SUBJECT}"),
}
WITHOUT_ERASURE = ("dotnet", "node", "python")


def names_of(operation: str, interface: str, turn: int, unused: Iterator[str]) -> list[str]:
    """No subject of the load is read twice, since its rows would then be cached."""
    runs = range(OPERATIONS[operation][1])
    if operation == "feed":
        return [str(EVENTS)]
    if operation == "put":
        return [f"single/{interface}/{turn}/{run}" for run in runs]
    if operation in ("batch", "prefix"):
        return [f"team/{interface}/{turn}/{run % OPERATIONS['batch'][1]}" for run in runs]
    return [next(unused) for _ in runs]


def measure(program: str, nodes: list[Node], server: Postgres, numbers: range, kind: str) -> list[Row]:
    is_signed = kind == "signed"
    unused = (f"drug/d{number}/safety" for number in random.Random(1).sample(numbers, SUBJECTS))
    port, rows = nodes[0].ports["api"], []
    bodies: dict[str, bytes] = {}
    server.ask(OPERATIONS["batch"][3].replace(":n", "0").encode())  # What its prefix query reads.
    with ExitStack() as stack:
        gateway, gateway_port = start_gateway(program, nodes[0].ports["resp"])
        stack.enter_context(gateway)
        stack.callback(gateway.kill)
        encode = stack.enter_context(encoder(is_signed))
        interfaces: dict[str, Interface] = {
            "http": stack.enter_context(plain_http(port, bodies)),
            "gateway": stack.enter_context(plain_http(gateway_port + 1, bodies)),
            "dotnet": stack.enter_context(library(DOTNET, port, is_signed)),
            "node": stack.enter_context(library(NODE, port, is_signed)),
            "python": stack.enter_context(python(port, is_signed)),
        }

        def milliseconds(operation: str, interface: str, turn: int) -> float:
            names = names_of(operation, interface, turn, unused)
            if operation in ("put", "batch") and interface in ("http", "gateway"):
                bodies.update((name, encode(claims_of(operation, name))) for name in names)
            began = time.perf_counter()
            if (items := interfaces[interface](operation, names)) != len(names) * OPERATIONS[operation][2]:
                raise SystemExit(f"{operation} through {interface}: {items} items in {len(names)} runs")
            return 1000 * (time.perf_counter() - began) / len(names)

        for operation, (title, _, _, statement) in OPERATIONS.items():
            able = [name for name in interfaces if operation != "erase" or name not in WITHOUT_ERASURE]
            runs: Runs = {name: [] for name in able}
            for turn in range(1 + ROUNDS):
                for name in interleaved(able, turn):
                    runs[name].append({"ms": milliseconds(operation, name, turn)})
            figures = medians({name: each[1:] for name, each in runs.items()}, "ms")  # The first round warms up.
            script = f"\\set n {numbers.start} + {numbers.step} * random(0, {len(numbers) - 1})\n{statement};\n"
            figures["postgres"] = 1000 / server.rate(script, clients=1, seconds=2)
            rows.append(Row(f"{title}, ms", figures, figures["http"] / figures["postgres"]))
    return rows

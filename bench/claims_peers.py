"""Claims on three default nodes, beside a table in three copies of PostgreSQL.

Both sync two copies before they answer, and get the same claims in batches over four connections. Each subject has ten
claims, which arrive far apart. The table has a hash as its primary key, and indexes on (subject, predicate, time) and
on time. CPU time includes the work that follows the last write: Trefoil's index of conflicts and its compactions, and
PostgreSQL's VACUUM and checkpoint. A read gets the newest claim of each predicate of a random subject.
The loads follow each other on the same servers, and their subjects lie between each other's. The claims of --stored
come first, and are not timed. PostgreSQL builds its indexes after those. Disk is the average of all claims so far.
Signatures are made beforehand. Each node verifies them, while PostgreSQL gets the same rows as without them.
Signed claims come in smaller batches, as the client libraries send them.
"""
import hashlib
import itertools
import json
import signal
import subprocess
import sys
import tempfile
import time
from argparse import ArgumentParser, ArgumentTypeError, Namespace
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, dataclass
from functools import partial
from pathlib import Path

import claims_paths
from claims_clients import Fields, encoder
from kv import without_paths
from kv_report import Row, Runs, interleaved, medians, show
from postgres import Postgres, three_copies
from sizing import BATCH, LAUNCHED, Figures, Node, cluster, wait
from ts import beside
from ts_nodes import RATE_CLIENTS, RATE_SECONDS, requests_per_second

CLAIMS_EACH, CONNECTIONS, READ_ROUNDS = claims_paths.CLAIMS_EACH, 4, 5
FIRST_SUBJECT = 10_000_000  # All subjects then have the same length.
QUIET_SECONDS, QUIET_CPU_SECONDS, LONGEST_SETTLING = 8, 1, 3600
MOST_BYTES, SIGNED_BATCH, STORED_AT_ONCE = 150, 1000, 500_000
KINDS = {"conflict": "claims that conflict", "agree": "claims that agree", "signed": "signed claims that conflict"}

CLASSES = ("Regulatory", "PeerReviewed", "Observational", "Expert", "Community", "Anecdotal")
ROW = "('\\x%s','%s','causes','%s',%s,%d,'%s')"
INSERT = b"INSERT INTO claims VALUES %s ON CONFLICT DO NOTHING;\n"
TABLE = b"""
CREATE TABLE claims (
    id bytea, subject text, predicate text, object text, confidence real, source_class smallint,
    source_uri text, time timestamptz DEFAULT clock_timestamp());
"""

# Random inserts leave the pages of a B-tree 70 % full, so an index of existing rows is built that way too.
INDEXES = b"""
ALTER TABLE claims ADD PRIMARY KEY (id) WITH (fillfactor = 70);
CREATE INDEX subjects ON claims (subject, predicate, time) WITH (fillfactor = 70);
CREATE INDEX ON claims (time);
ALTER INDEX claims_pkey RESET (fillfactor);
ALTER INDEX subjects RESET (fillfactor);
"""
TIDY = b"VACUUM ANALYZE claims; CHECKPOINT;"
SELECT = """\\set n {first} + {step} * random(0, {last})
SELECT DISTINCT ON (predicate) * FROM claims WHERE subject = 'drug/d' || :n || '/safety'
ORDER BY predicate DESC, time DESC;
"""
RANDOM_READS = """
request = function()
    return wrk.format(nil, "/v1/query?subject=drug/d" .. {first} + {step} * math.random(0, {last}) .. "/safety")
end
"""


@dataclass(frozen=True)
class Load:
    kind: str
    numbers: range  # Of its claims, among those of all loads.
    subjects: range

    @property
    def batch(self) -> int:
        return SIGNED_BATCH if self.kind == "signed" else BATCH

    def claim(self, number: int) -> Fields:
        turn, subject = divmod(number - self.numbers.start, len(self.subjects))
        value = (subject + (0 if self.kind == "agree" else turn)) % 7
        return (f"drug/d{self.subjects[subject]}/safety", f"effect number {value}", f"0.{50 + number % 50}",
                CLASSES[number % 6], f"https://example.org/study/{number:09}")

    def batches(self, numbers: range) -> list[list[Fields]]:
        return [list(map(self.claim, range(first, first + self.batch))) for first in numbers[::self.batch]]

    def parts(self) -> list[range]:
        """A large load is made piece by piece, which leaves the memory to the servers."""
        return [self.numbers[at:at + STORED_AT_ONCE] for at in range(0, len(self.numbers), STORED_AT_ONCE)]

    def bodies(self, numbers: range) -> list[bytes]:
        with encoder(self.kind == "signed") as encode:
            return list(map(encode, self.batches(numbers)))

    def statements(self, numbers: range) -> list[bytes]:
        def row(subject: str, text: str, confidence: str, tier: str, source: str) -> str:
            digest = hashlib.sha256(source.encode()).hexdigest()
            return ROW % (digest, subject, text, confidence, CLASSES.index(tier), source)

        return [INSERT % ",".join(itertools.starmap(row, batch)).encode() for batch in self.batches(numbers)]


def loads_of(wanted: list[tuple[int, str]]) -> list[Load]:
    """Spreads the subjects of each load evenly over those of the largest."""
    loads, first, largest = [], 0, max(claims for claims, _ in wanted)
    for place, (claims, kind) in enumerate(wanted):
        subjects = range(FIRST_SUBJECT + place, sys.maxsize, len(wanted) * (largest // claims))
        loads.append(Load(kind, range(first, first + claims), subjects[:claims // CLAIMS_EACH]))
        first += claims
    return loads


def seconds_to_write(write: Callable[[list[bytes]], object], parts: list[bytes]) -> float:
    began = time.perf_counter()
    with ThreadPoolExecutor(CONNECTIONS) as clients:
        list(clients.map(write, [parts[client::CONNECTIONS] for client in range(CONNECTIONS)]))
    return time.perf_counter() - began


def settled(cpu_seconds: Callable[[], float]) -> float:
    """The CPU time of some servers at the end of their first quiet period."""
    readings: list[float] = []

    def is_quiet() -> bool:
        readings.append(cpu_seconds())
        return len(readings) > QUIET_SECONDS and readings[-1] - readings[-1 - QUIET_SECONDS] < QUIET_CPU_SECONDS

    wait("the end of the background work", is_quiet, LONGEST_SETTLING, pause=1)
    return readings[-1]


def write_trefoil(nodes: list[Node], load: Load, bodies: list[bytes]) -> Figures:
    """Sends a batch again if it was refused as busy or has timed out, and counts the timeouts."""
    timeouts: list[bytes] = []

    def is_stored(body: bytes) -> bool:
        answer = nodes[0].call("api", "/v1/assertions:batch", body)[1]
        if answer.count(b'"id"') == load.batch:
            return True
        if b'"status":504' in answer:
            timeouts.append(body)
        elif b'"status":503' not in answer:
            sys.exit(f"claims were refused: {answer[:300]!r}")
        return False

    def write(own: list[bytes]) -> None:
        for body in own:
            wait("a batch", partial(is_stored, body))

    return {"rate": len(bodies) * load.batch / seconds_to_write(write, bodies), "timeouts": len(timeouts)}


def write_postgres(server: Postgres, statements: list[bytes]) -> float:
    return seconds_to_write(lambda own: server.ask(b"".join(own)), statements)


def await_readiness(nodes: list[Node]) -> None:
    """A load that saturates the machine can leave a node behind."""
    wait("readiness", lambda: all(node.is_ready() for node in nodes), LONGEST_SETTLING, pause=1)


def settle_trefoil(nodes: list[Node]) -> float:
    await_readiness(nodes)
    return settled(lambda: sum(node.cpu_seconds() for node in nodes))


def settle_postgres(server: Postgres) -> float:
    server.ask(TIDY)
    return settled(server.cpu_seconds)


def store_postgres(server: Postgres, stored: list[Load]) -> None:
    server.ask(TABLE)
    for load in stored:
        for part in load.parts():
            write_postgres(server, load.statements(part))
    server.ask(INDEXES)
    settle_postgres(server)


def store_trefoil(nodes: list[Node], stored: list[Load]) -> None:
    for load in stored:
        for part in load.parts():
            await_readiness(nodes)
            figures = write_trefoil(nodes, load, load.bodies(part))
            print(f"Trefoil has {part.stop} claims: {figures}", file=sys.stderr)
    settle_trefoil(nodes)


def load_trefoil(nodes: list[Node], load: Load) -> Figures:
    bodies, total = load.bodies(load.numbers), load.numbers.stop
    before = sum(node.cpu_seconds() for node in nodes)
    figures = write_trefoil(nodes, load, bodies)
    figures["cpu"] = (settle_trefoil(nodes) - before) / len(load.numbers)
    if any(b"trefoil_assertions_claims %d\n" % total not in node.call("api", "/metrics")[1] for node in nodes):
        sys.exit("a node lacks claims")
    return figures | {"disk": max(node.disk("db/assertions") for node in nodes) / total}


def load_postgres(server: Postgres, load: Load) -> Figures:
    statements, claims, total = load.statements(load.numbers), len(load.numbers), load.numbers.stop
    before = server.cpu_seconds()
    figures = {"rate": claims / write_postgres(server, statements), "cpu": (settle_postgres(server) - before) / claims}
    if server.ask(b"SELECT count(*) FROM claims") != str(total):
        sys.exit("PostgreSQL lacks claims")
    return figures | {"disk": int(server.ask(b"SELECT pg_total_relation_size('claims')")) / total}


def read(nodes: list[Node], server: Postgres, subjects: range) -> Runs:
    span = {"first": subjects.start, "step": subjects.step, "last": len(subjects) - 1}
    if b"effect number" not in nodes[0].call("api", f"/v1/query?subject=drug/d{subjects[-1]}/safety")[1]:
        sys.exit("a read has found no claim")
    with tempfile.NamedTemporaryFile("w", suffix=".lua") as script:
        print(RANDOM_READS.format_map(span), file=script, flush=True)
        address = f"http://127.0.0.1:{nodes[0].ports['api']}"
        clients: dict[str, Callable[[], float]] = {
            "trefoil": lambda: requests_per_second(address, "--script", script.name),
            "postgres": lambda: server.rate(SELECT.format_map(span), RATE_CLIENTS, RATE_SECONDS),
        }
        runs: Runs = {name: [] for name in clients}
        for turn in range(READ_ROUNDS):
            for name in interleaved(list(clients), turn):
                runs[name].append({"rate": clients[name]()})
    return runs


def compare(nodes: list[Node], server: Postgres, load: Load) -> list[Row]:
    loads = {"trefoil": [load_trefoil(nodes, load)], "postgres": [load_postgres(server, load)]}
    reads, disk = read(nodes, server, load.subjects), medians(loads, "disk")
    return [
        beside("postgres", "claims written per second", medians(loads, "rate"), least=1.5),
        beside("postgres", "CPU for a claim on all copies, microseconds", medians(loads, "cpu", 1e-6), most=1),
        beside("postgres", f"reads by subject per second, {RATE_CLIENTS} clients", medians(reads, "rate"), least=0.7),
        Row("disk for one copy of a claim, bytes", disk, disk["trefoil"] / disk["postgres"], f"<= {MOST_BYTES}",
            disk["trefoil"] <= MOST_BYTES),
        Row("batches that timed out", {"trefoil": loads["trefoil"][0]["timeouts"]}),
    ]


def measure(options: Namespace) -> Iterator[tuple[str, list[Row]]]:
    """Each table with its title, as soon as it is known."""
    untimed = [(options.stored, "conflict")] if options.stored else []
    loads = loads_of(untimed + options.loads)
    stored, timed = loads[:len(untimed)], loads[len(untimed):]
    with three_copies() as server:
        store_postgres(server, stored)
        with cluster(options.program) as nodes:
            store_trefoil(nodes, stored)
            for load in timed:
                title = f"{len(load.numbers)} {KINDS[load.kind]}, after {load.numbers.start}"
                yield title, compare(nodes, server, load)
            if options.paths:
                last = timed[-1]
                yield "one client", claims_paths.measure(options.program, nodes, server, last.subjects, last.kind)


def whole_batches(text: str) -> int:
    if not text.isdecimal() or int(text) == 0 or int(text) % BATCH:
        raise ArgumentTypeError(f"{text!r} is not a positive multiple of {BATCH}")
    return int(text)


def wanted_load(text: str) -> tuple[int, str]:
    claims, _, kind = text.partition(":")
    if kind and kind not in KINDS:
        raise ArgumentTypeError(f"{kind!r} is not one of {', '.join(KINDS)}")
    return whole_batches(claims), kind or "conflict"


def main() -> None:
    parser = ArgumentParser(prog="./build.sh bench claims-peers", description=__doc__)
    parser.add_argument("loads", nargs="*", type=wanted_load, default=[(400_000, "conflict")], metavar="N[:KIND]",
                        help=f"so many claims of a kind: {', '.join(KINDS)} (400000:conflict)")
    parser.add_argument("--stored", type=whole_batches, metavar="N", help="first store N claims that conflict")
    parser.add_argument("--paths", action="store_true", help="then time one client through each interface")
    parser.add_argument("--program", default=LAUNCHED, help="what is measured, if not the launcher's build")
    options = parser.parse_args()
    if options.paths and options.loads[-1][0] < CLAIMS_EACH * claims_paths.SUBJECTS:
        parser.error(f"--paths needs at least {CLAIMS_EACH * claims_paths.SUBJECTS} claims in the last load")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # Stops the servers, as Ctrl-C does.
    if options.program == LAUNCHED:
        subprocess.run(["./trefoil", "--version"], stdout=subprocess.DEVNULL, check=True)  # Builds on first use.
    tables = {}
    for title, rows in measure(options):
        show(title, rows)
        tables[title] = list(map(asdict, rows))
    path = Path(time.strftime("bench/results/claims-peers-%Y%m%d-%H%M%S.json"))
    path.write_text(json.dumps({"options": without_paths(options), "tables": tables}, indent=1) + "\n")
    print(f"raw numbers in {path}")


if __name__ == "__main__":
    main()

"""Claims on three default nodes, beside a table in three copies of PostgreSQL.

Both sync two copies before they answer, and get the same claims in batches over four connections. Each subject has ten
claims, which arrive far apart. The table has a hash as its primary key, and indexes on (subject, predicate, time) and
on time. CPU time includes the work that follows the last write: Trefoil's index of conflicts and its compactions, and
PostgreSQL's VACUUM and checkpoint. A read gets the newest claim of each predicate of a random subject.
With --last, the earlier claims are stored first and not timed. PostgreSQL builds its indexes after those.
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
from argparse import ArgumentParser, Namespace
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict
from pathlib import Path

import claims_paths
from claims_clients import Fields, encoder
from kv import positive, without_paths
from kv_report import Row, Runs, interleaved, medians, show
from postgres import Postgres, three_copies
from sizing import BATCH, LAUNCHED, Figures, Node, cluster, wait
from ts import beside
from ts_nodes import RATE_CLIENTS, RATE_SECONDS, requests_per_second

CLAIMS_EACH, CONNECTIONS, READ_ROUNDS = claims_paths.CLAIMS_EACH, 4, 5
FIRST_SUBJECT = 10_000_000  # All subjects then have the same length.
QUIET_SECONDS, QUIET_CPU_SECONDS, LONGEST_SETTLING = 8, 1, 3600
MOST_BYTES, SIGNED_BATCH = 150, 1000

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
SELECT = """\\set n random({first}, {last})
SELECT DISTINCT ON (predicate) * FROM claims WHERE subject = 'drug/d' || :n || '/safety'
ORDER BY predicate DESC, time DESC;
"""
RANDOM_READS = """
request = function() return wrk.format(nil, "/v1/query?subject=drug/d" .. math.random({first}, {last}) .. "/safety") end
"""


def batches(options: Namespace) -> tuple[list[bytes], list[bytes]]:
    """The same claims as JSON lines and as statements."""
    subjects, bodies, statements = options.claims // CLAIMS_EACH, [], []

    def claim(n: int) -> Fields:
        value = (n % subjects + (0 if options.agree else n // subjects)) % 7
        return (f"drug/d{FIRST_SUBJECT + n % subjects}/safety", f"effect number {value}", f"0.{50 + n % 50}",
                CLASSES[n % 6], f"https://example.org/study/{n:09}")

    def row(subject: str, text: str, confidence: str, tier: str, source: str) -> str:
        digest = hashlib.sha256(source.encode()).hexdigest()
        return ROW % (digest, subject, text, confidence, CLASSES.index(tier), source)

    with encoder(options.signed) as encode:
        for first in range(0, options.claims, options.batch):
            claims = list(map(claim, range(first, first + options.batch)))
            bodies.append(encode(claims))
            statements.append(INSERT % ",".join(itertools.starmap(row, claims)).encode())
    return bodies, statements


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


def load_trefoil(options: Namespace, nodes: list[Node], bodies: list[bytes]) -> Figures:
    def cpu_seconds() -> float:
        return sum(node.cpu_seconds() for node in nodes)

    def write(own: list[bytes]) -> None:
        for body in own:
            if (answer := nodes[0].post("api", "/v1/assertions:batch", body)).count(b'"id"') != options.batch:
                sys.exit(f"claims were refused: {answer[:300]!r}")

    claims, timed = options.claims, options.last // options.batch
    seconds_to_write(write, bodies[:-timed])
    before = cpu_seconds()
    rate = options.last / seconds_to_write(write, bodies[-timed:])
    loaded = cpu_seconds()

    # The index of conflicts waits for the end of the writes, and then serves all claims.
    figures = {"rate": rate, "cpu": (loaded - before) / options.last + (settled(cpu_seconds) - loaded) / claims}
    if any(b"trefoil_assertions_claims %d\n" % claims not in node.call("api", "/metrics")[1] for node in nodes):
        sys.exit("a node lacks claims")
    return figures | {"disk": max(node.disk("db/assertions") for node in nodes) / claims}


def load_postgres(options: Namespace, server: Postgres, statements: list[bytes]) -> Figures:
    def write(own: list[bytes]) -> None:
        server.ask(b"".join(own))

    claims, timed = options.claims, options.last // options.batch
    server.ask(TABLE)
    seconds_to_write(write, statements[:-timed])
    server.ask(INDEXES)
    if options.last < claims:
        server.ask(TIDY)
        settled(server.cpu_seconds)
    before = server.cpu_seconds()
    rate = options.last / seconds_to_write(write, statements[-timed:])
    server.ask(TIDY)
    figures = {"rate": rate, "cpu": (settled(server.cpu_seconds) - before) / options.last}
    if server.ask(b"SELECT count(*) FROM claims") != str(claims):
        sys.exit("PostgreSQL lacks claims")
    return figures | {"disk": int(server.ask(b"SELECT pg_total_relation_size('claims')")) / claims}


def read(nodes: list[Node], server: Postgres, subjects: int) -> Runs:
    span = {"first": FIRST_SUBJECT, "last": FIRST_SUBJECT + subjects - 1}
    if b"effect number" not in nodes[0].call("api", f"/v1/query?subject=drug/d{span['last']}/safety")[1]:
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


def measure(options: Namespace) -> tuple[list[Row], list[Row]]:
    """The rows of the load, and those of single clients."""
    bodies, statements = batches(options)
    with three_copies() as server, cluster(options.program) as nodes:
        loads = {"trefoil": [load_trefoil(options, nodes, bodies)]}
        print(f"Trefoil is loaded: {loads['trefoil'][0]}", file=sys.stderr)  # Millions of claims take long.
        bodies.clear()  # The servers need the memory for their files.
        loads["postgres"] = [load_postgres(options, server, statements)]
        statements.clear()
        reads = read(nodes, server, options.claims // CLAIMS_EACH)
        numbers = range(FIRST_SUBJECT, FIRST_SUBJECT + options.claims // CLAIMS_EACH)
        paths = claims_paths.measure(options, nodes, server, numbers) if options.paths else []
    disk = medians(loads, "disk")
    return [
        beside("postgres", "claims written per second", medians(loads, "rate"), least=1.5),
        beside("postgres", "CPU for a claim on all copies, microseconds", medians(loads, "cpu", 1e-6), most=1),
        beside("postgres", f"reads by subject per second, {RATE_CLIENTS} clients", medians(reads, "rate"), least=0.7),
        Row("disk for one copy of a claim, bytes", disk, disk["trefoil"] / disk["postgres"], f"<= {MOST_BYTES}",
            disk["trefoil"] <= MOST_BYTES),
    ], paths


def main() -> None:
    parser = ArgumentParser(prog="./build.sh bench claims-peers", description=__doc__)
    parser.add_argument("claims", nargs="?", type=positive, default=400_000, help=f"a multiple of {BATCH} (400000)")
    parser.add_argument("--last", type=positive, metavar="N", help="time only the last N claims (all)")
    parser.add_argument("--agree", action="store_true", help="the claims of a subject agree, instead of conflicting")
    parser.add_argument("--signed", action="store_true", help="each claim has its author's signature")
    parser.add_argument("--paths", action="store_true", help="then time one client through each interface")
    parser.add_argument("--program", default=LAUNCHED, help="what is measured, if not the launcher's build")
    options = parser.parse_args()
    options.last = options.last or options.claims
    options.batch = SIGNED_BATCH if options.signed else BATCH
    if options.claims % BATCH or options.last % BATCH:
        parser.error(f"claims and --last must be multiples of {BATCH}")
    if options.last > options.claims:
        parser.error("--last must not be more than claims")
    if options.paths and options.claims < CLAIMS_EACH * claims_paths.SUBJECTS:
        parser.error(f"--paths needs at least {CLAIMS_EACH * claims_paths.SUBJECTS} claims")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # Stops the servers, as Ctrl-C does.
    if options.program == LAUNCHED:
        subprocess.run(["./trefoil", "--version"], stdout=subprocess.DEVNULL, check=True)  # Builds on first use.
    rows, paths = measure(options)
    show(f"{options.claims} {'signed ' * options.signed}claims that {'agree' if options.agree else 'conflict'}", rows)
    if paths:
        show("one client", paths)
    rows += paths
    path = Path(time.strftime("bench/results/claims-peers-%Y%m%d-%H%M%S.json"))
    path.write_text(json.dumps({"options": without_paths(options), "rows": list(map(asdict, rows))}, indent=1) + "\n")
    print(f"raw numbers in {path}")


if __name__ == "__main__":
    main()

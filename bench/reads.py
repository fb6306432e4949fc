"""Measures read barriers and new fields beside another release, and how long a silent node or a crash delays reads."""
import argparse
import contextlib
import http.client
import itertools
import json
import re
import signal
import statistics
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote

from servers import settle
from sizing import BATCH, LAUNCHED, Node, cluster, wait
from ts_nodes import RATE_ROUNDS, requests_per_second

LOADS = {
    "queries of points": "timeseries --reads 100",
    "queries of claims": "assertions --reads 100",
    "ingest of points": "timeseries --reads 0 --batch 5000",
    "ingest of claims": "assertions --reads 0",
}
CLAIM = '{"subject":"s/%d","predicate":"p","object":{"Text":"v"},"confidence":1}'
REQUESTS = {
    "query of points": ("line-protocol", "/query?db=d&q=" + quote("SELECT count(v) FROM m"), ""),
    "write of points": ("line-protocol", "/write?db=d", "m,s=%d v=1"),
    "write of a new field at consistency=all": ("line-protocol", "/write?db=d&consistency=all", "n f%d=1"),
    "query of claims": ("api", "/v1/query?prefix=s", ""),
    "write of a claim": ("api", "/v1/assertions", CLAIM),
}
FROZEN_SECONDS = 6
NEW_FIELDS = 5000
SERIES = 100
COUNT = "/query?db=crash&q=" + quote("SELECT count(v) FROM m")


def run_load(generator: str, nodes: list[Node], load: str, seconds: int) -> tuple[float, float]:
    """Items per second, and the nodes' CPU microseconds per item, with the background work that follows."""
    before = sum(node.cpu_seconds() for node in nodes)
    command = f"bench {load} --clients 8 --duration {seconds} --yes -o json --node 127.0.0.1:{nodes[0].ports['resp']}"
    report = subprocess.run([generator, *command.split()], capture_output=True, check=True).stdout
    row = json.loads(report)["results"][0]
    settle([node.process.pid for node in nodes])
    return row["items_per_second"], 1e6 * (sum(node.cpu_seconds() for node in nodes) - before) / row["items"]


def write_new_fields(nodes: list[Node]) -> list[float]:
    """The milliseconds of a collector's first batch, in a new database each time and through every node in turn."""
    batch = "".join(f"m{m} " + ",".join(f"f{f}=1" for f in range(10)) + "\n" for m in range(NEW_FIELDS // 10)).encode()
    before, took = elections(nodes), []
    for number, node in enumerate(nodes * 3):
        node.post("line-protocol", f"/query?q=CREATE+DATABASE+first{number}", b"")
        began = time.monotonic()
        node.post("line-protocol", f"/write?db=first{number}", batch)
        took.append(1000 * (time.monotonic() - began))
    if elections(nodes) != before:
        print("there was an election during the batches with new fields")
    return took


def elections(nodes: list[Node]) -> list[bytes]:
    """Every node's Raft term, and whether it is the primary of the keys."""
    metrics = b"".join(node.call("api", "/metrics")[1] for node in nodes)
    return re.findall(rb"^trefoil_(?:raft_term|keys_is_primary)\b.*", metrics, re.MULTILINE)


def compare(programs: list[str], rounds: int, seconds: int) -> None:
    runs: dict[tuple[str, str], list[tuple[float, float]]] = {}
    first_batches: dict[str, list[float]] = {program: [] for program in programs}
    for _, program in itertools.product(range(rounds), programs):
        with cluster(program) as nodes:
            time.sleep(10)  # A node that has just started prefers the other owners.
            for name, load in LOADS.items():
                runs.setdefault((name, program), []).append(run_load(programs[0], nodes, load, seconds))
            first_batches[program] += write_new_fields(nodes)
    took, other_took = (statistics.median(first_batches[program]) for program in programs)
    print(f"a batch with {NEW_FIELDS} new fields: {took:.0f} and {other_took:.0f} ms, "
          f"{took / other_took:.2f} times as long")
    for name in LOADS:
        (rate, cpu), (other_rate, other_cpu) = (
            [statistics.median(column) for column in zip(*runs[name, program], strict=True)] for program in programs)
        print(f"{name}: {rate:.0f} and {other_rate:.0f} a second, ratio {rate / other_rate:.2f}; "
              f"{cpu:.1f} and {other_cpu:.1f} CPU microseconds each")


def slowest(node: Node, name: str, seconds: float) -> float:
    port, path, body = REQUESTS[name]
    longest, until = 0.0, time.monotonic() + seconds
    while (began := time.monotonic()) < until:
        status, answer = node.call(port, path, (body % time.time_ns()).encode() if body else None)
        if status >= 300 or b'"error"' in answer or b"warning" in answer:
            print(f"{name}: {status} {answer[:200]!r}")
        longest = max(longest, time.monotonic() - began)
        time.sleep(0.1)
    return longest


def freeze_one(program: str) -> None:
    with cluster(program, count=5) as nodes, ThreadPoolExecutor(len(REQUESTS) * len(nodes)) as pool:
        nodes[0].post("line-protocol", "/query?q=CREATE+DATABASE+d", b"")
        time.sleep(15)  # The ranges spread to all five nodes.
        clients = {name: [pool.submit(slowest, node, name, 2 + FROZEN_SECONDS) for node in nodes[1:]]
                   for name in REQUESTS}
        time.sleep(2)
        nodes[0].process.send_signal(signal.SIGSTOP)
        for name, results in clients.items():
            print(f"{name} with one of five nodes frozen: at most {max(each.result() for each in results):.2f} s")


def write_points(nodes: list[Node], batches: range) -> None:
    """Each batch has the next times of all series."""
    steps = BATCH // SERIES
    lines = b"\n".join(b"m,s=%d v=%d.5 @%02d" % (series, (series + step) % 97, step)
                       for step in range(steps) for series in range(SERIES))

    def write(batch: int) -> None:
        body = lines.replace(b"@", b"%d" % (15_000_000 + batch))
        nodes[batch % len(nodes)].post("line-protocol", "/write?db=crash&precision=s", body)

    nodes[0].post("line-protocol", "/query?q=CREATE+DATABASE+crash", b"")
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(write, batches))


def beside_local(program: str) -> None:
    """Queries of a series' newest points, with the read barrier and without it."""
    with cluster(program) as nodes:
        write_points(nodes, range(100))
        time.sleep(10)  # A node that has just started prefers the other owners.
        newest = quote("SELECT * FROM m WHERE s = '42' ORDER BY time DESC LIMIT 10")
        address = f"http://127.0.0.1:{nodes[0].ports['line-protocol']}/query?db=crash&q={newest}"
        rounds = [[requests_per_second(address + rule) for rule in ("", "&local=true")] for _ in range(RATE_ROUNDS)]
    complete, local = (statistics.median(each[rule] for each in rounds) for rule in range(2))
    print(f"queries of points: {complete:.0f} a second, and {local:.0f} with local=true; "
          f"ratio {complete / local:.2f}, target 0.85")


def first_read(node: Node, started: float) -> str:
    wait("readiness", node.is_ready)
    ready, refusals = time.monotonic(), 0
    while (answer := node.call("line-protocol", COUNT))[0] != 200:
        refusals += 1
        time.sleep(0.05)
    count = json.loads(answer[1])["results"][0]["series"][0]["values"][0][1]
    return (f"ready after {ready - started:.1f} s, counted {count} points {time.monotonic() - ready:.1f} s later, "
            f"{refusals} refusals")


def crash(nodes: list[Node], first_batch: int) -> None:
    """Kills all nodes under writes, so that their copies differ."""
    def write_until_killed() -> None:
        with contextlib.suppress(OSError, http.client.HTTPException):
            write_points(nodes, range(first_batch, first_batch + 2000))

    with ThreadPoolExecutor(len(nodes)) as pool:
        writing = pool.submit(write_until_killed)
        time.sleep(3)
        for node in nodes:
            node.process.kill()
        writing.result()
        for node in nodes:
            node.kill()
            node.start()
        print(*pool.map(first_read, nodes, itertools.repeat(time.monotonic())), sep="\n")


def main() -> None:
    parser = argparse.ArgumentParser(prog="./build.sh bench reads", description=__doc__)
    parser.add_argument("--program", default=LAUNCHED, help="what is measured, if not the launcher's build")
    parser.add_argument("--beside", help="the executable of another release; without it, only delays are measured")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=4, help="of each load")
    parser.add_argument("--crash", type=int, metavar="POINTS", help="only time reads after a crash of all nodes")
    parser.add_argument("--local", action="store_true", help="only compare queries of points with local=true")
    options = parser.parse_args()
    if options.local:
        beside_local(options.program)
        return
    if options.crash:
        with cluster(options.program) as nodes:
            write_points(nodes, range(options.crash // BATCH))
            crash(nodes, options.crash // BATCH)
        return
    if options.beside:
        print("Targets beside release 0.4.0, which has no read barriers: a ratio of at least 0.95 for writes\n"
              "and 0.85 for queries. New fields take at most twice as long, and cause no election.")
        compare([options.program, options.beside], options.rounds, options.seconds)
    freeze_one(options.program)


if __name__ == "__main__":
    main()

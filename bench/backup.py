"""Loads three nodes with one data model at a time, backs them up twice, and restores into three new nodes."""
import argparse
import itertools
import json
import os
import random
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from sizing import DEADLINE, LAUNCHED, MIB, Figures, Node, cluster, show

BATCH = 5000
CONNECTIONS = 4
MEMORY_TARGET_MIB = 256


@dataclass
class Model:
    name: str
    share: float
    batches: Callable[[range], Iterator[bytes]]
    send: Callable[[list[Node], int, list[bytes]], None]


def key_batches(firsts: range) -> Iterator[bytes]:
    """16-byte keys with 64 incompressible bytes; every fourth expires in a day."""
    values = random.Random(1)
    plain = b"*3\r\n$3\r\nSET\r\n$16\r\nkey:%012d\r\n$64\r\n%s\r\n"
    expiring = b"*5" + plain[2:] + b"$2\r\nEX\r\n$5\r\n86400\r\n"
    for first in firsts:
        yield b"".join((plain if n % 4 else expiring) % (n, values.randbytes(64)) for n in range(first, first + BATCH))


def send_keys(nodes: list[Node], _: int, batches: list[bytes]) -> None:
    primary = next(node for node in nodes if node.is_primary())
    with socket.create_connection(("127.0.0.1", primary.ports["resp"]), DEADLINE) as link:
        replies = link.makefile("rb")
        for batch in batches:
            link.sendall(batch)
            if (read := replies.read(5 * BATCH)) != b"+OK\r\n" * BATCH:
                sys.exit(f"SET: {read.replace(b'+OK', b'').strip()[:200]!r}")


def claim_batches(firsts: range) -> Iterator[bytes]:
    """Unsigned claims with a short text and a source, about 10 000 subjects."""
    line = (b'{"subject":"drug/d%07d/safety","predicate":"causes","object":{"type":"Text","value":"effect number %d"},'
            b'"confidence":0.%02d,"sourceClass":%d,"sourceUri":"https://example.org/study/%09d"}')
    for first in firsts:
        yield b"\n".join(line % (n % 10000, n % 7, 50 + n % 50, n % 6, n) for n in range(first, first + BATCH))


def send_claims(nodes: list[Node], client: int, batches: list[bytes]) -> None:
    for batch in batches:
        if (answer := nodes[client % len(nodes)].post("api", "/v1/assertions:batch", batch)).count(b'"id"') != BATCH:
            sys.exit(f"claims were refused: {answer[:300]!r}")


def point_batches(firsts: range) -> Iterator[bytes]:
    """1000 series, each with four gauges that drift, every ten seconds."""
    steps = random.Random(1)
    gauges = list(itertools.accumulate(steps.gauss(0, 1) for _ in range(50000)))
    fields = [b"a=%.1f,b=%.1f,c=%.1f,d=%.1f" % tuple(gauges[at::10000][:4]) for at in range(10000)]
    for first in firsts:
        yield b"\n".join([
            b"cpu,host=h%d %s %d" % (n % 1000, fields[(n // 1000 + n % 1000 * 7) % 10000], 1700000000 + n // 1000 * 10)
            for n in range(first, first + BATCH)])


def send_points(nodes: list[Node], client: int, batches: list[bytes]) -> None:
    node = nodes[client % len(nodes)]
    node.post("line-protocol", "/query?q=CREATE+DATABASE+bench", b"")
    for batch in batches:
        node.post("line-protocol", "/write?db=bench&precision=s", batch)


MODELS = [Model("keys", 0.3, key_batches, send_keys), Model("assertions", 0.05, claim_batches, send_claims),
          Model("timeseries", 0.65, point_batches, send_points)]


def peak_mib(pid: int) -> float:
    """The highest RSS so far; 0 once the process has ended."""
    lines = Path(f"/proc/{pid}/status").read_text().splitlines()
    return next((int(line.split()[1]) / 1024 for line in lines if line.startswith("VmHWM:")), 0)


def load(nodes: list[Node], model: Model, count: int) -> float:
    """Seconds. The requests are built beforehand, so that the client costs next to nothing."""
    batches = list(model.batches(range(0, count, BATCH)))
    began = time.monotonic()
    with ThreadPoolExecutor(CONNECTIONS) as pool:
        list(pool.map(lambda client: model.send(nodes, client, batches[client::CONNECTIONS]), range(CONNECTIONS)))
    return time.monotonic() - began


@dataclass
class Run:
    seconds: float
    peak_mib: float
    output: bytes
    steps: dict[bytes, float]  # When each line of progress appeared.


def run(program: str, *arguments: str) -> Run:
    began, peak = time.monotonic(), 0.0
    steps: dict[bytes, float] = {}
    with tempfile.TemporaryFile() as output, tempfile.TemporaryFile() as errors:
        with subprocess.Popen([program, "backup", *arguments, "-o", "json"], stdout=output, stderr=errors) as process:
            while process.poll() is None:
                peak = max(peak, peak_mib(process.pid))
                for line in os.pread(errors.fileno(), 1 << 16, 0).splitlines():
                    steps.setdefault(line, time.monotonic() - began)
                time.sleep(0.02)
        output.seek(0)
        errors.seek(0)
        if process.returncode != 0:
            sys.exit(f"backup {arguments[0]}: {errors.read().decode()}")
        return Run(time.monotonic() - began, peak, output.read(), steps)


def size_mib(folder: str) -> float:
    return sum(file.stat().st_size for file in Path(folder).rglob("*") if file.is_file()) / MIB


def address(nodes: list[Node]) -> str:
    return f"127.0.0.1:{nodes[0].ports['resp']}"


def idle_command_mib(program: str) -> float:
    """What the command needs to back up an empty cluster: the runtime and the code."""
    with cluster(program) as nodes, tempfile.TemporaryDirectory(prefix="trefoil-bench-") as folder:
        return run(program, "create", "--node", address(nodes), "--to", folder).peak_mib


def measure(program: str, model: Model, count: int, idle_mib: float) -> tuple[Figures, Figures]:
    with tempfile.TemporaryDirectory(prefix="trefoil-bench-") as folder:
        with cluster(program) as nodes:
            load_seconds = load(nodes, model, count)
            time.sleep(1)  # The third copy may lag.
            loaded = [node.rss() / MIB for node in nodes]
            for node in nodes:
                Path(f"/proc/{node.process.pid}/clear_refs").write_text("5")  # Resets the peak.
            first = run(program, "create", "--node", address(nodes), "--to", folder)
            stored = size_mib(folder)
            second = run(program, "create", "--node", address(nodes), "--to", folder)
            exporting = max(peak_mib(node.process.pid) - before for node, before in zip(nodes, loaded))
        with cluster(program) as nodes:
            restore = run(program, "restore", "--node", address(nodes), "--from", folder)
            importing = max(peak_mib(node.process.pid) for node in nodes) - max(loaded)
        restored = next(each for each in json.loads(restore.output)["models"] if each["name"] == model.name)["items"]
        if restored < count:
            sys.exit(f"{model.name}: {restored} of {count} were restored")
        writes, compares = (restore.steps.get(f"{step} {model.name}".encode(), restore.seconds)
                            for step in ("restoring", "comparing"))
        return {
            "items": count, "load s": load_seconds, "backup s": first.seconds, "second backup s": second.seconds,
            "restore s": restore.seconds, "restore/load": restore.seconds / load_seconds,
            "of it writing s": compares - writes,
            "stored MiB": stored, "added by the second MiB": size_mib(folder) - stored,
        }, {
            "backup: command": max(first.peak_mib, second.peak_mib, idle_mib) - idle_mib,
            "backup: node": max(0, exporting),
            "restore: command": max(0, restore.peak_mib - idle_mib), "restore: node": max(0, importing),
        }


def main() -> None:
    parser = argparse.ArgumentParser(prog="./build.sh bench backup")
    parser.add_argument("sizes", nargs="*", type=int, default=[1_000_000, 10_000_000], metavar="ITEMS",
                        help="keys, claims and points together (1000000 10000000)")
    parser.add_argument("--model", choices=[model.name for model in MODELS], help="only this model's share")
    parser.add_argument("--program", default=LAUNCHED, help="what is measured, if not the launcher's build")
    options = parser.parse_args()
    if not all(0 < size <= 100_000_000 for size in options.sizes):
        parser.error("ITEMS must be from 1 to 100000000")
    if options.program == LAUNCHED:
        subprocess.run(["./trefoil", "--version"], stdout=subprocess.DEVNULL, check=True)  # Builds on first use.

    idle_mib = idle_command_mib(options.program)
    print(f"Three nodes, three copies. Items: {', '.join(f'{model.share:.0%} {model.name}' for model in MODELS)}.\n"
          f"Clients send batches of {BATCH} over {CONNECTIONS} connections. A restore includes comparing digests.\n"
          f"Extra memory is peak RSS above the command's for an empty cluster ({idle_mib:.0f} MiB), or above that of\n"
          f"a node loaded by clients. Targets: restore/load at most 1, extra memory under {MEMORY_TARGET_MIB} MiB.")
    results: dict[str, object] = {"options": vars(options), "idle command MiB": idle_mib}
    for model in (model for model in MODELS if options.model in (None, model.name)):
        counts = [max(1, round(size * model.share / BATCH)) * BATCH for size in sorted(options.sizes)]
        rows = []
        for count in counts:
            times, memory = measure(options.program, model, count, idle_mib)
            show(model.name, times)
            show("  extra MiB", memory)
            rows.append(times | memory)
        if len(rows) > 1:
            show("  growth", {key: rows[-1][key] / rows[0][key] for key in ("items", "backup s", "restore s")})
        results[model.name] = rows

    path = Path(time.strftime("bench/results/backup-%Y%m%d-%H%M%S.json"))
    path.write_text(json.dumps(results | {"load": os.getloadavg()[0]}, indent=1) + "\n")
    print(f"raw numbers in {path}")


if __name__ == "__main__":
    main()

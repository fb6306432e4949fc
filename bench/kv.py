"""The key-value engine beside Valkey, Redis and Garnet: figures, ratios, targets.

Unless a section says otherwise, 50 clients send 16-byte keys with 64-byte values, and figures are medians. All
sections together need 12 GB of free memory. Servers run in cluster mode with one primary. Single nodes have no WAL
and no scheduled snapshots, and Trefoil's other data models stay on.

Every server first runs every case to warm up. Timed runs have the same number of requests for all, and last about a
second. CPU per request counts all threads and replicas, and up to 3 s of work after the run. An error reply fails a
section. Repeat one that prints more than a few percent of host steal.
"""
import argparse
import json
import os
import shutil
import signal
import sys
import time
from dataclasses import asdict
from pathlib import Path

import kv_bulk
import kv_cluster
import kv_memory
import kv_paths
import kv_scripts
import kv_streams
import kv_throughput
import kv_zones
from kv_programs import Programs
from kv_report import Row, show
from sizing import LAUNCHED

SECTIONS = {
    "throughput": ("one node", kv_throughput.throughput),
    "scripts": ("EVALSHA on one node", kv_scripts.scripts),
    "streams": ("one stream on one node", kv_streams.streams),
    "large": ("10 million keys", kv_memory.large),
    "hashes": ("a million small hashes", kv_memory.hashes),
    "huge": ("one hash of a million fields", kv_memory.huge),
    "maxmemory": ("100 MiB, mixed sizes", kv_memory.maxmemory),
    "durable": ("two replicas, every write synced", kv_cluster.durable),
    "values": ("large values with two replicas, every write synced", kv_cluster.values),
    "zones": ("two distant replicas, every write synced", kv_zones.zones),
    "replicated": ("two replicas, synced every second", kv_cluster.replicated),
    "paths": ("three nodes, direct and relayed", kv_paths.paths),
    "confirm": ("three nodes, with and without confirmed reads", kv_paths.confirm),
    "bulk": ("large work with two replicas", kv_bulk.bulk),
    "quorum": ("20 million keys into three nodes", kv_cluster.quorum),
    "idle": ("three nodes", kv_cluster.idle),
}


def positive(text: str) -> int:
    if int(text) < 1:
        raise ValueError
    return int(text)


def numbers(text: str) -> list[int]:
    return [positive(word) for word in text.split(",")]


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./build.sh bench kv")
    parser.add_argument("--only", default="", help=f"sections, with commas between them: {', '.join(SECTIONS)} (all)")
    parser.add_argument("--scale", type=float, default=1.0, help="factor on the numbers of keys and requests (1)")
    parser.add_argument("--rounds", type=positive, help="rounds of a comparison (5 for rates, otherwise 3 or 1)")
    parser.add_argument("--program", default=LAUNCHED, help="what is measured, if not the launcher's build")
    parser.add_argument("--peers", default="artifacts/peers", metavar="DIR", help="where the peers are installed")
    parser.add_argument("--valkey", default="", metavar="PROGRAM", help="a valkey-server in place of the pinned one")
    parser.add_argument("--round-trips", type=numbers, default=[1, 2], metavar="MS",
                        help="between the nodes of the section zones, which needs root (1,2)")
    group = parser.add_argument_group("throughput", "Without --only, each of these selects that section alone.")
    group.add_argument("--sizes", type=numbers, help="value sizes in bytes (64)")
    group.add_argument("--pipelines", type=numbers, help="depths (1,16,64 for SET and GET, otherwise 16)")
    group.add_argument("--tests", help="tests of redis-benchmark (SET,GET,HSET,LPUSH,ZADD)")
    group.add_argument("--log", choices=["off", "everysec", "always"], help="append-only log of all servers (off)")
    group.add_argument("--trefoil", default="", help="command that serves on PORT (in the text) instead of the program")
    group.add_argument("--tls", action="store_true", help="compare with Valkey, both over TLS")
    group.add_argument("--auth", action="store_true", help="compare an ACL user with Trefoil without credentials")
    group.add_argument("--against", default="", metavar="PROGRAM",
                       help="compare with another build of trefoil, and scrape this one's metrics every second")
    options = parser.parse_args()
    is_narrowed = any(vars(options)[name] for name in "sizes pipelines tests log trefoil tls auth against".split())
    options.only = options.only.split(",") if options.only else ["throughput"] if is_narrowed else list(SECTIONS)
    options.log = options.log or "off"
    if unknown := [name for name in options.only if name not in SECTIONS]:
        parser.error(f"no section {unknown[0]!r}; there are: {', '.join(SECTIONS)}")
    if not 0 < options.scale <= 100:
        parser.error("--scale must be above 0 and at most 100")
    if options.trefoil and (options.tls or options.auth or options.against or options.only != ["throughput"]):
        parser.error("--trefoil cannot be combined with --tls, --auth, --against or a section other than throughput")
    if options.against and (options.tls or options.auth):
        parser.error("--against cannot be combined with --tls or --auth")
    for flag in ("program", "valkey", "against"):
        if (path := vars(options)[flag]) not in ("", LAUNCHED) and not shutil.which(path):
            parser.error(f"--{flag}: {path} is not a program")
    return options


def contenders(options: argparse.Namespace) -> set[str]:
    names = {"trefoil", *(kv_throughput.rivals(options) if "throughput" in options.only else [])}
    names |= {"other"} if options.against else set()
    return names | ({"valkey"} if set(options.only) - {"throughput", "quorum", "idle"} else set())


def host_ticks() -> tuple[int, int]:
    """Those that the host gave to other machines, and all."""
    ticks = [int(word) for word in Path("/proc/stat").read_text().split()[1:9]]
    return ticks[7], sum(ticks)


def steal_percent(since: tuple[int, int]) -> float:
    stolen, total = host_ticks()
    return 100 * (stolen - since[0]) / max(1, total - since[1])


def without_paths(options: argparse.Namespace) -> dict[str, object]:
    return {name: " ".join(map(os.path.basename, value.split())) if isinstance(value, str) else value
            for name, value in vars(options).items()}


def main() -> None:
    options = arguments()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # Stops the servers, as Ctrl-C does.
    programs = Programs(options, contenders(options))
    versions, load = programs.versions(), os.getloadavg()[0]
    print(f"{os.cpu_count()} cores, load {load:.1f}, scale {options.scale:g}; {'; '.join(versions.values())}")
    path = Path(time.strftime("bench/results/kv-%Y%m%d-%H%M%S.json"))
    saved = {"options": without_paths(options), "cores": os.cpu_count(), "load": load, "versions": versions}
    rows: list[Row] = []
    failed: list[str] = []
    first_ticks, first_time = host_ticks(), time.monotonic()
    for name in options.only:
        title, section = SECTIONS[name]
        ticks, began = host_ticks(), time.monotonic()
        try:
            result = section(options, programs)
        except (SystemExit, Exception) as problem:  # The other sections are still worth their minutes.
            print(f"\n{name} FAILED: {problem if isinstance(problem, SystemExit) else repr(problem)}", flush=True)
            failed.append(name)
        else:
            seconds, steal = time.monotonic() - began, steal_percent(ticks)
            show(f"{name}: {title}", result.rows)
            print(f"({seconds:.0f} s, host steal {steal:.1f} %)", flush=True)
            rows += result.rows
            saved[name] = asdict(result) | {"seconds": seconds, "steal_percent": steal}
        path.write_text(json.dumps(saved | {"failed": failed}, indent=1) + "\n")
    verdicts = [row.met for row in rows]
    print(f"\n{verdicts.count(True)} met, {verdicts.count(False)} missed in {time.monotonic() - first_time:.0f} s, "
          f"host steal {steal_percent(first_ticks):.1f} %; raw numbers in {path}")
    if failed:
        sys.exit(f"not measured: {', '.join(failed)}")


if __name__ == "__main__":
    try:
        main()
    except KeyboardInterrupt:
        sys.exit("interrupted; the finished sections are in bench/results")

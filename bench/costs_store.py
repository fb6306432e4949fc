"""Loads a store on three nodes once, and measures what small and large operations on it cost."""
import os
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from servers import cpu_seconds
from sizing import BATCH, MIB, Figures, wait
from ts_load import HOSTS, ingest, steps
from ts_servers import Trefoil, running, started_nodes

ACTS = ["drop", "backup", "restart", "idle", "expire", "restore", "replace", "grow"]
SERIES, MINUTE_NS, DISTINCT_STEPS, MINUTES_AT_ONCE = 1000, 60 * 10**9, 1009, 1000
QUIET_SECONDS, QUIET_CPU = 3, 0.3


class Store:
    """1000 series of four gauges with a point a minute, up to now. Their retention is a day longer."""

    def __init__(self, folder: str, program: str, points: int) -> None:
        self.program, self.minutes, self.repository = program, points // SERIES, f"{folder}/repository"
        self.all = started_nodes(folder, program, 6)
        self.nodes = self.all[:3]
        self.figures: Figures = {}

    def cpu(self) -> float:
        """Of the running nodes, and of all nodes and commands that have ended."""
        ended = os.times()
        pids = [node.pid for node in self.all if node.process]
        return cpu_seconds(pids) + ended.children_user + ended.children_system

    def note(self, what: str, value: float) -> None:
        self.figures[what] = value
        print(f"{what}: {value:.1f}", file=sys.stderr, flush=True)

    @contextmanager
    def measuring(self, what: str) -> Iterator[None]:
        """The CPU time includes what follows until the nodes are quiet."""
        began, before = time.monotonic(), self.cpu()
        yield
        self.note(f"{what}, s", time.monotonic() - began)
        self.await_quiet()
        self.note(f"{what}, CPU s", self.cpu() - before)

    def await_quiet(self) -> None:
        last = -QUIET_CPU
        while self.cpu() - last >= QUIET_CPU:
            last = self.cpu()
            time.sleep(QUIET_SECONDS)

    def tables(self) -> dict[Path, int]:
        sizes = {}
        for path in (path for node in self.nodes for path in node.folder.glob("data/db/ts/*.sst")):
            with suppress(FileNotFoundError):  # Compacted meanwhile.
                sizes[path] = path.stat().st_size
        return sizes

    def written(self) -> int:
        counters = [Path(f"/proc/{node.pid}/io").read_text() for node in self.nodes]
        return sum(int(text.split("write_bytes:")[1].split()[0]) for text in counters)

    def command(self, *words: str) -> None:
        done = subprocess.run([self.program, *words], capture_output=True, text=True, check=False)
        if done.returncode != 0:
            sys.exit(done.stderr)

    def on_cluster(self, *words: str) -> None:
        self.command(*words, "--node", f"127.0.0.1:{self.nodes[0].base}")

    def change(self, statement: str) -> None:
        wait(statement, lambda: "error" not in str(self.nodes[0].ask(statement)))

    def start(self, nodes: list[Trefoil]) -> None:
        for node in nodes:
            node.launch()
        for node in nodes:
            node.await_start()
        self.on_cluster("cluster", "check", "--wait")

    def keep(self, minutes: int) -> None:
        self.change(f"ALTER RETENTION POLICY autogen ON bench DURATION {minutes}m SHARD DURATION 1h")

    def load(self) -> None:
        made, racks, size = steps(DISTINCT_STEPS), range(SERIES // HOSTS), BATCH // SERIES
        lines = [b"\n".join(made[(step + 97 * rack) % len(made)].replace(b",region", b",rack=%d,region" % rack)
                            for rack in racks) for step in range(len(made))]
        end = time.time_ns() // MINUTE_NS
        self.on_cluster("cluster", "check", "--wait")
        self.keep(self.minutes + 24 * 60)
        with self.measuring("writing"):
            for first in range(end - self.minutes, end, MINUTES_AT_ONCE):
                minutes = [lines[minute % len(lines)].replace(b"@", b"%d" % (minute * MINUTE_NS))
                           for minute in range(first, min(end, first + MINUTES_AT_ONCE))]
                ingest(self.nodes[0], [b"\n".join(minutes[at:at + size]) for at in range(0, len(minutes), size)], 2)
        self.note("MiB on a node", sum(self.tables().values()) / len(self.nodes) / MIB)

    def drop(self) -> None:
        ingest(self.nodes[0], [b"small v=1"], 1)
        with self.measuring("dropping a point"):
            self.change("DROP MEASUREMENT small")
            time.sleep(35)  # Every node compares within this time.

    def backup(self) -> None:
        for what in ("the first backup", "a backup after one more point"):
            ingest(self.nodes[0], [b"small v=1"], 1)
            with self.measuring(what):
                self.on_cluster("backup", "create", "--to", self.repository)

    def restart(self) -> None:
        with self.measuring("restarting a node"):
            self.nodes[2].stop()
            self.start(self.nodes[2:])

    def idle(self) -> None:
        with self.measuring("an idle minute"):
            time.sleep(60 - QUIET_SECONDS)

    def expire(self) -> None:
        size, written = sum(self.tables().values()), self.written()
        with self.measuring("expiring 3 %"):
            self.keep(self.minutes * 97 // 100)
            time.sleep(5)
        self.note("  written, % of the store", 100 * (self.written() - written) / size)
        self.note("  freed, %", 100 - 100 * sum(self.tables().values()) / size)

    def restore(self) -> None:
        with self.measuring("a restore drill"):
            self.command("backup", "drill", "--from", self.repository, "--nodes", "3")

    def replace(self) -> None:
        self.nodes[2].wipe()
        with self.measuring("replacing a machine"):
            self.start(self.nodes[2:])

    def grow(self) -> None:
        size = sum(self.tables().values())
        with self.measuring("growing to six nodes"):
            self.start(self.all[3:])
            deadline = time.monotonic() + 150 + self.figures["writing, s"]
            while sum(self.tables().values()) > 0.55 * size and time.monotonic() < deadline:
                time.sleep(1)
        self.note("  freed on the old nodes, %", 100 - 100 * sum(self.tables().values()) / size)


def store_costs(folder: str, program: str, points: int, acts: list[str]) -> Figures:
    store = Store(folder, program, points)
    try:
        with running(*store.nodes):
            store.load()
            for act in acts:
                getattr(store, act)()
    finally:
        for node in store.all:
            node.stop()
    return store.figures

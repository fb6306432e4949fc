"""The keys' part of the recovery benchmark: a diverged tail, an absence, a second fault and a wiped node."""
import random
import socket
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any, TextIO

from recovery_net import RESP_PORT, Host, Node, cluster, inside, network
from servers import encode, memory
from sizing import MIB, wait

KEYS, VALUE_BYTES = 2_000_000, 1000
VALUES = random.Random(1).randbytes(MIB)  # Valkey would compress text.
BATCH = 500
BLIP_SECONDS, AWAY_SECONDS, QUIET_SECONDS = 2.5, 30, 10
TAIL_WRITES = 1000
AWAY_BYTES_PER_SECOND = 4_000_000  # In the absence that is twice the backlog.
WRITE_PAUSE = 0.002
LIMIT = 600

Row = dict[str, Any]


class Client:
    def __init__(self, host: Host, timeout: float = LIMIT) -> None:
        self.link = socket.create_connection((host.address, RESP_PORT), timeout)
        self.link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.replies = self.link.makefile("rb")

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *_: object) -> None:
        self.replies.close()
        self.link.close()

    def call(self, *words: str) -> str:
        self.link.sendall(encode(*words))
        line = self.replies.readline()
        return (self.replies.read(int(line[1:]) + 2) if line.startswith(b"$") else line[1:]).decode().strip()

    def send_sets(self, numbers: list[int]) -> None:
        self.link.sendall(b"".join(
            b"*3\r\n$3\r\nSET\r\n$11\r\nkey:%07d\r\n$%d\r\n%s\r\n" % (number, VALUE_BYTES, VALUES[at:at + VALUE_BYTES])
            for number in numbers for at in [random.randrange(MIB - VALUE_BYTES)]))

    def set(self, numbers: list[int]) -> None:
        self.send_sets(numbers)
        if any(self.replies.readline() != b"+OK\r\n" for _ in numbers):
            raise ConnectionError("a SET failed")


def info(host: Host, section: str = "replication") -> dict[str, str]:
    """The node's own, not that of the primary to which it would relay."""
    with suppress(OSError), Client(host, 2) as client:
        client.call("TREFOIL.LOCAL")
        lines = client.call("INFO", section).split()
        return {name: value for name, _, value in (line.partition(":") for line in lines)}
    return {}


class Writer(threading.Thread):
    """One client that overwrites random keys, reconnects after a failure, and notes each acknowledged batch."""

    def __init__(self, host: Host, keys: int, batch: int, pause: float) -> None:
        super().__init__(daemon=True)
        self.host, self.keys, self.batch, self.pause = host, keys, batch, pause
        self.times: list[tuple[float, float]] = []
        self.stopping = threading.Event()

    def run(self) -> None:
        while not self.stopping.wait(self.pause):
            with suppress(OSError), Client(self.host, 5) as client:
                while not self.stopping.wait(self.pause):
                    began = time.monotonic()
                    client.set([random.randrange(self.keys) for _ in range(self.batch)])
                    self.times.append((began, time.monotonic() - began))

    def written_bytes(self) -> int:
        return len(self.times) * self.batch * VALUE_BYTES

    def p99_ms(self, start: float, end: float) -> float:
        took = sorted(seconds for began, seconds in self.times if start <= began < end)
        return 1000 * took[len(took) * 99 // 100]


@contextmanager
def writing(host: Host, keys: int, batch: int = 1, pause: float = WRITE_PAUSE) -> Iterator[Writer]:
    writer = Writer(host, keys, batch, pause)
    writer.start()
    try:
        yield writer
    finally:
        writer.stopping.set()
        writer.join()


def fill(host: Host, keys: int) -> None:
    with Client(host) as client:
        for first in range(0, keys, BATCH):
            client.set(list(range(first, min(first + BATCH, keys))))


def row(what: str, figure: float, reference: float, unit: str, most: float, **more: float) -> Row:
    return {"case": what, "figure": figure, "reference": reference, "unit": unit, "most": most} | more


class Shard:
    """Three nodes with the keys, and the events that are measured on them."""

    def __init__(self, nodes: list[Node], keys: int) -> None:
        self.nodes, self.keys = nodes, keys
        self.peak_bytes = 0

    def roles(self) -> list[Node]:
        """Once all three are in sync and none is taking a snapshot; the primary first."""
        wait("three copies", lambda: all(self.is_in_sync(node) for node in self.nodes), LIMIT)
        wait("no snapshot", lambda: all(self.is_saved(node) for node in self.nodes), LIMIT, 0.5)
        self.peak_bytes = max(self.peak_bytes, *(memory(node.process.pid, "VmHWM") for node in self.nodes))
        return sorted(self.nodes, key=lambda node: info(node.host).get("role") != "master")

    @staticmethod
    def is_saved(node: Node) -> bool:
        state = info(node.host, "persistence")
        return state.get("rdb_bgsave_in_progress") == state.get("aof_rewrite_in_progress") == "0"

    @staticmethod
    def is_in_sync(node: Node) -> bool:
        return info(node.host).get("replica_set", "").count(",") == 2

    def blip(self, primary: Node) -> None:
        """Cuts the primary off while a client on its own machine goes on writing."""
        with inside(primary.host), Client(primary.host) as client:
            primary.host.cut()
            client.send_sets([random.randrange(self.keys) for _ in range(TAIL_WRITES)])
            time.sleep(BLIP_SECONDS)

    def traffic(self, what: str, absent: Node, witness: Node, writer: Writer, touched: int,
                fault: Callable[[], None]) -> Row:
        """Counts from the end of the fault until the node is in the replica set again."""
        fault()
        before, healed = absent.host.link_bytes(), time.monotonic()
        absent.host.heal()
        wait(what, lambda: self.is_in_sync(witness), LIMIT)
        seconds, missed = time.monotonic() - healed, writer.written_bytes() + touched
        moved = absent.host.link_bytes() - before
        return row(what, moved / 1e6, missed / 1e6, "MB on the link / missed or touched", 2 + 1e6 / missed, s=seconds)

    def diverged(self) -> Row:
        primary, witness, _ = self.roles()
        with writing(witness.host, self.keys) as writer:
            return self.traffic(
                "a diverged tail", primary, witness, writer, TAIL_WRITES * VALUE_BYTES, lambda: self.blip(primary))

    def away(self) -> Row:
        primary, _, absent = self.roles()

        def leave() -> None:
            absent.host.cut()
            time.sleep(AWAY_SECONDS)

        with writing(primary.host, self.keys, 100, 100 * VALUE_BYTES / AWAY_BYTES_PER_SECOND) as writer:
            return self.traffic(f"away for {AWAY_SECONDS} s", absent, primary, writer, 0, leave)

    def second_fault(self) -> Row:
        primary, *others = self.roles()
        with writing(others[0].host, self.keys):
            self.blip(primary)
            primary.host.heal()
            time.sleep(3)
        successor, survivor = sorted(others, key=lambda node: info(node.host).get("role") != "master")
        successor.process.kill()
        killed = time.monotonic()
        with writing(survivor.host, self.keys) as writer:
            wait("a write", lambda: bool(writer.times), LIMIT, 0.01)
        successor.kill()
        successor.start()
        return row("a second fault", sum(writer.times[0]) - killed, 2, "s until a write / allowed", 1)

    def wiped(self, valkey_seconds: float) -> list[Row]:
        primary, _, lost = self.roles()
        with writing(primary.host, self.keys) as writer:
            quiet = time.monotonic()
            time.sleep(QUIET_SECONDS)
            lost.wipe()
            wait("the loss is noticed", lambda: not self.is_in_sync(primary))
            started = time.monotonic()
            lost.start()
            wait("the copy", lambda: info(lost.host).get("role") == "slave", pause=0.02)
            began = time.monotonic()
            wait("the copy", lambda: self.is_in_sync(primary), LIMIT)
            ended = time.monotonic()
        return [
            row("a wiped node", ended - began, valkey_seconds, "s / Valkey's", 1, joined_s=began - started),
            row("clients during the copy", writer.p99_ms(began, ended), writer.p99_ms(quiet, quiet + QUIET_SECONDS),
                "p99 ms / before", 3),
        ]

    def peak_memory(self) -> Row:
        used = int(info(self.roles()[0].host, "memory")["used_memory"])
        return row("memory of any node", self.peak_bytes / MIB, used / MIB, "peak MiB / keys", 1.25 + 256 * MIB / used)


def valkey_sync(valkey: str, keys: int) -> float:
    """From REPLICAOF until the replica is online, at Valkey's defaults but without the delay before a sync."""
    with network(2) as hosts, tempfile.TemporaryDirectory(prefix="trefoil-bench-") as folder, ExitStack() as undo:
        for host in hosts:
            (data := Path(folder, host.port)).mkdir()
            flags = ["--dir", str(data), "--protected-mode", "no", "--save", "", "--repl-diskless-sync-delay", "0"]
            process = host.spawn([valkey, *flags], data / "log")
            undo.callback(process.wait)
            undo.callback(process.kill)
        primary, replica = hosts
        wait("Valkey", lambda: all(map(info, hosts)))
        fill(primary, keys)
        with writing(primary, keys), Client(replica) as client:
            began = time.monotonic()
            client.call("REPLICAOF", primary.address, str(RESP_PORT))
            wait("Valkey's sync", lambda: info(replica).get("master_link_status") == "up", LIMIT)
            seconds = time.monotonic() - began
    return seconds


def report(found: Row) -> str:
    ratio = found["figure"] / found["reference"]
    verdict = "met" if ratio <= found["most"] else "MISSED"
    more = "".join(f", {name} {found[name]:.1f}" for name in ("s", "joined_s") if name in found)
    return (f"keys, {found['case']:24} {found['figure']:8.2f} / {found['reference']:8.2f} {found['unit']:34} "
            f"= {ratio:5.2f}  <= {found['most']:.2f}: {verdict}{more}")


def run(program: str, valkey: str, scale: float, out: TextIO) -> list[Row]:
    keys = int(KEYS * scale)
    rows: list[Row] = []

    def show(*found: Row) -> None:
        rows.extend(found)
        print(*map(report, found), sep="\n", file=out, flush=True)

    valkey_seconds = valkey_sync(valkey, keys)
    with network() as hosts, cluster(program, hosts) as nodes:
        shard = Shard(nodes, keys)
        fill(shard.roles()[0].host, keys)
        show(shard.diverged())
        show(shard.away())
        show(shard.second_fault())
        show(*shard.wiped(valkey_seconds))
        show(shard.peak_memory())
    return rows

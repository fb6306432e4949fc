"""Clients that send one command at a steady rate, each from a process of its own, while a load runs."""
import multiprocessing
import re
import time
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field

from servers import connect, encode

STOP = multiprocessing.Event()  # The processes inherit it.


@dataclass(frozen=True)
class Probe:
    port: int
    words: tuple[str, ...]
    period: float


@dataclass
class Readings:
    latencies: list[float] = field(default_factory=list)  # From when each command was due.
    errors: int = 0
    pauses: list[float] = field(default_factory=list)  # The collector's total, if the replies have it.

    def p99_ms(self) -> float:
        return sorted(self.latencies)[len(self.latencies) * 99 // 100] * 1000

    def longest_pause_ms(self) -> float:
        """An upper bound: several collections between two replies count as one."""
        return max(after - before for before, after in zip(self.pauses, self.pauses[1:])) * 1000


def replies_to(probe: Probe) -> Iterator[bytes]:
    """A lost connection gives an empty reply, and is opened again."""
    while True:
        with suppress(OSError), connect(probe.port) as link, link.makefile("rb") as replies:
            while True:
                link.sendall(encode(*probe.words))
                if not (line := replies.readline()):
                    break
                yield line + (replies.read(int(line[1:]) + 2) if re.match(rb"\$\d", line) else b"")
        yield b""


def read(probe: Probe) -> Readings:
    readings, due, replies = Readings(), time.monotonic(), replies_to(probe)
    while not STOP.is_set():
        reply = next(replies)
        readings.latencies.append(time.monotonic() - due)
        readings.errors += not reply.startswith((b"+", b"$"))
        readings.pauses += map(float, re.findall(rb"pause_seconds_ever: (\S+)", reply))
        due += probe.period
        time.sleep(max(0.0, due - time.monotonic()))
    return readings


@contextmanager
def probing(probes: dict[str, Probe]) -> Iterator[dict[str, Readings]]:
    """The readings are there once the block has ended."""
    STOP.clear()
    readings: dict[str, Readings] = {}
    with ProcessPoolExecutor(len(probes), multiprocessing.get_context("fork")) as processes:
        running = {name: processes.submit(read, probe) for name, probe in probes.items()}
        try:
            yield readings
        finally:
            STOP.set()
        readings.update((name, future.result()) for name, future in running.items())

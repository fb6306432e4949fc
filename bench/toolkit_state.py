"""Measures snapshots, a joining member and a restart with a large state, under load."""
import json
import subprocess
import tempfile
import time
from collections.abc import Callable
from contextlib import ExitStack

from servers import free_port

MEBIBYTES = 1024
DEADLINE = 300
QUIET_SECONDS = 30  # Less than it takes the log to reach the size of the state.

Status = dict[str, float]


class Process:
    """Runs LargeState.cs."""

    def __init__(self, command: list[str]) -> None:
        self.command = command
        self.start()

    def start(self) -> None:
        self.process = subprocess.Popen(self.command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)

    def ask(self, word: str = "status") -> Status:
        assert self.process.stdin and self.process.stdout
        self.process.stdin.write(f"{word}\n".encode())
        return dict(json.loads(self.process.stdout.readline()))

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()


def watch(processes: list[Process], is_done: Callable[[Status], bool]) -> Status:
    """Waits until all are done, and five seconds more, in which they delete old files."""
    began, ended = time.monotonic(), 0.0
    seen: list[Status] = []
    while not ended or time.monotonic() < ended + 5:
        if time.monotonic() > began + DEADLINE:
            raise TimeoutError(seen[-len(processes):])
        statuses = [process.ask() for process in processes]
        seen += statuses
        if not ended and all(map(is_done, statuses)):
            ended = time.monotonic()
        time.sleep(0.25)
    return {
        "seconds": ended - began,
        "elections": max(each["term"] for each in seen) - seen[0]["term"],
        "errors": sum(each["errors"] for each in seen),
        "proposals per second": sum(each["proposals"] for each in seen) / (time.monotonic() - began),
        "slowest proposal, ms": max(each["longest"] for each in seen),
        "MiB beyond the state": max(each["beyond"] for each in seen),
    }


def is_healthy(status: Status) -> bool:
    return bool(status["healthy"])


def measure(program: list[str]) -> dict[str, Status]:
    with tempfile.TemporaryDirectory(prefix="trefoil-bench-") as folder, ExitStack() as stack:
        seeds = [str(free_port()) for _ in range(3)]

        def start(port: str) -> Process:
            process = Process([*program, "state", f"{folder}/{port}", str(MEBIBYTES), port, *seeds])
            stack.callback(process.kill)
            return process

        group = [start(port) for port in seeds]
        watch(group, is_healthy)
        group.sort(key=lambda process: not process.ask()["leader"])
        group[0].ask("fill")
        group[0].ask("load")
        phases = {"snapshots": watch(group, lambda status: status["snapshots"] >= 1)}
        quiet_until = time.monotonic() + QUIET_SECONDS
        phases["between snapshots"] = watch(group, lambda _: time.monotonic() > quiet_until)
        group.append(start(str(free_port())))
        phases["joining"] = watch(group, is_healthy)
        group[1].kill()
        group[1].start()
        phases["restart"] = watch(group, is_healthy)
    return phases

"""One part of toolkit.py, in a network namespace of its own, whose loopback counters show all traffic."""
import json
import socket
import statistics
import subprocess
import sys
import threading
import time
from pathlib import Path

from sizing import wait

SAMPLE = ["dotnet", "artifacts/bin/MemberList/release/Trefoil.MemberList.dll", "--Logging:LogLevel:Default=None"]
FIRST_PORT = 20000
SECONDS = 60  # Two intervals of push/pull.


class Member:
    """Both run at memberlist's LAN timings: a probe every second, with 500 ms for its answer."""

    def __init__(self, kind: str, port: int, seed: int) -> None:
        self.port = port
        self.events: dict[tuple[str, int], float] = {}
        command = [*SAMPLE, f"--Cluster:Port={port}", f"--Cluster:Seeds=127.0.0.1:{seed}"] if kind == "trefoil" else [
            "serf", "agent", f"-node=127.0.0.1:{port}", f"-bind=127.0.0.1:{port}", f"-rpc-addr=127.0.0.1:{port + 1}",
            f"-retry-join=127.0.0.1:{seed}", "-retry-interval=1s"]
        self.process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True)
        threading.Thread(target=self.read, daemon=True).start()

    def read(self) -> None:
        for line in self.process.stdout or []:
            words = line.replace("EventMemberJoin:", "Joined").replace("EventMemberFailed:", "Failed").split()
            for word, address in zip(words, words[1:]):
                if word in ("Joined", "Failed") and address.startswith("127.0.0.1:"):
                    self.events.setdefault((word, int(address.split(":")[1])), time.monotonic())


def sent_bytes() -> int:
    lines = Path("/proc/net/dev").read_text().splitlines()
    return next(int(line.split(":")[1].split()[0]) for line in lines if line.strip().startswith("lo:"))


def measure(kind: str, count: int, kills: int, members: list[Member]) -> dict[str, list[float]]:
    ports = iter(range(FIRST_PORT, FIRST_PORT + 1000, 2))

    def fill() -> None:
        while len(members) < count:
            members.append(Member(kind, next(ports), FIRST_PORT))
            wait("a join", lambda: ("Joined", members[-1].port) in members[0].events)
        wait("all joins", lambda: all(("Joined", other.port) in each.events for each in members for other in members))

    fill()
    time.sleep(5)  # The gossip about the joins ends.
    before = sent_bytes()
    time.sleep(SECONDS)
    results: dict[str, list[float]] = {"bytes per member and second": [(sent_bytes() - before) / SECONDS / count]}
    for _ in range(kills):
        victim, began = members.pop(1), time.monotonic()
        victim.process.kill()
        victim.process.wait()
        wait("the death", lambda: all(("Failed", victim.port) in each.events for each in members))
        seconds = statistics.median(each.events["Failed", victim.port] - began for each in members)
        results.setdefault("seconds to notice a death", []).append(seconds)
        fill()
    return results


def main() -> None:
    if any(name.startswith(("eth", "en", "wl")) for _, name in socket.if_nameindex()):
        sys.exit("run ./build.sh bench toolkit, which gives this script a network namespace")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    members: list[Member] = []
    try:
        print(json.dumps(measure(sys.argv[1], int(sys.argv[2]), int(sys.argv[3]), members)))
    finally:
        for member in members:
            member.process.kill()
            member.process.wait()


if __name__ == "__main__":
    main()

"""Starts, questions and stops servers that take InfluxDB's line protocol: Trefoil, influxd and VictoriaMetrics."""
import http.client
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
import urllib.parse
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from pathlib import Path
from typing import Any

from servers import PORTS, cpu_seconds, free_port, memory, settle
from sizing import DEADLINE, MIB, wait

SHARDS = 12


class Server:
    """A process in a directory of its own."""
    name = ""
    port = 0
    command: list[str]

    def __init__(self, folder: str) -> None:
        self.folder = Path(folder)
        self.folder.mkdir(parents=True)
        self.process: subprocess.Popen[bytes] | None = None

    @property
    def pid(self) -> int:
        assert self.process
        return self.process.pid

    def start(self) -> float:
        """Returns the seconds until it answers a query."""
        began = time.monotonic()
        self.launch()
        self.await_start()
        return time.monotonic() - began

    def launch(self) -> None:
        """In a session of its own, as a service is: Linux then compares nice values only among its own threads."""
        with open(self.folder / "log", "a") as log:
            self.process = subprocess.Popen(self.command, stdout=log, stderr=log, start_new_session=True)

    def await_start(self) -> None:
        assert self.process
        began = time.monotonic()
        while self.process.poll() is None and time.monotonic() - began < DEADLINE:
            with suppress(OSError, http.client.HTTPException):
                if "results" in self.ask("SHOW DATABASES"):
                    return
            time.sleep(0.01)
        sys.exit(f"{self.name} did not start:\n{(self.folder / 'log').read_text()[-2000:]}")

    def stop(self, how: int = signal.SIGTERM) -> None:
        if self.process is not None:
            self.process.send_signal(how)
            self.process.wait(DEADLINE)
            self.process = None

    @contextmanager
    def get(self, path: str, method: str = "GET") -> Iterator[http.client.HTTPResponse]:
        with closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=300)) as link:
            link.request(method, path)
            yield link.getresponse()

    def ask(self, question: str) -> Any:
        with self.get(f"/query?db=bench&epoch=ns&q={urllib.parse.quote(question)}", "POST") as answer:
            return json.load(answer)

    def values(self) -> int:
        """How many field values it holds."""
        series = self.ask("SELECT count(*) FROM /./")["results"][0].get("series", [])
        return sum(count for one in series for count in one["values"][0][1:])

    def seconds(self) -> float:
        return cpu_seconds([self.pid])

    def finish(self) -> None:
        """Waits for the work that it does after it has answered the last write."""
        time.sleep(1.2)  # Both Trefoil and VictoriaMetrics flush after a second without writes.
        for _ in range(30):
            settle([self.pid])

    def peak(self) -> float:
        """The highest RSS since the start or the last reset, in MiB."""
        return memory(self.pid, "VmHWM") / MIB

    def reset_peak(self) -> float:
        Path(f"/proc/{self.pid}/clear_refs").write_text("5")
        return self.peak()

    def disk(self, directory: str) -> int:
        total = 0
        for at, _, names in os.walk(self.folder / directory):
            for name in names:
                with suppress(FileNotFoundError):  # Compacted meanwhile.
                    total += os.stat(os.path.join(at, name)).st_blocks * 512
        return total

    def compacted(self) -> int:
        """The bytes of its points at their fewest, without its log."""
        raise NotImplementedError


class Influx(Server):
    name = "influxd"

    def __init__(self, folder: str, compacts_soon: bool = False) -> None:
        super().__init__(folder)
        self.port = free_port()
        soon = 'cache-snapshot-write-cold-duration = "5s"\ncompact-full-write-cold-duration = "5s"'
        (self.folder / "influxdb.conf").write_text(f"""reporting-disabled = true
bind-address = "127.0.0.1:{self.port + 1}"
[meta]
dir = "{folder}/meta"
[data]
dir = "{folder}/data"
wal-dir = "{folder}/wal"
query-log-enabled = false
{soon if compacts_soon else ""}
[http]
bind-address = "127.0.0.1:{self.port}"
log-enabled = false
[monitor]
store-enabled = false
""")
        self.command = ["influxd", "-config", f"{folder}/influxdb.conf"]

    def compacted(self) -> int:
        last, since = 0, time.monotonic()
        while time.monotonic() - since < 15:
            now = self.disk("data")
            last, since = now, since if now == last else time.monotonic()
            time.sleep(0.5)
        return last


class Victoria(Server):
    """As shipped, except that it keeps old points. It answers CREATE and SHOW DATABASES, but no other InfluxQL."""
    name = "victoria"

    def __init__(self, folder: str) -> None:
        super().__init__(folder)
        self.port = free_port()
        self.command = ["victoria-metrics", f"-httpListenAddr=127.0.0.1:{self.port}", "-retentionPeriod=100y",
                        f"-storageDataPath={folder}/data"]

    def values(self) -> int:
        with self.get("/internal/force_flush") as answer:
            answer.read()
        with self.get("/metrics") as answer:
            return sum(map(int, re.findall(r'^vm_rows\{type="storage/\w+"\} (\d+)', answer.read().decode(), re.M)))


class Trefoil(Server):
    name = "trefoil"

    def __init__(self, folder: str, program: str) -> None:
        super().__init__(folder)
        self.base = free_port()
        self.port = self.base + PORTS.index("line-protocol")
        self.serve = [program, "serve", "--timeseries", "true", "--assertions", "false", "--data-dir", f"{folder}/data"]
        self.command = self.serve + [f"--{name}-port={self.base + offset}" for offset, name in enumerate(PORTS)]

    def wipe(self) -> None:
        self.stop()
        shutil.rmtree(self.folder / "data")

    def compacted(self) -> int:
        self.stop()  # A clean stop flushes everything.
        self.start()
        return self.disk("data/db/ts")


def three_nodes(folder: str, program: str, strategy: str = '"BySeries"') -> list[Trefoil]:
    """A static cluster in which each node has a third of the shards."""
    nodes = [Trefoil(f"{folder}/node{number}", program) for number in range(3)]
    text = f'node_id = "node0"\nreplication_factor = 1\nshard_count = {SHARDS}\nsharding_strategy = {strategy}\n'
    for number, node in enumerate(nodes):
        node.command = node.serve + ["--cluster-file", f"{folder}/cluster.toml", "--node-id", f"node{number}"]
        text += f'[[nodes]]\nid = "node{number}"\naddress = "127.0.0.1:{node.port}"\nresp_port = {node.base}\n'
        text += f"api_port = {node.base + 1}\nrpc_port = {node.base + 3}\nshards = {list(range(number, SHARDS, 3))}\n"
    Path(folder, "cluster.toml").write_text(text)
    return nodes


def started_nodes(folder: str, program: str, count: int = 3) -> list[Trefoil]:
    """Nodes of `trefoil start` at their defaults. The first three are the seeds, and on their own have all points."""
    nodes = [Trefoil(f"{folder}/node{number}", program) for number in range(count)]
    seeds = ",".join(f"127.0.0.1:{node.base}" for node in nodes[:3])
    for node in nodes:
        ports = node.command[len(node.serve):]
        node.command = [program, "start", "--data-dir", f"{node.folder}/data", "--seeds", seeds, *ports]
    return nodes


def await_catch_up(node: Server) -> None:
    """Until the node asks no other for points."""
    wait("catching up", lambda: "only this one" in str(node.ask("EXPLAIN SELECT * FROM /./ WHERE a = 'a1'")), pause=0.5)


@contextmanager
def running(*servers: Server) -> Iterator[None]:
    """They have the database 'bench', and are killed at the end."""
    try:
        for server in servers:
            server.launch()
        for server in servers:
            server.await_start()
        for server in servers:
            wait("the database", lambda: "error" not in str(server.ask("CREATE DATABASE bench")))
        yield
    finally:
        for server in servers:
            server.stop(signal.SIGKILL)

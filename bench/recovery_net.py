"""Hosts in network namespaces of their own, on links of a limited rate, and Trefoil nodes on them. Needs root."""
import ctypes
import http.client
import itertools
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

from servers import cpu_seconds
from sizing import DEADLINE, wait

RESP_PORT, API_PORT, LINE_PORT = 6379, 18180, 8086
CLONE_NEWNET = 0x40000000
NETWORKS = itertools.count(1)


def run(*words: str) -> str:
    done = subprocess.run(words, capture_output=True, text=True)
    if done.returncode != 0:
        sys.exit(f"{' '.join(words)}: {done.stderr.strip()}")
    return done.stdout


class Host:
    """A namespace with one link to the switch."""

    def __init__(self, switch: str, number: int) -> None:
        self.switch, self.port = switch, f"port{number}"
        self.name, self.address = f"{switch}-h{number}", f"10.78.0.{number + 1}"

    def wire(self) -> None:
        run("ip", "-n", self.switch, "link", "add", self.port, "type", "veth", "peer", "name", "eth0",
            "netns", self.name)
        run("ip", "-n", self.switch, "link", "set", self.port, "master", "bridge", "up")
        run("ip", "-n", self.name, "addr", "add", f"{self.address}/24", "dev", "eth0")
        run("ip", "-n", self.name, "link", "set", "eth0", "up")
        run("ip", "-n", self.name, "link", "set", "lo", "up")

    def limit(self, rate: str) -> None:
        """Limits both directions of the link. The rate is in the words of tc, such as 1gbit."""
        for namespace, device in ((self.name, "eth0"), (self.switch, self.port)):
            run("tc", "-n", namespace, "qdisc", "replace", "dev", device, "root", "tbf", "rate", rate,
                "burst", "256kb", "latency", "20ms")

    def cut(self) -> None:
        """All packets from and to this host are lost, silently, until heal."""
        run("ip", "-n", self.switch, "link", "set", self.port, "nomaster")

    def heal(self) -> None:
        run("ip", "-n", self.switch, "link", "set", self.port, "master", "bridge")

    def link_bytes(self) -> int:
        """What the host has sent and received so far, with the headers of its packets."""
        lines = run("ip", "netns", "exec", self.name, "cat", "/proc/net/dev").splitlines()
        counts = next(line.split(":")[1].split() for line in lines if line.strip().startswith("eth0:"))
        return int(counts[0]) + int(counts[8])

    def spawn(self, command: Sequence[str], log: Path) -> "subprocess.Popen[bytes]":
        """The pid is the server's own, because ip becomes the server."""
        with log.open("ab") as out:
            return subprocess.Popen(["ip", "netns", "exec", self.name, *command], stdout=out, stderr=out)


@contextmanager
def inside(host: Host) -> Iterator[None]:
    """Moves the calling thread to a host, and with it the threads and processes that it starts meanwhile."""
    def enter(namespace: int) -> None:
        if ctypes.CDLL(None, use_errno=True).setns(namespace, CLONE_NEWNET) != 0:
            sys.exit(f"setns: {os.strerror(ctypes.get_errno())}")

    with open("/proc/thread-self/ns/net") as home, open(f"/run/netns/{host.name}") as there:
        enter(there.fileno())
        try:
            yield
        finally:
            enter(home.fileno())


@contextmanager
def network(count: int = 3, rate: str = "1gbit") -> Iterator[list[Host]]:
    """Hosts for servers. The caller runs on one more, whose link has no limit."""
    switch = f"tfbench-{os.getpid()}-{next(NETWORKS)}"
    client, *hosts = (Host(switch, number) for number in range(count + 1))
    with ExitStack() as undo:
        for name in (switch, client.name, *(host.name for host in hosts)):
            run("ip", "netns", "add", name)
            undo.callback(run, "ip", "netns", "delete", name)
        run("ip", "-n", switch, "link", "add", "bridge", "up", "type", "bridge")
        client.wire()
        for host in hosts:
            host.wire()
            host.limit(rate)
        with inside(client):
            yield hosts


class Node:
    """`trefoil start` on a host, at the default ports."""

    def __init__(self, program: str, host: Host, folder: Path, seeds: str, flags: Sequence[str]) -> None:
        self.program, self.host = program, host
        self.data, self.log = folder / host.port, folder / f"{host.port}.log"
        self.command = [program, "start", "--data-dir", str(self.data), "--bind", "0.0.0.0", "--insecure",
                        "--seeds", seeds, *flags]
        self.start()

    def start(self) -> None:
        self.process = self.host.spawn(self.command, self.log)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def wipe(self) -> None:
        """Kills the node and deletes its data directory."""
        self.kill()
        shutil.rmtree(self.data)

    def cpu_seconds(self) -> float:
        """Since its last start."""
        return cpu_seconds([self.process.pid])

    def connect(self, port: int) -> http.client.HTTPConnection:
        return http.client.HTTPConnection(self.host.address, port, timeout=DEADLINE)

    def call(self, port: int, path: str, body: bytes | None = None) -> tuple[int, bytes]:
        """An HTTP request. The status is 0 if the node does not answer."""
        if self.process.poll() is not None:
            sys.exit(f"a node exited with {self.process.returncode}:\n{self.log.read_text()[-2000:]}")
        try:
            with closing(self.connect(port)) as link:
                link.request("GET" if body is None else "POST", path, body)
                answer = link.getresponse()
                return answer.status, answer.read()
        except (OSError, http.client.HTTPException):
            return 0, b""

    def is_ready(self) -> bool:
        return self.call(API_PORT, "/readyz")[0] == 200

    def is_well(self) -> bool:
        """What `cluster check` says when it asks this node."""
        check = [self.program, "cluster", "check", "--node", f"{self.host.address}:{RESP_PORT}"]
        return b"all is well" in subprocess.run(check, capture_output=True).stdout


@contextmanager
def cluster(program: str, hosts: Sequence[Host], *flags: str) -> Iterator[list[Node]]:
    """A managed cluster with a node on each host, once all its copies exist."""
    seeds = ",".join(f"{host.address}:{RESP_PORT}" for host in hosts)
    with tempfile.TemporaryDirectory(prefix="trefoil-bench-") as folder, ExitStack() as undo:
        nodes: list[Node] = []
        for host in hosts:
            nodes.append(Node(program, host, Path(folder), seeds, flags))
            undo.callback(nodes[-1].kill)
        wait("readiness", lambda: all(node.is_ready() for node in nodes))
        wait("all copies", nodes[0].is_well, pause=0.5)
        yield nodes

"""Starts, questions and stops single servers of the Redis protocol: Trefoil and its peers, all in cluster mode."""
import itertools
import os
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from sizing import DEADLINE, wait

PORTS = ("resp", "api", "gateway", "rpc", "swim", "line-protocol")
BASES = itertools.cycle(range(20100, 20900, 10))


def all_free(base: int) -> bool:
    """A Trefoil node listens on more than its RESP port; it gets base..base+5."""
    for port in range(base, base + len(PORTS)):
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                probe.bind(("127.0.0.1", port))
            except OSError:
                return False
    return True


def free_port() -> int:
    """A new range each time: the node before may not have bound all of its ports yet."""
    return next(filter(all_free, itertools.islice(BASES, 80)), 0) or sys.exit("no free port")


def connect(port: int, certs: str = "") -> socket.socket:
    link = socket.create_connection(("127.0.0.1", port), DEADLINE)
    link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    if certs:
        return ssl.create_default_context(cafile=f"{certs}/ca.crt").wrap_socket(link, server_hostname="127.0.0.1")
    return link


def encode(*words: str) -> bytes:
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in map(str.encode, words))


def call(port: int, *words: str, certs: str = "", local: bool = False) -> str:
    """The text of a reply that is not an array; empty if the server does not answer.

    Without `local`, a Trefoil node that is not the primary relays the command."""
    with suppress(OSError), connect(port, certs) as link, link.makefile("rb") as replies:
        if local:
            link.sendall(encode("TREFOIL.LOCAL"))
            replies.readline()
        link.sendall(encode(*words))
        line = replies.readline()
        return (replies.read(max(0, int(line[1:]))) if line.startswith(b"$") else line[1:]).decode().strip()
    return ""


def expect(expected: str, port: int, *words: str, certs: str = "") -> None:
    if (answer := call(port, *words, certs=certs)) != expected:
        sys.exit(f"{' '.join(words[:3])} at port {port}: {answer[:200]!r} instead of {expected[:50]!r}")


def info(port: int, section: str, certs: str = "", local: bool = False) -> dict[str, str]:
    lines = call(port, "info", section, certs=certs, local=local).splitlines()
    return {name: value for name, _, value in (line.partition(":") for line in lines)}


def cpu_seconds(pids: list[int]) -> float:
    """Of all threads, from the clocks that clock_getcpuclockid(3) names: /proc counts only in steps of 10 ms."""
    return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids)


def switches(pids: list[int]) -> int:
    """How often their living threads have been put on a core."""
    total = 0
    for file in (file for pid in pids for file in Path(f"/proc/{pid}/task").glob("*/schedstat")):
        with suppress(OSError):
            total += int(file.read_text().split()[2])
    return total


def memory(pid: int, field: str = "VmRSS") -> int:
    """Resident bytes; VmHWM is the most so far."""
    lines = Path(f"/proc/{pid}/status").read_text().splitlines()
    return next((int(line.split()[1]) * 1024 for line in lines if line.startswith(field)), 0)


def settle(pids: list[int]) -> None:
    """Gives work left over from a run (compiling, collecting, replicating) up to 3 s, so that it slows no other run."""
    for _ in range(60):
        before = cpu_seconds(pids)
        time.sleep(0.05)
        if cpu_seconds(pids) - before < 0.01:
            return


@dataclass(frozen=True)
class Setup:
    """What is the same for all servers of a comparison. Snapshots are never scheduled."""
    log: str = "off"
    certs: str = ""
    is_open: bool = False  # Redis or Valkey listens on all addresses of its namespace.

    def trefoil(self, program: str, port: int, folder: str) -> list[str]:
        command = [program, "serve", "--data-dir", f"{folder}/data", "--save", ""]
        command += ["--replication-ack", "received"]  # so that appendfsync means what it does in Redis
        command += ["--appendonly", "false"] if self.log == "off" else ["--appendfsync", self.log]
        command += [word for offset, name in enumerate(PORTS) for word in (f"--{name}-port", str(port + offset))]
        return command + (["--certs-dir", self.certs] if self.certs else [])

    def redis(self, program: str, port: int, folder: str) -> list[str]:
        """Also Valkey."""
        command = [program, "--dir", folder, "--save", "", "--repl-diskless-sync-delay", "0",
                   "--cluster-enabled", "yes", "--cluster-port", str(port + 1)]
        command += ["--bind", "0.0.0.0", "--protected-mode", "no"] if self.is_open else ["--bind", "127.0.0.1"]
        command += [] if self.log == "off" else ["--appendonly", "yes", "--appendfsync", self.log]
        if not self.certs:
            return command + ["--port", str(port)]
        return command + ["--port", "0", "--tls-port", str(port), "--tls-cluster", "yes", "--tls-auth-clients", "no",
                          "--tls-cert-file", f"{self.certs}/node.crt", "--tls-key-file", f"{self.certs}/node.key",
                          "--tls-ca-cert-file", f"{self.certs}/ca.crt"]

    def garnet(self, program: str, port: int, folder: str) -> list[str]:
        """Its default device type does not work on Debian 12."""
        log = {"off": "", "everysec": "--aof --aof-commit-freq 1000"}[self.log]
        return [program, "--bind", "127.0.0.1", "--port", str(port), "--cluster", "--checkpointdir", folder,
                "--device-type", "RandomAccess", *log.split()]


Command = Callable[[str, int, str], list[str]]  # Of a program, a port and a directory.


@dataclass
class Server:
    name: str
    port: int
    pids: list[int]  # With those of its replicas.
    certs: str = ""
    login: tuple[str, ...] = ()  # Flags of redis-benchmark.


@contextmanager
def serve(name: str, command: Command, program: str, certs: str = "", slots: bool = True) -> Iterator[Server]:
    """A new server in a directory of its own. It owns all slots, or none."""
    port = free_port()
    with tempfile.TemporaryDirectory(prefix="trefoil-bench-") as folder, open(f"{folder}/log", "w") as log:
        process = subprocess.Popen(command(program, port, folder), stdout=log, stderr=log, start_new_session=True)

        def says(text: str) -> bool:
            if process.poll() is not None:
                sys.exit(f"{name} did not start:\n{Path(log.name).read_text()}")
            return text in call(port, "cluster", "info", certs=certs)

        try:
            wait(f"the start of {name}", lambda: says("cluster_state") or says("cluster support disabled"))
            if slots:
                if not says("cluster_slots_assigned:16384"):
                    expect("OK", port, "cluster", "addslotsrange", "0", "16383", certs=certs)
                wait(f"the slots of {name}", lambda: says("cluster_state:ok"))
            yield Server(name, port, [process.pid], certs)
        finally:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)  # The group has the child that Redis forks to save.
            process.wait()

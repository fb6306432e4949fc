"""Starts, questions and stops three copies of PostgreSQL: a primary, and two replicas of which one must confirm."""
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from servers import free_port
from sizing import wait

USER = "postgres" if os.getuid() == 0 else None  # The server refuses to run as root.
REPLICAS = ("east", "west")


def program(name: str) -> str:
    """Debian keeps the server's programs out of PATH, in a folder for each version."""
    found = sorted(Path("/usr/lib/postgresql").glob(f"*/bin/{name}"), key=lambda path: float(path.parts[-3]))
    return str(found[-1]) if found else sys.exit("install Debian's package postgresql")


def run(name: str, *arguments: str, stdin: bytes = b"") -> str:
    done = subprocess.run([program(name), *arguments], input=stdin, capture_output=True, user=USER, cwd="/")
    return done.stdout.decode() if done.returncode == 0 else sys.exit(f"{name}: {done.stderr.decode()[-2000:]}")


class Postgres:
    def __init__(self, port: int) -> None:
        self.address = ["--host", "127.0.0.1", "--port", str(port), "--username", "bench"]
        self.pids: list[int] = []

    def ask(self, statements: bytes) -> str:
        flags = "--no-psqlrc --quiet --tuples-only --no-align --set ON_ERROR_STOP=1"
        return run("psql", *self.address, *flags.split(), "postgres", stdin=statements).strip()

    def rate(self, script: str, clients: int, seconds: int) -> float:
        """Prepared statements per second."""
        flags = f"--no-vacuum --protocol prepared --client {clients} --time {seconds} --file -"
        report = run("pgbench", *self.address, *flags.split(), "postgres", stdin=script.encode())
        return float(re.findall(r"tps = (\S+)", report)[0])

    def cpu_seconds(self) -> float:
        """Of the three servers and all their processes, also those that have ended."""
        ticks = 0
        for file in Path("/proc").glob("[0-9]*/stat"):
            with suppress(OSError):
                fields = file.read_text().rsplit(")", 1)[1].split()
                if int(fields[1]) in self.pids or int(file.parent.name) in self.pids:
                    ticks += sum(map(int, fields[11:15]))
        return ticks / os.sysconf("SC_CLK_TCK")


@contextmanager
def serving(folder: str, port: int, *settings: str) -> Iterator[int]:
    settings += (f"port={port}", "listen_addresses=127.0.0.1", "unix_socket_directories=")
    command = [program("postgres"), "-D", folder, *(f"--{setting}" for setting in settings)]
    with subprocess.Popen(command, stderr=subprocess.DEVNULL, user=USER, cwd="/") as server:
        try:
            probe = [program("pg_isready"), "--quiet", "--host", "127.0.0.1", "--port", str(port)]
            wait("the start of PostgreSQL", lambda: server.poll() is not None or subprocess.run(probe).returncode == 0)
            if server.returncode is not None:
                sys.exit(f"PostgreSQL did not start: {shlex.join(command)}")
            yield server.pid
        finally:
            server.send_signal(signal.SIGQUIT)


@contextmanager
def three_copies() -> Iterator[Postgres]:
    """Apart from replication, the servers have their default settings."""
    port = free_port()
    cluster = Postgres(port)
    with tempfile.TemporaryDirectory(prefix="trefoil-bench-") as folder, ExitStack() as stack:
        if USER:
            shutil.chown(folder, USER)
        run("initdb", *"--username bench --auth trust --no-locale --encoding UTF8".split(), f"{folder}/primary")
        quorum = f"synchronous_standby_names=ANY 1 ({', '.join(REPLICAS)})"
        cluster.pids.append(stack.enter_context(serving(f"{folder}/primary", port, quorum)))
        for offset, name in enumerate(REPLICAS, start=1):
            flags = f"--write-recovery-conf --checkpoint fast --create-slot --slot {name}"
            run("pg_basebackup", *cluster.address, *flags.split(), "--pgdata", f"{folder}/{name}")
            cluster.pids.append(stack.enter_context(serving(f"{folder}/{name}", port + offset, f"cluster_name={name}")))
        confirming = b"SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'"
        wait("both replicas", lambda: cluster.ask(confirming) == str(len(REPLICAS)))
        yield cluster

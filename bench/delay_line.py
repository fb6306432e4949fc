"""Delays the packets between hosts, with delay_line.c. Needs root and gcc."""
import fcntl
import os
import socket
import statistics
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from recovery_net import Host, inside, run

DEVICE = "far"
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x1, 0x1000
MTU = 65000  # One packet for a write, as with segmentation offload.
PROBES, PROBE_SECONDS = 100, 0.3


class DelayLine:
    def __init__(self, process: "subprocess.Popen[bytes]", hosts: Sequence[Host]) -> None:
        self.process, self.hosts = process, hosts

    def set_round_trip(self, milliseconds: float) -> None:
        """The line's own wake-ups take time too, so it measures them and holds packets that much shorter."""
        self.hold(milliseconds / 2)
        self.hold(milliseconds / 2 - (self.round_trip() - milliseconds) / 2)

    def hold(self, milliseconds: float) -> None:
        assert self.process.stdin
        self.process.stdin.write(b"%d\n" % max(0, milliseconds * 1000))

    def round_trip(self) -> float:
        """The median for a datagram between the first two hosts, in ms."""
        with ExitStack() as stack:
            ends = []
            for host in self.hosts[:2]:
                with inside(host):
                    ends.append(stack.enter_context(socket.socket(type=socket.SOCK_DGRAM)))
                ends[-1].bind((host.address, 0))
                ends[-1].settimeout(5)
            trips: list[float] = []
            while len(trips) < PROBES and sum(trips) < PROBE_SECONDS:
                began = time.perf_counter()
                for sender, receiver in (ends, ends[::-1]):
                    sender.sendto(b"?", receiver.getsockname())
                    receiver.recv(1)
                trips.append(time.perf_counter() - began)
        return statistics.median(trips) * 1000


def divert(host: Host, others: Sequence[Host], stack: ExitStack) -> int:
    """The descriptor of a device that gets all that the host sends to the others."""
    with inside(host):
        device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
        stack.callback(os.close, device)
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", DEVICE.encode(), IFF_TUN | IFF_NO_PI))
    run("ip", "-n", host.name, "link", "set", DEVICE, "mtu", str(MTU), "up")
    for other in others:
        run("ip", "-n", host.name, "route", "add", other.address, "dev", DEVICE, "src", host.address)
    return device


@contextmanager
def delay_line(hosts: Sequence[Host]) -> Iterator[DelayLine]:
    with ExitStack() as stack:
        program = stack.enter_context(tempfile.TemporaryDirectory(prefix="trefoil-bench-")) + "/delay_line"
        run("gcc", "-O2", "-Wall", "-o", program, str(Path(__file__).with_suffix(".c")))
        devices = [divert(host, [other for other in hosts if other is not host], stack) for host in hosts]
        words = [word for device, host in zip(devices, hosts) for word in (str(device), host.address)]
        process = stack.enter_context(
            subprocess.Popen([program, *words], stdin=subprocess.PIPE, bufsize=0, pass_fds=devices))
        with suppress(PermissionError):  # A network does not wait for a busy server's core.
            os.sched_setscheduler(process.pid, os.SCHED_FIFO, os.sched_param(1))
        yield DelayLine(process, hosts)
        if process.poll() is not None:
            sys.exit(f"the delay line exited with {process.returncode}")

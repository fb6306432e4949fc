"""Measures a standby's lag, its highest write rate, a switchover and a promotion, with two clusters of three nodes."""
import argparse
import json
import os
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from backup import BATCH, MODELS, Model, address, load
from servers import call
from sizing import LAUNCHED, Figures, Node, cluster, show, wait

LAG_TARGET, TAKEOVER_TARGET = 3, 10
STEADY_RATES = {"keys": 10_000, "assertions": 1000, "timeseries": 20_000}
BURSTS = {"keys": 1_000_000, "assertions": 50_000, "timeseries": 2_000_000}
STEADY_SECONDS = 20
FRESH = 100_000_000  # Items from this number on are not among those that were loaded first.
CLAIM = b'{"subject":"probe/%d","predicate":"is","object":{"Text":"x"},"confidence":0.5}'


@dataclass
class Probe:
    """Writes a numbered mark in one model, and tells whether a cluster has it."""
    write: Callable[[Node, int], bool]
    has: Callable[[Node, int], bool]


PROBES = {
    "keys": Probe(
        lambda node, n: call(node.ports["resp"], "SET", f"probe:{n}", "x") == "OK",
        lambda node, n: call(node.ports["resp"], "GET", f"probe:{n}") == "x"),
    "assertions": Probe(
        lambda node, n: node.call("api", "/v1/assertions", CLAIM % n)[0] < 300,
        lambda node, n: b"winner" in node.call("api", f"/v1/query?subject=probe/{n}")[1]),
    "timeseries": Probe(
        lambda node, n: node.call("line-protocol", "/write?db=bench", b"probe v=1 %d" % n)[0] < 300,
        lambda node, n: b"values" in node.call(
            "line-protocol", f"/query?db=bench&q=SELECT+v+FROM+probe+WHERE+time={n}")[1]),
}


@dataclass
class Site:
    program: str
    nodes: list[Node]
    repository: str

    def verb(self, *arguments: str) -> list[str]:
        return [self.program, *arguments, "--node", address(self.nodes)]

    def archive(self) -> list[str]:
        return self.verb("backup", "archive", "--to", self.repository)

    def standby(self, verb: str, source: "Site", *options: str) -> list[str]:
        return self.verb("standby", verb, "--from", source.repository, *options)


@contextmanager
def service(command: list[str]) -> Iterator[subprocess.Popen[bytes]]:
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.kill()


def seconds_of(command: list[str]) -> float:
    began = time.monotonic()
    if (ended := subprocess.run(command, capture_output=True, text=True)).returncode != 0:
        sys.exit(f"{' '.join(command[1:3])}: {ended.stderr}")
    return time.monotonic() - began


def lag(model: str, source: Site, standby: Site, deadline: float = 600) -> float:
    """From a write's acknowledgement until a read on the standby returns it."""
    probe, mark = PROBES[model], time.time_ns()
    wait(f"a write of {model}", lambda: probe.write(source.nodes[0], mark))
    began = time.monotonic()
    wait(f"the standby's {model}", lambda: probe.has(standby.nodes[0], mark), deadline)
    return time.monotonic() - began


def steady_batches(model: Model, first: int) -> list[bytes]:
    return list(model.batches(range(first, first + STEADY_RATES[model.name] * STEADY_SECONDS, BATCH)))


def pace(nodes: list[Node], model: Model, batches: list[bytes]) -> None:
    began = time.monotonic()
    for turn, batch in enumerate(batches):
        time.sleep(max(0.0, began + turn * BATCH / STEADY_RATES[model.name] - time.monotonic()))
        model.send(nodes, 0, [batch])


def steady_lags(source: Site, standby: Site) -> Figures:
    """The longest lag of each model while all three are written."""
    batches = [steady_batches(model, FRESH) for model in MODELS]
    until = time.monotonic() + STEADY_SECONDS

    def longest(model: str) -> float:
        lags = []
        while time.monotonic() < until:
            lags.append(lag(model, source, standby))
        return max(lags)

    with ThreadPoolExecutor(2 * len(MODELS)) as pool:
        loads = [pool.submit(pace, source.nodes, model, own) for model, own in zip(MODELS, batches)]
        lags = {f"lag of {model} s": seconds for model, seconds in zip(PROBES, pool.map(longest, PROBES))}
        for each in loads:
            each.result()
    return lags


def apply_rates(source: Site, standby: Site, follower: subprocess.Popen[bytes]) -> Figures:
    """Both clusters share the cores, so they take turns: the follower waits while the source takes a burst."""
    rates: Figures = {}
    for model in MODELS:
        count = BURSTS[model.name]
        batches = list(model.batches(range(2 * FRESH, 2 * FRESH + count, BATCH)))
        follower.send_signal(signal.SIGSTOP)
        began = time.monotonic()
        with ThreadPoolExecutor(4) as pool:
            for sent in [pool.submit(model.send, source.nodes, client, batches[client::4]) for client in range(4)]:
                sent.result()
        rates[f"source takes {model.name}/s"] = count / (time.monotonic() - began)
        mark = time.time_ns()
        PROBES[model.name].write(source.nodes[0], mark)
        await_archived(source)
        follower.send_signal(signal.SIGCONT)
        rates[f"standby applies {model.name}/s"] = count / seconds_until(PROBES[model.name], standby, mark)
    return rates


def seconds_until(probe: Probe, site: Site, mark: int) -> float:
    began = time.monotonic()
    wait("the standby", lambda: probe.has(site.nodes[0], mark), 600, pause=0.1)
    return time.monotonic() - began


def await_archived(site: Site) -> None:
    began = time.monotonic()

    def is_archived() -> bool:
        check = [site.program, "backup", "check", "--from", site.repository, "-o", "json"]
        elapsed = time.monotonic() - began
        behind = json.loads(subprocess.run(check, capture_output=True).stdout or b"{}").get("lag_seconds")
        return behind is not None and behind < elapsed

    wait("the archive", is_archived, 600, pause=0.5)


def write_pause(sites: list[Site], action: Callable[[], object]) -> float:
    """The longest time without an acknowledgement in any model, for clients that try both clusters in turn."""
    done = threading.Event()

    def longest(model: str) -> float:
        last, pause, turn = time.monotonic(), 0.0, 0
        while not done.is_set() or time.monotonic() - last > 0.1:
            if PROBES[model].write(sites[turn % 2].nodes[0], time.time_ns()):
                pause, last = max(pause, time.monotonic() - last), time.monotonic()
            else:
                turn += 1
            time.sleep(0.01)
        return pause

    with ThreadPoolExecutor(len(PROBES)) as pool:
        pauses = pool.map(longest, PROBES)
        try:
            action()
        finally:
            done.set()
        return max(pauses)


def measure(program: str, items: int, has_rates: bool) -> Figures:
    with ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="trefoil-bench-"))
        east = Site(program, stack.enter_context(cluster(program)), f"{folder}/east")
        west = Site(program, stack.enter_context(cluster(program)), f"{folder}/west")
        for model in MODELS:
            load(east.nodes, model, max(1, round(items * model.share / BATCH)) * BATCH)
        began = time.monotonic()
        stack.enter_context(service(east.archive()))
        follower = stack.enter_context(service(west.standby("follow", east)))
        lag("keys", east, west, deadline=3600)
        figures: Figures = {"items": items, "backup and first copy s": time.monotonic() - began}
        figures |= steady_lags(east, west)
        figures |= apply_rates(east, west, follower) if has_rates else {}

        switchover = west.standby("switchover", east, "--to", west.repository, "--active", address(east.nodes))
        figures["switchover pause s"] = write_pause([east, west], lambda: seconds_of(switchover))

        archiver = stack.enter_context(service(west.archive()))
        stack.enter_context(service(east.standby("follow", west)))
        for name in PROBES:
            lag(name, west, east)
        archiver.kill()
        for node in west.nodes:
            node.kill()
        figures["promotion s"] = seconds_of(east.standby("promote", west, "--yes"))
        if not all(probe.write(east.nodes[0], time.time_ns()) for probe in PROBES.values()):
            sys.exit("the promoted cluster refuses a write")
    return figures


def main() -> None:
    parser = argparse.ArgumentParser(prog="./build.sh bench standby")
    parser.add_argument("sizes", nargs="*", type=int, default=[500_000, 5_000_000], metavar="ITEMS",
                        help="keys, claims and points together (500000 5000000)")
    parser.add_argument("--program", default=LAUNCHED, help="what is measured, if not the launcher's build")
    options = parser.parse_args()
    if not all(0 < size <= FRESH for size in options.sizes):
        parser.error(f"ITEMS must be from 1 to {FRESH}")
    if options.program == LAUNCHED:
        subprocess.run(["./trefoil", "--version"], stdout=subprocess.DEVNULL, check=True)  # Builds on first use.

    shares = ", ".join(f"{model.share:.0%} {model.name}" for model in MODELS)
    rates = ", ".join(f"{rate} {name}" for name, rate in STEADY_RATES.items())
    print(f"Items: {shares}. The lag is the longest in {STEADY_SECONDS} s of writing, a second,\n"
          f"{rates}. Targets: lag {LAG_TARGET} s, pause and promotion {TAKEOVER_TARGET} s.")
    rows: list[Figures] = []
    for size in sorted(options.sizes):
        rows.append(measure(options.program, size, has_rates=not rows))
        show("standby", rows[-1])

    path = Path(time.strftime("bench/results/standby-%Y%m%d-%H%M%S.json"))
    path.write_text(json.dumps({"rows": rows, "load": os.getloadavg()[0]}, indent=1) + "\n")
    print(f"raw numbers in {path}")


if __name__ == "__main__":
    main()

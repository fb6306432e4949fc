"""Writes to three nodes with a shard per machine and to three with one shard, and compares their CPU per write."""
import argparse
import json
import os
import shutil
import statistics
import subprocess
import sys
import time
from pathlib import Path

from servers import call, cpu_seconds
from sizing import LAUNCHED, Node, cluster

CLIENTS = 16
CPU_BAR = 1.2
WRITES = {1: 10_000, 16: 100_000}  # Of each generator, by pipeline depth.


def owner_of(tag: str, port: int) -> int:
    answer = call(port, "SET", f"{{{tag}}}", "")
    return int(answer.rpartition(":")[2]) if answer.startswith("MOVED") else port


def targets(nodes: list[Node]) -> list[tuple[str, int]]:
    """Three hash tags with their primaries' ports: one at each primary if there are three."""
    owners = [(str(tag), owner_of(str(tag), nodes[0].ports["resp"])) for tag in range(64)]
    spread = list({port: (tag, port) for tag, port in owners}.values())
    return spread if len(spread) == len(nodes) else owners[:len(nodes)]


def cost(nodes: list[Node], depth: int, count: int) -> list[float]:
    """Each node's microseconds of CPU per write to the cluster, lowest first."""
    commands = [["redis-benchmark", "-q", "-p", str(port), "-c", str(CLIENTS), "-P", str(depth), "-r", "100000",
                 "-n", str(WRITES[depth]), "SET", f"{{{tag}}}:__rand_int__", "x" * 64]
                for tag, port in targets(nodes)[:count]]
    before = [cpu_seconds([node.process.pid]) for node in nodes]
    generators = [subprocess.Popen(command, stdout=subprocess.DEVNULL) for command in commands]
    if any([generator.wait() for generator in generators]):
        sys.exit("redis-benchmark failed")
    writes = WRITES[depth] * len(commands)
    return sorted((cpu_seconds([node.process.pid]) - start) * 1e6 / writes for node, start in zip(nodes, before))


def measure(program: str, rounds: int) -> dict[str, list[list[float]]]:
    """Both clusters run throughout and take turns. The first two rounds warm them up."""
    found: dict[str, list[list[float]]] = {}
    with cluster(program, "--shards", "auto") as spread, cluster(program, "--sharded") as single:
        cases = [("--shards auto", spread, 3), ("--sharded", single, 3), ("--sharded", single, 1)]
        for number in range(-2, rounds):
            for depth in WRITES:
                for form, nodes, generators in cases:
                    figures = cost(nodes, depth, generators)
                    if number >= 0:
                        found.setdefault(f"-P {depth}, {form}, {generators * CLIENTS} clients", []).append(figures)
    return found


def main() -> None:
    parser = argparse.ArgumentParser(prog="./build.sh bench shards", description=__doc__)
    parser.add_argument("--rounds", type=int, default=5, help="rounds after the warm-up (default: 5)")
    parser.add_argument("--program", default=LAUNCHED, help="what is measured, if not the launcher's build")
    options = parser.parse_args()
    if options.rounds < 1:
        parser.error("--rounds must be at least 1")
    if options.program != LAUNCHED and not shutil.which(options.program):
        parser.error(f"--program: {options.program} is not a program")
    subprocess.run(["./trefoil" if options.program == LAUNCHED else options.program, "--version"], check=True)
    found = measure(os.path.realpath(shutil.which(options.program) or LAUNCHED), options.rounds)
    print("microseconds of CPU per write, medians")
    totals = {name: statistics.median([sum(figures) for figures in rounds]) for name, rounds in found.items()}
    for name, rounds in found.items():
        nodes = " / ".join(f"{statistics.median(column):.2f}" for column in zip(*rounds))
        print(f"{name:<34} by node {nodes}, together {totals[name]:.2f}")
    for depth in WRITES:
        spread, single = (totals[f"-P {depth}, {form}, {3 * CLIENTS} clients"]
                          for form in ("--shards auto", "--sharded"))
        print(f"-P {depth}: three shards need {spread / single:.2f} times the CPU of one; the target is {CPU_BAR}")
    Path(time.strftime("bench/results/shards-%Y%m%d-%H%M%S.json")).write_text(json.dumps(found, indent=1) + "\n")


if __name__ == "__main__":
    main()

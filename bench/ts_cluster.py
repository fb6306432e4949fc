"""Time series on one node and on three that all keep every point, in turn: durable ingest per copy."""
import argparse, itertools, json, os, shutil, signal, statistics, subprocess, sys, tempfile, time

from servers import all_free
from sizing import LAUNCHED
from ts_load import batches, ingest
from ts_servers import Server, Trefoil

NODES, SHARDS, BAR = 3, 12, 0.6


def arguments():
    parser = argparse.ArgumentParser(prog="./build.sh bench ts-cluster")
    parser.add_argument("points", nargs="?", type=int, default=1_000_000, help="points of four fields, a multiple of the batch (1000000)")
    parser.add_argument("--batch", type=int, default=5000, help="lines of a write (5000)")
    parser.add_argument("--connections", type=int, default=6, help="writes under way at a time (6)")
    parser.add_argument("--rounds", type=int, default=3, help="how often each is measured, in turn (3)")
    parser.add_argument("--program", default=LAUNCHED, help="what is measured, if not the launcher's build")
    return parser.parse_args()


class Member(Server):
    """One of the nodes of a cluster file, which says where it listens."""

    def __init__(self, folder, program, file, name, port):
        super().__init__(folder)
        self.port = port
        self.command = [program, "serve", "--cluster-file", file, "--node-id", name, "--timeseries", "true", "--assertions", "false", "--data-dir", os.path.join(folder, "data")]


class Cluster:
    """Three nodes, each of which keeps all shards; a write is answered when two have it."""

    name = "three nodes"

    def __init__(self, folder, program):
        os.makedirs(folder)
        first = next(port for port in range(20100, 20900, 12) if all_free(port) and all_free(port + 6))
        file, self.members = os.path.join(folder, "cluster.toml"), []
        with open(file, "w") as out:
            out.write(f'node_id = "node0"\nreplication_mode = "Quorum"\nreplication_factor = {NODES}\nshard_count = {SHARDS}\n')
            for node in range(NODES):
                base = first + 4 * node
                shards = [[shard for shard in range(SHARDS) if (shard % NODES == node) == own] for own in (True, False)]
                out.write(f'\n[[nodes]]\nid = "node{node}"\naddress = "127.0.0.1:{base}"\nresp_port = {base + 1}\nrpc_port = {base + 2}\n')
                out.write(f"api_port = {base + 3}\nshards = {shards[0]}\nreplica_shards = {shards[1]}\n")
                self.members.append(Member(os.path.join(folder, f"node{node}"), program, file, f"node{node}", base))
        self._turn = itertools.cycle(member.port for member in self.members)

    @property
    def port(self):
        """Of the next node in turn: connections are spread over all."""
        return next(self._turn)


def measure(name, server, members, made, options):
    for member in members:
        member.start()
        member.ask("CREATE DATABASE bench")
    began, spent = time.perf_counter(), sum(member.seconds() for member in members)
    ingest(server, made, options.connections)
    took = time.perf_counter() - began
    for member in members:  # the third copy of the last writes may still be on its way
        deadline = time.monotonic() + 60
        while (count := member.ask("SELECT count(usage_user) FROM cpu")["results"][0]["series"][0]["values"][0][1]) != options.points:
            if time.monotonic() > deadline:
                sys.exit(f"{name}: a node has {count} of {options.points} points")
            time.sleep(0.1)
    copies = options.points * len(members)
    figures = {"points per s": options.points / took, "copies per s": copies / took, "us per copy": (sum(member.seconds() for member in members) - spent) / copies * 1e6}
    for member in members:
        member.stop(signal.SIGKILL)
    print(f"{name}: {figures}, load {os.getloadavg()[0]:.1f}", flush=True)
    return figures


def main():
    options = arguments()
    if options.program == LAUNCHED:
        subprocess.run(["./trefoil", "--version"], capture_output=True)  # builds on first use
    folder, made, found = tempfile.mkdtemp(prefix="trefoil-bench-"), batches(options.points, options.batch), {"one node": [], "three nodes": []}
    running = []
    try:
        for turn in range(options.rounds):
            one = Trefoil(os.path.join(folder, f"one{turn}"), options.program)
            running.append(one)
            found["one node"].append(measure("one node", one, [one], made, options))
            three = Cluster(os.path.join(folder, f"three{turn}"), options.program)
            running.extend(three.members)
            found["three nodes"].append(measure("three nodes", three, three.members, made, options))
    finally:
        for server in running:
            server.stop(signal.SIGKILL)
        shutil.rmtree(folder, ignore_errors=True)
    median = {name: {key: statistics.median(figures[key] for figures in rounds) for key in rounds[0]} for name, rounds in found.items()}
    one, three = median["one node"], median["three nodes"]
    print(f"\n{options.points} points of four fields, batches of {options.batch} over {options.connections} connections, medians of {options.rounds}")
    print(f"{'what':<28}{'one node':>12}{'three nodes':>12}{'ratio':>8}  bar")
    for key, bar in (("points per s", ""), ("copies per s", f"ratio >= {BAR}"), ("us per copy", "")):
        print(f"{key:<28}{one[key]:>12.2f}{three[key]:>12.2f}{three[key] / one[key]:>8.2f}  {bar}")
    os.makedirs("bench/results", exist_ok=True)
    path = time.strftime("bench/results/ts-cluster-%Y%m%d-%H%M%S.json")
    with open(path, "w") as out:
        json.dump({"options": vars(options), "rounds": found}, out, indent=1)
    print(f"raw numbers in {path}")


if __name__ == "__main__":
    main()

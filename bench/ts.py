"""Time series on one node, influxd and Trefoil in turn: durable ingest, disk, aggregates, restart. bench/README.md says how to read it."""
import argparse, http.client, itertools, json, os, random, shutil, signal, statistics, subprocess, sys, tempfile, threading, time, urllib.parse

from servers import free_port

LAUNCHED = "artifacts/launcher/current/trefoil"
HOSTS, STEP_NS, START_NS = 100, 10 * 10**9, 1_700_000_000 * 10**9
FIELDS = ["usage_user", "usage_system", "usage_idle", "usage_iowait"]
# What is asked, and the bar of Trefoil's answer in ms over a million points.
QUESTIONS = {
    "count": ("SELECT count(usage_user) FROM cpu", 10),
    "mean": ("SELECT mean(usage_user) FROM cpu", 30),
    "mean by host": ("SELECT mean(usage_user) FROM cpu GROUP BY host", 150),
    "mean by hour": ("SELECT mean(usage_user) FROM cpu WHERE time >= {from}ns AND time < {to}ns GROUP BY time(1h)", None),
    "max by host and hour": ("SELECT max(usage_idle) FROM cpu WHERE time >= {from}ns AND time < {to}ns GROUP BY time(1h), host", None),
    "one host by minute": ("SELECT mean(usage_user) FROM cpu WHERE host = 'host_42' AND time >= {from}ns AND time < {to}ns GROUP BY time(1m)", None),
}


def arguments():
    parser = argparse.ArgumentParser(prog="./build.sh bench ts")
    parser.add_argument("points", nargs="?", type=int, default=1_000_000, help="points of four fields, a multiple of the batch (1000000)")
    parser.add_argument("--batch", type=int, default=5000, help="lines of a write (5000)")
    parser.add_argument("--connections", type=int, default=4, help="writes under way at a time (4)")
    parser.add_argument("--rounds", type=int, default=7, help="how often each question is asked (7)")
    parser.add_argument("--program", default=LAUNCHED, help="what is measured, if not the launcher's build")
    options = parser.parse_args()
    if options.points <= 0 or options.points % options.batch or options.batch % HOSTS:
        parser.error("points must be a multiple of the batch, and the batch of 100")
    return options


def batches(options):
    """The same for both servers: a hundred hosts in turn, every ten seconds, four gauges that wander by hundredths."""
    draw, made = random.Random(2026), []
    gauges = [[draw.uniform(0, 100) for _ in FIELDS] for _ in range(HOSTS)]
    for first in range(0, options.points, options.batch):
        lines = []
        for point in range(first, first + options.batch):
            host, gauge = point % HOSTS, gauges[point % HOSTS]
            for field in range(len(FIELDS)):
                gauge[field] = min(100.0, max(0.0, gauge[field] + draw.gauss(0, 0.5)))
            values = ",".join(f"{name}={value:.2f}" for name, value in zip(FIELDS, gauge))
            lines.append(f"cpu,host=host_{host},region=eu-{host % 3} {values} {START_NS + point // HOSTS * STEP_NS}")
        made.append("\n".join(lines).encode())
    return made


class Server:
    """A process in a directory, with what both servers have in common."""

    def __init__(self, folder):
        self.folder, self.process = folder, None
        os.makedirs(folder)

    def start(self):
        """Starts it; returns the seconds until it answers a query."""
        began = time.monotonic()
        with open(os.path.join(self.folder, "log"), "a") as log:
            self.process = subprocess.Popen(self.command, stdout=log, stderr=subprocess.STDOUT)
        while True:
            if self.process.poll() is not None:
                with open(os.path.join(self.folder, "log")) as log:
                    sys.exit("the server ended:\n" + "".join(log.readlines()[-20:]))
            try:
                if "results" in self.ask("SHOW DATABASES"):
                    return time.monotonic() - began
            except (OSError, http.client.HTTPException):
                pass
            time.sleep(0.01)

    def stop(self, sig=signal.SIGTERM):
        if self.process is not None:
            self.process.send_signal(sig)
            self.process.wait(120)
            self.process = None

    def ask(self, question):
        link = http.client.HTTPConnection("127.0.0.1", self.port, timeout=300)
        link.request("POST", "/query?db=bench&epoch=ns", urllib.parse.urlencode({"q": question}), {"Content-Type": "application/x-www-form-urlencoded"})
        answer = json.loads(link.getresponse().read())
        link.close()
        return answer

    def seconds(self):
        with open(f"/proc/{self.process.pid}/stat") as stat:
            user, system = stat.read().rsplit(")", 1)[1].split()[11:13]
        return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")

    def memory(self):
        with open(f"/proc/{self.process.pid}/status") as status:
            return next(int(line.split()[1]) / 1024 for line in status if line.startswith("VmRSS:"))

    def disk(self, *directories):
        found = itertools.chain.from_iterable(os.walk(os.path.join(self.folder, directory)) for directory in directories)
        return sum(os.stat(os.path.join(at, name)).st_blocks * 512 for at, _, names in found for name in names)


class Influx(Server):
    name = "influxd"

    def __init__(self, folder):
        super().__init__(folder)
        self.port = free_port()
        file = os.path.join(folder, "influxdb.conf")
        with open(file, "w") as out:
            # As shipped, but for how soon it compacts what has gone quiet: its disk is measured at its best.
            out.write(f"""reporting-disabled = true
bind-address = "127.0.0.1:{self.port + 1}"
[meta]
  dir = "{folder}/meta"
[data]
  dir = "{folder}/data"
  wal-dir = "{folder}/wal"
  query-log-enabled = false
  cache-snapshot-write-cold-duration = "5s"
  compact-full-write-cold-duration = "5s"
[http]
  bind-address = "127.0.0.1:{self.port}"
  log-enabled = false
[monitor]
  store-enabled = false
""")
        self.command = ["influxd", "-config", file]

    def settle(self):
        """Until nothing has changed for fifteen seconds; returns the bytes of its points. Its log keeps the last segment, which does not count."""
        last, since = 0, time.monotonic()
        while time.monotonic() - since < 15:
            now = self.disk("data")
            last, since = now, since if now == last else time.monotonic()
            time.sleep(0.5)
        return last


class Trefoil(Server):
    name = "trefoil"

    def __init__(self, folder, program):
        super().__init__(folder)
        base = free_port()
        self.port = base + 5
        self.command = [program, "serve", "--timeseries", "true", "--assertions", "false", "--data-dir", os.path.join(folder, "data")]
        for offset, key in enumerate(["resp-port", "api-port", "gateway-port", "rpc-port", "swim-port", "line-protocol-port"]):
            self.command += ["--" + key, str(base + offset)]

    def settle(self):
        """A clean stop seals everything."""
        self.stop()
        self.start()
        return self.disk("data/db/ts")


def ingest(server, made, connections):
    turn, failures = iter(made), []
    lock = threading.Lock()

    def work():
        link = http.client.HTTPConnection("127.0.0.1", server.port, timeout=60)
        while not failures:
            with lock:
                body = next(turn, None)
            if body is None:
                return
            while True:
                link.request("POST", "/write?db=bench", body)
                answer = link.getresponse()
                text = answer.read()
                if answer.status < 500:
                    break
                time.sleep(0.1)
            if answer.status != 204:
                failures.append(f"{server.name} answered {answer.status}: {text[:300]}")

    workers = [threading.Thread(target=work) for _ in range(connections)]
    for worker in workers:
        worker.start()
    for worker in workers:
        worker.join()
    if failures:
        sys.exit(failures[0])


def ask_all(server, options):
    """Medians in ms, and the answers."""
    span = {"from": START_NS, "to": START_NS + options.points // HOSTS * STEP_NS}
    times, answers = {}, {}
    for name, (question, _) in QUESTIONS.items():
        question = question.replace("{from}", str(span["from"])).replace("{to}", str(span["to"]))
        took = []
        for _ in range(options.rounds + 1):
            began = time.perf_counter()
            answers[name] = server.ask(question)
            took.append((time.perf_counter() - began) * 1000)
        times[name] = statistics.median(took[1:])
    return times, answers


def measure(server, made, options):
    server.start()
    server.ask("CREATE DATABASE bench")
    began, spent = time.perf_counter(), server.seconds()
    ingest(server, made, options.connections)
    took = time.perf_counter() - began
    figures = {"points per s": options.points / took, "server us per point": (server.seconds() - spent) / options.points * 1e6, "rss MiB": server.memory()}
    server.stop(signal.SIGKILL)
    figures["restart after kill s"] = server.start()
    figures["bytes per point"] = server.settle() / options.points
    figures["ms"], answers = ask_all(server, options)
    server.stop()
    return figures, answers


def numbers(answer):
    """An answer's numbers, rounded: sums depend on their order."""
    if isinstance(answer, dict):
        return {key: numbers(value) for key, value in answer.items()}
    return [numbers(value) for value in answer] if isinstance(answer, list) else float(f"{answer:.9g}") if isinstance(answer, float) else answer


def report(options, found):
    theirs, ours = found["influxd"], found["trefoil"]
    print(f"\n{options.points} points of four fields, batches of {options.batch} over {options.connections} connections; load {os.getloadavg()[0]:.1f}")
    print(f"{'what':<28}{'influxd':>12}{'trefoil':>12}{'ratio':>8}  bar")

    def line(name, key, bar):
        print(f"{name:<28}{theirs[key]:>12.2f}{ours[key]:>12.2f}{ours[key] / theirs[key]:>8.2f}  {bar}")

    line("durable ingest, points/s", "points per s", "ratio >= 2")
    line("  processor us per point", "server us per point", "")
    line("bytes per point", "bytes per point", "ratio <= 0.6")
    line("memory after it, MiB", "rss MiB", "")
    line("restart after kill -9, s", "restart after kill s", "")
    for name, (_, bar) in QUESTIONS.items():
        print(f"{name + ', ms':<28}{theirs['ms'][name]:>12.2f}{ours['ms'][name]:>12.2f}{ours['ms'][name] / theirs['ms'][name]:>8.2f}  {f'<= {bar} ms' if bar else ''}")
    os.makedirs("bench/results", exist_ok=True)
    path = time.strftime("bench/results/ts-%Y%m%d-%H%M%S.json")
    with open(path, "w") as out:
        json.dump({"options": vars(options), "figures": found}, out, indent=1)
    print(f"raw numbers in {path}")


def main():
    options = arguments()
    if options.program == LAUNCHED:
        subprocess.run(["./trefoil", "--version"], capture_output=True)  # builds on first use
    folder, made, found, answers = tempfile.mkdtemp(prefix="trefoil-bench-"), batches(options), {}, {}
    servers = [Influx(os.path.join(folder, "influxd")), Trefoil(os.path.join(folder, "trefoil"), options.program)]
    try:
        for server in servers:
            found[server.name], answers[server.name] = measure(server, made, options)
            print(f"{server.name}: {found[server.name]}", flush=True)
        for name in QUESTIONS:
            if numbers(answers["influxd"][name]) != numbers(answers["trefoil"][name]):
                sys.exit(f"the answers to '{name}' differ")
        report(options, found)
    finally:
        for server in servers:
            server.stop()
        shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    main()

"""redis-server and Trefoil in turn under redis-benchmark: medians, ratios, raw numbers. bench/README.md says how to read it."""
import argparse, http.client, json, os, platform, shutil, socket, statistics, subprocess, sys, tempfile, threading, time

CLIENTS, KEYS = 50, 1000000
REQUESTS = {1: 100000, 16: 1000000, 64: 2000000}
LOG_BARS = {"SET": {1: 1.0, 16: 1.0, 64: 1.0}}  # append-only, synced every second
BARS = {"SET": {1: 1.0, 16: 1.3, 64: 1.5}, "GET": {1: 1.0, 16: 1.05, 64: 1.2}}
TLS_BAR, OVERHEAD_BAR = 0.9, 0.97
USER, PASSWORD = "bench", "bench-password"


def arguments():
    parser = argparse.ArgumentParser(prog="./build.sh bench kv")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--sizes", default="16,256", help="value sizes in bytes")
    parser.add_argument("--pipelines", default="1,16,64")
    parser.add_argument("--tests", default="SET,GET,INCR,HSET,MSET")
    parser.add_argument("--scale", type=float, default=1.0, help="factor on the number of requests")
    parser.add_argument("--log", default="off", choices=["off", "everysec", "always"], help="append-only log of both servers")
    parser.add_argument("--trefoil", default="", help="command that serves on PORT (in the text) instead of ./trefoil serve")
    parser.add_argument("--tls", action="store_true", help="compare with Valkey, both over TLS")
    parser.add_argument("--valkey", default="valkey-server", help="the program that --tls compares with; it must be built with TLS")
    parser.add_argument("--auth", action="store_true", help="compare Trefoil as an ACL user with Trefoil without credentials")
    parser.add_argument("--against", default="", metavar="PROGRAM",
                        help="compare with another build of trefoil, and scrape this one's metrics every second")
    options = parser.parse_args()
    if options.trefoil and (options.tls or options.auth or options.against):
        parser.error("--trefoil cannot be combined with --tls, --auth or --against")
    if options.against and (options.tls or options.auth):
        parser.error("--against cannot be combined with --tls or --auth")
    if options.tls and not options.auth:
        options.valkey = os.path.abspath(shutil.which(options.valkey) or parser.error(f"{options.valkey} not found: pass --valkey PATH"))
    return options


def free_port():
    for port in range(20100, 20900):
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) and all_free(port):
                return port
    sys.exit("no free port")


def all_free(base):
    """A Trefoil node listens on more than its RESP port; the bench gives it base..base+5."""
    for port in range(base, base + 6):
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                probe.bind(("127.0.0.1", port))
            except OSError:
                return False
    return True


class Server:
    def __init__(self, name, command, port, folder, flags):
        self.name, self.log = name, open(os.path.join(folder, name + ".log"), "w")
        self.flags = ["-p", str(port), *flags]  # of redis-cli and redis-benchmark
        self.process = subprocess.Popen(command, stdout=self.log, stderr=subprocess.STDOUT, cwd=folder if name in ("redis", "valkey") else None)

    def call(self, *words):
        return subprocess.run(["redis-cli", *self.flags, *words], capture_output=True, text=True).stdout.strip()

    def prepare(self):
        self.wait("PONG", "ping")
        if "cluster_slots_assigned:16384" not in self.call("cluster", "info"):
            self.must("cluster", "addslotsrange", "0", "16383")
        self.wait("cluster_state:ok", "cluster", "info")

    def must(self, *words):
        answer = self.call(*words)
        if answer != "OK":
            sys.exit(f"{self.name}: {' '.join(words[:2])} said {answer}")

    def wait(self, expected, *words):
        end = time.time() + 60
        while expected not in self.call(*words):
            if time.time() > end or self.process.poll() is not None:
                sys.exit(f"{self.name} did not start:\n{open(self.log.name).read()}")
            time.sleep(0.1)

    def cpu(self):
        with open(f"/proc/{self.process.pid}/stat") as stat:
            fields = stat.read().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def stop(self):
        self.process.terminate()
        try:
            self.process.wait(20)
        except subprocess.TimeoutExpired:
            self.process.kill()


def log_policy(options):
    return "everysec" if options.log == "off" else options.log


def reference_command(options, port, folder, certs):
    command = [options.valkey if certs else "redis-server", "--port", "0" if certs else str(port), "--bind", "127.0.0.1", "--cluster-enabled", "yes", "--save", "",
               "--appendonly", "no" if options.log == "off" else "yes", "--appendfsync", log_policy(options), "--dir", folder]
    return command + (["--tls-port", str(port), "--tls-cluster", "yes", "--tls-auth-clients", "no", "--tls-cert-file", f"{certs}/node.crt",
                       "--tls-key-file", f"{certs}/node.key", "--tls-ca-cert-file", f"{certs}/ca.crt"] if certs else [])


def trefoil_command(options, port, folder, certs):
    if options.trefoil:
        return options.trefoil.replace("PORT", str(port)).split()
    command = ["./trefoil", "serve", "--assertions", "false", "--timeseries", "false", "--data-dir", os.path.join(folder, f"trefoil-{port}"), "--save", "",
               "--appendonly", str(options.log != "off").lower(), "--appendfsync", log_policy(options)]
    for offset, key in enumerate(["resp-port", "api-port", "gateway-port", "rpc-port", "swim-port", "line-protocol-port"]):
        command += ["--" + key, str(port + offset)]
    return command + (["--certs-dir", certs] if certs else [])


def other_command(options: argparse.Namespace, port: int, folder: str, certs: None) -> list[str]:
    return [options.against, *trefoil_command(options, port, folder, certs)[1:]]


def scrape(port: int) -> None:
    """Until the server stops."""
    link = http.client.HTTPConnection("127.0.0.1", port)
    try:
        while True:
            link.request("GET", "/metrics")
            link.getresponse().read()
            time.sleep(1)
    except OSError:
        link.close()


def start(options, folder, servers):
    """Appends the baseline, then the server under test."""
    certs = os.path.join(folder, "certs", "127.0.0.1") if options.tls else None
    if certs:
        subprocess.run(["./trefoil", "cert", "init", "127.0.0.1", "--dir", os.path.dirname(certs)], check=True, stdout=subprocess.DEVNULL)
    baseline = ("open", trefoil_command) if options.auth else ("valkey" if certs else "redis", reference_command)
    baseline = ("other", other_command) if options.against else baseline
    for name, command in (baseline, ("trefoil", trefoil_command)):
        port = free_port()
        servers.append(Server(name, command(options, port, folder, certs), port, folder, ["--tls", "--cacert", f"{certs}/ca.crt"] if certs else []))
        servers[-1].prepare()
    if options.against:
        threading.Thread(target=scrape, args=[port + 1], daemon=True).start()
    if options.auth:  # key patterns and a category, so that every command is checked
        servers[1].must("acl", "setuser", USER, "on", ">" + PASSWORD, "~key:*", "~counter:*", "~myhash*", "+@all", "-@admin", "+config|get")
        servers[1].flags += ["--user", USER, "-a", PASSWORD]


def run(server, test, pipeline, size, scale):
    requests = max(1000, int(REQUESTS.get(pipeline, 1000000) * scale / (5 if test == "MSET" else 1)))
    before = server.cpu()
    command = ["redis-benchmark", *server.flags, "-n", str(requests), "-c", str(CLIENTS), "-P", str(pipeline), "-r", str(KEYS), "-d", str(size), "--csv"]
    # redis-benchmark's own MSET draws ten keys of ten slots, which no cluster takes, and its --cluster wants two nodes: the same with a tag.
    command += ["mset"] + ["key:{mset}:__rand_int__", "x" * size] * 10 if test == "MSET" else ["-t", test.lower()]
    output = subprocess.run(command, capture_output=True, text=True)
    lines = output.stdout.strip().splitlines()
    if len(lines) < 2:
        sys.exit(f"redis-benchmark against {server.name}: {output.stdout}{output.stderr}")
    fields = lines[-1].strip().rsplit('","', 7)  # the first field, the command, may hold anything
    return {"server": server.name, "test": test, "pipeline": pipeline, "size": size, "requests": requests, "rps": float(fields[1]),
            "p50_ms": float(fields[4]), "p99_ms": float(fields[6]), "cpu_us_per_request": (server.cpu() - before) / requests * 1e6}


def version(server):
    return " ".join(line for line in server.call("info", "server").splitlines() if line.startswith(("redis_version", "valkey_version")))


def main():
    options = arguments()
    folder = tempfile.mkdtemp(prefix="trefoil-bench-")
    raw, servers = [], []
    try:
        start(options, folder, servers)
        print(f"{platform.processor() or platform.machine()}, {os.cpu_count()} cores, load {os.getloadavg()[0]:.1f}; {version(servers[0])}", flush=True)
        for server in servers:  # one untimed pass: the JIT compiles, the key space fills
            for test in options.tests.split(","):
                run(server, test, 16, 16, options.scale)
        for turn in range(options.rounds):
            for size in map(int, options.sizes.split(",")):
                for pipeline in map(int, options.pipelines.split(",")):
                    for test in options.tests.split(","):
                        for server in servers if turn % 2 == 0 else reversed(servers):
                            raw.append({"round": turn, **run(server, test, pipeline, size, options.scale)})
            print(f"round {turn + 1} of {options.rounds} done, load {os.getloadavg()[0]:.1f}", flush=True)
    finally:
        for server in servers:
            server.stop()
        shutil.rmtree(folder, ignore_errors=True)
    report(options, raw, servers[0].name)


def report(options, raw, baseline):
    print(f"\n{'test':5} {'bytes':>5} {'-P':>3} {baseline + '/s':>10} {'trefoil/s':>10} {'ratio':>6} {'bar':>5} {'cpu µs':>13} {'p99 ms':>13}")
    missed, rows = 0, []
    for size in map(int, options.sizes.split(",")):
        for test in options.tests.split(","):
            for pipeline in map(int, options.pipelines.split(",")):
                def median(server, field):
                    return statistics.median(entry[field] for entry in raw if (entry["server"], entry["test"], entry["pipeline"], entry["size"]) == (server, test, pipeline, size))
                ratio = median("trefoil", "rps") / median(baseline, "rps")
                bar = OVERHEAD_BAR if options.auth or options.against else TLS_BAR if options.tls else {"off": BARS, "everysec": LOG_BARS}.get(options.log, {}).get(test, {}).get(pipeline)
                missed += bar is not None and ratio < bar
                rows.append({"test": test, "size": size, "pipeline": pipeline, f"{baseline}_rps": median(baseline, "rps"), "trefoil_rps": median("trefoil", "rps"), "ratio": ratio, "bar": bar})
                print(f"{test:5} {size:5} {pipeline:3} {median(baseline, 'rps'):10.0f} {median('trefoil', 'rps'):10.0f} {ratio:6.2f} {bar or '':>5} "
                      f"{median(baseline, 'cpu_us_per_request'):6.2f}/{median('trefoil', 'cpu_us_per_request'):<6.2f} {median(baseline, 'p99_ms'):6.2f}/{median('trefoil', 'p99_ms'):<6.2f}")
    os.makedirs("bench/results", exist_ok=True)
    path = time.strftime("bench/results/kv-%Y%m%d-%H%M%S.json")
    with open(path, "w") as out:
        shown = vars(options) | {"valkey": os.path.basename(options.valkey), "against": os.path.basename(options.against)}
        json.dump({"options": shown, "cores": os.cpu_count(), "medians": rows, "runs": raw}, out, indent=1)
    print(f"\n{missed} below their bar; raw numbers in {path}")


if __name__ == "__main__":
    main()

"""What a gateway adds to a request: the same request to a node and through a gateway in turn, so that both see the same machine."""
import argparse, itertools, json, os, shutil, socket, subprocess, sys, tempfile, time

from http_link import Link
from servers import free_port

LAUNCHED = "artifacts/launcher/current/trefoil"
BAR_US = 150
WARM_UP = 5000  # requests of each kind that are not timed: until then the compiler is at work


def arguments():
    parser = argparse.ArgumentParser(prog="./build.sh bench gateway")
    parser.add_argument("requests", nargs="?", type=int, default=20000, help="timed requests of each kind and way (20000)")
    parser.add_argument("--program", default=LAUNCHED, help="what is measured, if not the launcher's build")
    parser.add_argument("--before", help="an earlier build: its gateway is measured in turn with this one's, before the same nodes")
    return parser.parse_args()


class Resp:
    """One connection that says GET and awaits the answer."""

    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def call(self, command):
        self.socket.sendall(command)
        answer = self.socket.recv(4096)
        while not answer.endswith(b"\r\n"):
            answer += self.socket.recv(4096)
        return answer


def run(program, *words):
    done = subprocess.run([program, *words], capture_output=True, text=True)
    if done.returncode != 0:
        sys.exit(f"{' '.join(words)}: {done.stdout}{done.stderr}")
    return done.stdout


def compare(ways, requests):
    """Microseconds of each request, by way; in turn, so that a busy moment meets all, and each as often after each other: who was just busy is faster."""
    for _ in range(WARM_UP):
        for ask in ways:
            ask()
    times = [[] for _ in ways]
    orders = list(itertools.permutations(range(len(ways))))
    for turn in range(requests):
        for way in orders[turn % len(orders)]:
            began = time.perf_counter_ns()
            ways[way]()
            times[way].append((time.perf_counter_ns() - began) / 1000)
    return times


def percentile(values, share):
    return sorted(values)[int(len(values) * share)]


def await_gateway(port):
    until = time.monotonic() + 30
    while time.monotonic() < until:
        try:
            if Link(port).call(b"GET", b"/readyz")[0] == 200:
                return
        except OSError:
            pass
        time.sleep(0.05)
    sys.exit("the gateway does not get ready")


def start_gateway(program: str, seed: int) -> tuple[subprocess.Popen[bytes], int]:
    """The process and its RESP port, once it is ready; HTTP is one above."""
    port = free_port()
    command = ["./trefoil" if program == LAUNCHED else program, "gateway", "--seeds", f"127.0.0.1:{seed}", "--resp-port", str(port), "--gateway-port", str(port + 1)]
    gateway = subprocess.Popen(command, stdout=subprocess.DEVNULL)
    await_gateway(port + 1)
    return gateway, port


def measure(options, folder):
    up = run(options.program, "local", "up", "--nodes", "3", "--replicas", "0", "--dir", folder,
             "--set", "replication_ack=received", "--set", "require_signatures=false")
    base = int(next(line for line in up.splitlines() if line.startswith("base port ")).split()[-1])
    gateways = [start_gateway(program, base + 1) for program in (options.program, options.before) if program]
    try:
        through = [Resp(port) for _, port in gateways]
        through[0].call(b"SET key value\r\n")
        owner = next(node for node in (Resp(base + i) for i in (1, 2, 3)) if node.call(b"GET key\r\n").startswith(b"$"))
        claim = b'{"subject":"bench/gateway","predicate":"is","object":{"Integer":1},"confidence":0.9}'
        links = [Link(base + 101)] + [Link(port + 1) for _, port in gateways]
        if links[1].call(b"POST", b"/v1/assertions", claim)[0] not in (200, 201):
            sys.exit("the gateway did not take a claim")
        read = (b"GET", b"/v1/query?subject=bench/gateway")
        yield "GET (RESP)", compare([lambda way=way: way.call(b"GET key\r\n") for way in [owner, *through]], options.requests)
        yield "query (HTTP)", compare([lambda link=link: link.call(*read) for link in links], options.requests)
    finally:
        for gateway, _ in gateways:
            gateway.terminate()
            gateway.wait(30)
        run(options.program, "local", "down", "--dir", folder)


def main():
    options = arguments()
    if options.program == LAUNCHED:
        subprocess.run(["./trefoil", "--version"], capture_output=True)  # builds on first use
    folder = tempfile.mkdtemp(prefix="trefoil-bench-")
    results = {}
    try:
        print(f"{'':20}{'node':>10}{'gateway':>10}{'added':>10}{'p10 added':>11}{'p99 node':>12}{'p99 gateway':>13}   (microseconds)")
        for name, (direct, *ways) in measure(options, folder):
            for build, through in zip(("", " before"), ways):
                added, quiet = (percentile(through, share) - percentile(direct, share) for share in (0.5, 0.1))
                results[name + build] = {"direct_us": percentile(direct, 0.5), "gateway_us": percentile(through, 0.5), "added_us": added, "added_p10_us": quiet,
                                         "direct_p99_us": percentile(direct, 0.99), "gateway_p99_us": percentile(through, 0.99)}
                print(f"{name + build:20}{percentile(direct, 0.5):10.0f}{percentile(through, 0.5):10.0f}{added:10.0f}{quiet:11.0f}"
                      f"{percentile(direct, 0.99):12.0f}{percentile(through, 0.99):13.0f}   bar {BAR_US}: {'met' if added <= BAR_US else 'MISSED'}")
    finally:
        shutil.rmtree(folder, ignore_errors=True)
    os.makedirs("bench/results", exist_ok=True)
    path = f"bench/results/gateway-{time.strftime('%Y%m%d-%H%M%S')}.json"
    with open(path, "w") as file:
        json.dump({"requests": options.requests, "results": results}, file, indent=2)
    print(path)


if __name__ == "__main__":
    main()

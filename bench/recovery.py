"""Measures how nodes regain their copies under writes, on links of 1 Gbit/s."""
import json
import signal
import sys
import time
from argparse import ArgumentParser
from pathlib import Path
from typing import Any

import recovery_keys
import recovery_ranges
from kv_programs import peer

PARTS = ("keys", "claims", "year", "series")


def main() -> None:
    parser = ArgumentParser(prog="./build.sh bench recovery", description=__doc__)
    parser.add_argument("--only", nargs="+", choices=PARTS, default=PARTS, help="the parts to run (all)")
    parser.add_argument("--scales", nargs="+", type=float, default=[0.1, 1],
                        help="1 is 2 GB of keys, 5 million claims, 100 million points and a million series (0.1 and 1)")
    parser.add_argument("--peers", default="artifacts/peers", help="where Valkey is installed")
    program, options = sys.argv[1], parser.parse_args(sys.argv[2:])
    if min(options.scales) < 0.001:
        parser.error("a scale must be at least 0.001")
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # Stops the servers, as Ctrl-C does.
    rows: list[dict[str, Any]] = []
    for scale in options.scales:
        print(f"== scale {scale}", flush=True)
        found = []
        if "keys" in options.only:
            found += recovery_keys.run(program, peer("valkey", options.peers), scale, sys.stdout)
        if ranges := tuple(part for part in options.only if part != "keys"):
            found += recovery_ranges.run(program, scale, sys.stdout, ranges)
        rows += [{"scale": scale} | row for row in found]
    path = Path(time.strftime("bench/results/recovery-%Y%m%d-%H%M%S.json"))
    path.write_text(json.dumps(rows, indent=1) + "\n")
    print(f"raw numbers in {path}")


if __name__ == "__main__":
    main()

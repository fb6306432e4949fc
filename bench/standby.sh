#!/usr/bin/env bash
# Lag, promotion and switchover of a standby cluster; see docs/benchmarks.md. Options: bench/standby.sh --help
set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/.."
exec python3 bench/standby.py "$@"

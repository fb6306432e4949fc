#!/usr/bin/env bash
# A node with ten million series. Options: bench/series.sh --help
set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/.."
exec python3 bench/series.py "$@"

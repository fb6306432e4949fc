#!/usr/bin/env bash
# Claims on three default nodes, beside PostgreSQL. Options: bench/claims-peers.sh --help
set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/.."
exec python3 bench/claims_peers.py "$@"

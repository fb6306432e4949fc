#!/usr/bin/env bash
# Time and memory of backup and restore; see docs/operating/backup.md. Options: bench/backup.sh --help
set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/.."
exec python3 bench/backup.py "$@"

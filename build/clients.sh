#!/usr/bin/env bash
# Packs the TypeScript and Python clients for claims into a folder. It builds copies, so the checkout stays clean.
set -euo pipefail
out=$(mkdir -p "$1" && cd "$1" && pwd)
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
tar -c -C clients --exclude node_modules --exclude __pycache__ typescript python | tar -x -C "$work"
tee "$work/typescript/LICENSE" <LICENSE >"$work/python/LICENSE"
cd "$work/typescript"
npm ci --include=dev --prefer-offline --no-audit --no-fund --loglevel error >&2
node_modules/.bin/tsc
npm pack --loglevel error --pack-destination "$out" >&2
/usr/bin/python3 -m pip wheel --quiet --no-deps --no-index --no-build-isolation --wheel-dir "$out" "$work/python"

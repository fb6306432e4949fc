#!/usr/bin/env bash
# Claims on three default nodes, beside PostgreSQL. Options: bench/claims-peers.sh --help
set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/.."
dotnet build bench/ClaimPaths --configuration Release --verbosity quiet --nologo -p:RunAnalyzers=false >&2

# A script inside the package can import it by its name.
package=artifacts/claim-paths
mkdir -p "$package"
cp -r clients/typescript/{src,package.json,package-lock.json,tsconfig.json} bench/ClaimPaths/paths.mjs "$package"
npm ci --silent --include=dev --prefer-offline --no-audit --no-fund --prefix "$package"
"$package/node_modules/.bin/tsc" --project "$package"
exec python3 bench/claims_peers.py "$@"

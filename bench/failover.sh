#!/usr/bin/env bash
# How long writes pause when a primary is lost, beside Valkey with Sentinel, etcd and Redis Cluster; see docs/benchmarks.md.
# Usage: bench/failover.sh [ROUNDS] [standalone|sharded|peers|clients|once|steady|cluster]...
# TREFOIL_PROGRAM, an absolute path, selects another executable than that of ./trefoil.
set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/.."
table=bench/results/failover-$(date +%Y%m%d-%H%M%S).md
export TREFOIL_BENCH_ROUNDS=20 TREFOIL_BENCH_OUT=$PWD/$table
if [[ ${1:-} =~ ^[0-9]+$ ]]; then TREFOIL_BENCH_ROUNDS=$1 && shift; fi
if (($# == 0)); then set -- standalone sharded peers clients once steady cluster; fi
filter=()
for part in "$@"; do
    case $part in
        standalone | sharded | peers | clients | steady) filter+=(-method "*.PauseBench.${part^}*") ;;
        once) filter+=(-method '*.UnbrokenBench.*') ;;
        cluster) filter+=(-method '*.FailoverBench.*') ;;
        *) echo "no part '$part'; see the usage in $0" >&2 && exit 2 ;;
    esac
done
PATH=$PATH:$PWD/artifacts/peers/etcd/bin:$PWD/artifacts/deploy-tools/bin
if [[ " $* " == *" peers "* ]] && ! command -v etcd >/dev/null; then
    micromamba create --yes --quiet --prefix "$PWD/artifacts/peers/etcd" --channel conda-forge etcd >&2
fi
if [[ -z ${TREFOIL_PROGRAM:-} ]]; then
    ./trefoil --version >/dev/null # builds it as it is shipped, if need be
    export TREFOIL_PROGRAM=$PWD/artifacts/launcher/current/trefoil
fi
dotnet build tests/Cluster --configuration Release --verbosity quiet --nologo -p:RunAnalyzers=false
code=0
artifacts/bin/Cluster/release/Trefoil.Cluster -noLogo -noColor -explicit only -parallel none "${filter[@]}" || code=$?
cat "$table"
exit "$code"

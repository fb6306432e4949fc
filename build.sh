#!/usr/bin/env bash
# The one entry that people and CI use; './build.sh help' says what it does. Everything it writes is under artifacts/.
set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")"
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
export -n TREFOIL_PROGRAM TREFOIL_TEST_SEED # Nodes refuse unknown TREFOIL_ variables, so only test runners get them.

source build/times.sh
source build/tools.sh
source build/results.sh
source build/compile.sh
source build/packages.sh
source build/tiers.sh
source build/soak.sh
source build/fuzz.sh
source build/bench.sh

help() {
    cat <<'EOF'
usage: ./build.sh COMMAND

  check                 formatting, linters, the build with every analyzer as an error, architecture and tidy tests
  test                  the fast unit tests, a seed of each simulator scenario and 'demo --check'; needs only the SDK
  test PROJECT...       Unit: those unit tests alone; Cluster: the process tests that need only the SDK
  rest [PROJECT]...     what 'test' leaves out: slow unit tests, and all process tests on the native executable
  rest Functional|Fault one lane of the process tests
  interop [PROJECT]...  the part of 'rest' that needs outside programs, public test data, namespaces or loop mounts
  all [PROJECT]...      'test' and 'rest' in one run
  times                 the slowest tests and the time of each step, from the results in artifacts/tests
  tools                 installs now what 'check' and 'rest' would install
  format                puts the formatting right
  sim [OPTION]...       500 seeds of the simulator; options as 'trefoil sim --help' says
  model                 checks the fence and promise rules with spin; part of 'soak'
  fuzz [SECONDS]        every parser for so long (10), guided by coverage, under a memory cap of 1 GiB
  bench [NAME] [ARG]... a benchmark of bench/ ('kv', ...); without NAME, lists them
  soak [MINUTES]        all parts of the soak with new random choices, then new simulator seeds for so long (0)
  soak --part N         one part, with fixed seeds
  soak --list           the numbered parts, from tests/soak-parts.txt
  pack                  the .NET tool and the libraries as NuGet packages, in artifacts/packages
  pack-clients          the TypeScript and Python clients for claims, in artifacts/clients
  dist [PLATFORM]...    self-contained archives in artifacts/dist (linux-x64, linux-arm64, osx-arm64, win-x64)
  dist native           only this machine's
  check-install         runs the packed tool and a clone of HEAD outside the checkout, without root; part of 'soak'
  help                  this text

Tests end with 'N passed, N failed, N skipped'. TREFOIL_PROGRAM names another executable for the process tests.
'check', 'rest', 'soak', 'dist' and 'bench' install the Debian packages they miss when run as root, and name them otherwise.
'rest' and 'soak' also need helm, docker-compose, actionlint, weed and valkey-server 9.1, which micromamba installs if they are not on PATH.
'rest' and 'soak' build the last release from the git history, for the rolling upgrades.
'soak' installs Redis 8.8 too, unless TREFOIL_TEST_REDIS8 names its redis-server, and Kubernetes' control plane.
'bench kv' installs Valkey and Redis with micromamba, and Garnet as a .NET tool, in artifacts/peers; 'bench failover' and 'toolkit' etcd.
'pack' and 'dist' need npm, for the dashboard. On Linux, 'dist' links a native executable with gcc.
Exit codes: 0 ok, 1 failed, 2 usage, or something is not installed.
EOF
}

say() { printf 'build.sh: %s\n' "$*" >&2; }

usage_error() {
    say "$@"
    exit 2
}

command=${1:-help}
if (($# > 0)); then shift; fi
case $command in
    check) need_sdk && check ;;
    test | rest | interop | all) need_sdk && run_tier "$command" "$@" ;;
    times) print_times ;;
    tools) need_sdk && need_interop_tools ;;
    format) need_sdk && dotnet format Trefoil.slnx ;;
    sim) need_sdk && ./trefoil sim "$@" ;;
    model) need_packages spin gcc && build/model.sh ;;
    fuzz) need_sdk && fuzz "$@" ;;
    soak) soak "$@" ;;
    pack) need_sdk && pack ;;
    pack-clients) need_packages nodejs npm python3-{pip,wheel,setuptools} && build/clients.sh artifacts/clients ;;
    dist) need_sdk && dist "$@" ;;
    check-install) need_sdk && check_install ;;
    bench) bench "$@" ;;
    help | -h | --help) help ;;
    *)
        say "no command '$command'."
        help >&2
        exit 2
        ;;
esac

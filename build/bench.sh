# shellcheck shell=bash
# Starts a benchmark of bench/. Sourced by build.sh.

bench() {
    local name=${1:-}
    if [[ -z $name || ! -x bench/$name.sh ]]; then
        say "benchmarks: $(find bench -maxdepth 1 -name '*.sh' -printf '%f ' 2>/dev/null | sed 's/\.sh//g')"
        if [[ -z $name ]]; then return; fi
        exit 2
    fi
    need_sdk
    need_packages python3 redis-server redis-tools influxdb victoria-metrics iproute2
    if [[ $name == failover ]]; then need_packages python3-redis nodejs npm ruby-sidekiq && need_deploy_tools; fi
    if [[ $name == kv ]]; then need_packages haproxy gcc libc6-dev; fi
    if [[ $name == ts-nodes || $name == ts-peers || $name == native || $name == reads ]]; then need_packages wrk; fi
    if [[ $name == claims-peers ]]; then need_packages postgresql wrk python3-cryptography nodejs npm; fi
    if [[ $name == toolkit ]]; then need_packages curl serf; fi
    shift
    "bench/$name.sh" "$@"
}

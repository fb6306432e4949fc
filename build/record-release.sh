#!/usr/bin/env bash
# Writes the data that later builds must open, by a release's own build: a cluster's directories and backup repositories.
# Usage: build/record-release.sh PROGRAM VERSION KIND. The kinds can be recorded side by side:
#   data     three nodes, and a standby of two
#   shards   three nodes with --shards auto
#   lone     one node
#   static   three nodes of a cluster file
# Needs redis-cli and curl. ReleasedData.cs lists what is in it.
set -euo pipefail
program=$(readlink -f "${1:?the executable of the release}")
kind=${3:?the kind of cluster}

# The nodes will dial these addresses in tests too, so no test uses them.
nodes=(1 2 3) ports=(6379) flags=()
case $kind in
    data) net=127.84.0 ;;
    shards) net=127.84.1 flags=(--shards auto) ports=(6379 16379 26379) ;;
    lone) net=127.84.2 nodes=(1) ;;
    static) net=127.84.3 flags=(--secret secret-of-the-fixture --users-file users) ;;
    *) echo "record-release.sh: the kind must be data, shards, lone or static." >&2 && exit 2 ;;
esac
archive=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../tests/Cluster/Compatibility/$kind-${2:?its version}.tar.gz
if [[ -e $archive ]]; then
    echo "record-release.sh: $kind-$2 is recorded already, and a recording never changes." >&2
    exit 2
fi
work=$(mktemp -d)
cd "$work"
declare -A pids=()
trap 'kill -KILL "${pids[@]}" 2>/dev/null || true; rm -rf "$work"' EXIT

node=(--node "$net.1:6379")
api=(--url "http://$net.1:18180")

keys() { redis-cli -c -e -h "$net.1" "$@" >/dev/null; }
get() { curl -fsS --noproxy '*' "http://$net.$1" "${@:2}"; }
query() { get "1:8086/query?db=d" --data-urlencode "q=$1" | grep -v error; }
points() { get "1:8086/write?db=d&consistency=all&rp=${2:-}" --data-binary "$1"; }
claim() { "$program" assert "$1" "${api[@]}" --key agent-1.key --subject "$2" --predicate is --value "$3" "${@:4}"; }
has_metric() { get "$1:18180/metrics" | grep "^trefoil_$2 [1-9]"; }
has_points() { get "$1:8086/query?db=d" --data-urlencode "q=$2" | grep -F "$3"; }
is_placed() { "$program" cluster check --node "$net.$1:6379" 2>&1 | grep 'all is well'; }
is_standalone() { [[ $kind == data || $kind == lone ]]; }

wait_for() {
    local tries
    for ((tries = 0; tries < 60; tries++)); do
        if "$@" 2>/dev/null; then return; fi
        kill -0 "${pids[@]}" || break
        sleep 1
    done
    echo "record-release.sh: waited in vain for '$*'." >&2
    tail ./*.log >&2
    return 1
}

# launch NAME ARGUMENT...
launch() {
    "$program" "${@:2}" >>"$1.log" 2>&1 &
    pids[$1]=$!
}

# stop SIGNAL NAME...
stop() {
    local name
    for name in "${@:2}"; do kill "-$1" "${pids[$name]}"; done
    for name in "${@:2}"; do
        wait "${pids[$name]}" || [[ $1 == KILL ]]
        unset "pids[$name]"
    done
}

# start NAME FIRST NUMBER... starts the nodes NAME-NUMBER, whose addresses end in FIRST + NUMBER.
start() {
    local n verb seeds=''
    for n in "${@:3}"; do seeds+=,$net.$(($2 + n)):6379; done
    for n in "${@:3}"; do
        case $kind in
            static) verb=(serve --cluster-file cluster.toml --node-id "node-$n") ;;
            lone) verb=(start) ;;
            *) verb=(start --seeds "${seeds#,}") ;;
        esac
        launch "$1-$n" "${verb[@]}" --data-dir "$1-$n" --bind "$net.$(($2 + n))" "${flags[@]}"
    done
    for n in "${@:3}"; do wait_for get "$(($2 + n)):18180/readyz"; done
    if [[ $kind != static ]] && (($# == 5)); then wait_for "$program" cluster check "${node[@]}" --wait; fi
}

# start_archiver REPOSITORY OPTION...
start_archiver() {
    launch "$1" backup archive "${node[@]}" --to "$@"
    wait_for "$program" backup check --from "$@"
}

write_static_files() {
    local n age
    printf 'replication_factor = 2\nshard_count = 3\n' >cluster.toml
    for n in "${nodes[@]}"; do
        printf '\n[[nodes]]\nid = "node-%s"\naddress = "%s"\nshards = [%s]\nreplica_shards = [%s]\n' \
            "$n" "$net.$n:8086" $((n - 1)) $((n % 3)) >>cluster.toml
    done
    for age in old new; do
        "$program" user add --file users --password-stdin "$age" "~$age:*" +get <<<secret-of-the-fixture
    done
}

# Two nodes that do not see each other accept two types for one field.
write_conflicting_types() {
    local n values=('' 1.5 2i)
    stop TERM "${nodes[@]/#/node-}"
    for n in 1 2; do
        launch "node-$n" serve --cluster-file cluster.toml --node-id "node-$n" --data-dir "node-$n" --bind "$net.$n" \
            "${flags[@]}"
        wait_for get "$n:8086/write?db=d&consistency=any" --data-binary "mixed v=${values[n]} $n"
        stop TERM "node-$n"
    done
    start node 0 "${nodes[@]}"
    for n in "${nodes[@]}"; do wait_for has_points "$n" 'SELECT sum(v) FROM mixed' ,3.5; done
}

write_keys() {
    local age=$1 n library
    # In a standalone cluster two nodes relay these commands, so that their records have receipts and a script.
    for n in 1 2 3; do
        if [[ $kind == lone ]]; then n=1; fi
        redis-cli -c -e -h "$net.$n" eval "return redis.call('incr', KEYS[1])" 1 "$age:count"
        if is_standalone; then
            printf 'incrby %s 10\r\n' "$age:count"{,,} | redis-cli -h "$net.$n" --pipe
        else
            keys incrby "$age:count" 30
        fi
    done
    keys set "$age:string" text pxat 4102444800000
    keys hset "$age:hash" f 1 g two
    keys hpexpireat "$age:hash" 4102444800000 fields 1 g
    keys rpush "$age:list" a b c
    keys sadd "$age:set" x y
    keys zadd "$age:zset" 1.5 m 2 n
    keys pfadd "$age:hll" a b c
    keys xadd "$age:stream" 1-1 f v
    keys xgroup create "$age:stream" group 0
    keys xreadgroup group group reader streams "$age:stream" '>'

    # A standalone cluster logs the renaming of so large a value without its contents.
    if is_standalone; then
        keys eval "for i = 1, 100 do redis.call('rpush', KEYS[1], string.rep('x', 999) .. i) end" 1 large
        keys rename large "$age:moved"
        keys -n 3 set "$age:elsewhere" three
    fi
    library="#!lua name=$age"$'\n'"redis.register_function('$age', function() return '$age' end)"
    if is_standalone; then
        keys function load "$library"
    else
        redis-cli --cluster call "$net.1:6379" function load "$library" --cluster-only-masters
    fi
    if [[ $kind != static ]]; then keys acl setuser "$age" on '>secret-of-the-fixture' "~$age:*" +get; fi
}

write_claims() {
    local age=$1 agent value
    # The erasure is first, because it empties the WAL of claims.
    "$program" assert erase "${api[@]}" --subject "erased/$age"
    claim put "diary/$age" Rome --confidence 1
    claim set "diary/$age" Paris --confidence 1
    claim set "diary/$age" Berlin --confidence 1
    for agent in 1 2 3; do
        printf '{"subject":"%s/photo","predicate":"shows","object":{"Text":"%s"},"confidence":1}\n' \
            "$age" "$(if ((agent < 3)); then echo cat; else echo dog; fi)" |
            "$program" assert import "${api[@]}" --key "agent-$agent.key" -
    done

    # A latent conflict: it is agreed now, and contested before 2020.
    claim put "latent/$age" tall --confidence 1 --valid-from 2020-01-01T00:00:00Z
    for value in short tiny; do claim put "latent/$age" "$value" --confidence 0.01; done
    "$program" assert learn "${api[@]}" --prefix "$age"
    "$program" assert learn "${api[@]}" --prefix "diary/$age" --normalize
}

write_points() {
    local age=$1 time=$2 day
    query "DELETE FROM autogen.pods WHERE pod = 'deleted-$age'"
    points "room,age=$age f=1.5,i=2i,s=\"x\",b=true $time"
    query "CREATE CONTINUOUS QUERY $age ON d BEGIN SELECT mean(f) INTO $age FROM room GROUP BY time(1h) END"

    # These span several partitions of time, and are groups in a backup.
    points "$(for day in {1..200}; do echo "days,age=$age v=${day}i $((day * 86400))000000000"; done)" history
}

write() {
    write_claims "$1"
    write_keys "$1"
    write_points "$1" "$2"
}

for agent in 1 2 3; do "$program" assert keygen "agent-$agent.key"; done
(umask 077 && printf '%064d\n' 7 >backup.key)
if [[ $kind == static ]]; then write_static_files; fi
start node 0 "${nodes[@]}"
if [[ $kind == data || $kind == shards ]]; then wait_for is_placed 1; fi
wait_for query 'CREATE DATABASE d'
query 'CREATE RETENTION POLICY history ON d DURATION INF REPLICATION 1'
if [[ $kind == static ]]; then write_conflicting_types; fi
if [[ $kind == data ]]; then keys config set slowlog-max-len 77; fi

# The nodes hold their WALs for this archive, which gets nothing more.
start_archiver paused
stop TERM paused

for age in old new; do claim put "erased/$age" confidential --confidence 1; done

# The last point is ten days newer than the others, whose series are enough to be made cold after the restart.
points "$(printf 'pods,pod=%s v=1i 0\n' cold revived deleted-{old,new} {1..1000})"
points 'pods,pod=live v=2i 864000000000000'

# What is old is in snapshots, tables and the base backups; what is new only in the logs and the archives.
write old 1000000000
for n in "${nodes[@]}"; do
    for port in "${ports[@]}"; do "$program" kv --local --node "$net.$n:$port" save; done
done
stop TERM "${nodes[@]/#/node-}"
start node 0 "${nodes[@]}"
for n in "${nodes[@]}"; do
    if [[ $kind != static ]]; then wait_for has_metric "$n" timeseries_cold_series; fi
    wait_for has_metric "$n" archive_held_bytes
done
start_archiver backups
start_archiver encrypted --key-file backup.key
if [[ $kind == data ]]; then
    start standby 10 1 2
    wait_for "$program" cluster check --node "$net.11:6379" --wait
    launch follower standby follow --node "$net.11:6379" --from backups
    wait_for has_points 11 'SELECT f FROM room' 00:00:01Z
fi
write new 2000000000
points 'pods,pod=revived v=3i 864001000000000'
sleep 15 # the archive lags behind the claims by their time to become final
stop TERM backups encrypted
if [[ $kind == data ]]; then
    sleep 5 # the follower applies the archive's last segment
    stop TERM follower
fi
stop KILL "${!pids[@]}"

rm ./*.log agent-?.key
tar --owner=0 --group=0 --numeric-owner --exclude='LOG*' --exclude=LOCK -czf "$archive" ./*

#!/usr/bin/env bash
# Writes the data that later builds must open: three nodes' directories and a backup repository, by a release's own build.
# Usage: build/record-release.sh PROGRAM VERSION [shards]. With 'shards' the cluster runs with --shards auto.
# Needs redis-cli and curl. ReleasedDataTests lists what is in it.
set -euo pipefail
program=$(readlink -f "${1:?the executable of the release}")
kind=${3:-data}
case $kind in
    data) flags=() ports=(6379) ;;
    shards) flags=(--shards auto) ports=(6379 16379 26379) ;;
    *) echo "record-release.sh: the third argument can only be 'shards'." >&2 && exit 2 ;;
esac
archive=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../tests/Cluster/Compatibility/$kind-${2:?its version}.tar.gz
if [[ -e $archive ]]; then
    echo "record-release.sh: $2 is recorded already, and a recording never changes." >&2
    exit 2
fi
work=$(mktemp -d)
cd "$work"
pids=()
trap 'kill -KILL "${pids[@]}" 2>/dev/null || true; rm -rf "$work"' EXIT

# The nodes will dial these addresses in tests too, so no test uses them.
net=127.84.0
seeds=$net.1:6379,$net.2:6379,$net.3:6379
node=(--node "$net.1:6379")
api=(--url "http://$net.1:18180")

keys() { redis-cli -c -e -h "$net.1" "$@" >/dev/null; }
query() { curl -fsS --noproxy '*' "http://$net.1:8086/query?db=d" --data-urlencode "q=$1" | grep -v error; }
points() { curl -fsS --noproxy '*' "http://$net.1:8086/write?db=d&consistency=all" --data-binary "$1"; }
claim() { "$program" assert "$1" "${api[@]}" --key agent-1.key --subject "$2" --predicate is --value "$3" --confidence 1; }
has_cold_series() { curl -fsS --noproxy '*' "http://$net.$1:8086/metrics" | grep '^trefoil_timeseries_cold_series [1-9]'; }
is_well() { "$program" cluster check "${node[@]}" 2>&1 | grep 'all is well'; }

start() {
    local n tries
    pids=()
    for n in 1 2 3; do
        "$program" start --data-dir "node-$n" --bind "$net.$n" --seeds "$seeds" "${flags[@]}" >>"$n.log" 2>&1 &
        pids+=($!)
    done
    for ((tries = 0; tries < 60; tries++)); do
        if is_well && "$program" cluster manage "${node[@]}"; then return; fi
        kill -0 "${pids[@]}" || break
        sleep 2
    done
    tail ./*.log >&2
    return 1
}

# In a standalone cluster two nodes relay these commands, so that their records have receipts and a script.
write_through_every_node() {
    local n
    for n in 1 2 3; do
        redis-cli -c -e -h "$net.$n" eval "return redis.call('incr', KEYS[1])" 1 "$1:count"
        if [[ $kind == data ]]; then
            printf 'incrby %s 10\r\n' "$1:count"{,,} | redis-cli -h "$net.$n" --pipe
        else
            keys incrby "$1:count" 30
        fi
    done
}

write() {
    local age=$1 time=$2 agent library
    # The erasure is first, because it empties the WAL of claims.
    "$program" assert erase "${api[@]}" --subject "erased/$age"
    claim put "diary/$age" Rome
    claim set "diary/$age" Paris
    claim set "diary/$age" Berlin
    write_through_every_node "$age"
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
    library="#!lua name=$age"$'\n'"redis.register_function('$age', function() return '$age' end)"
    if [[ $kind == shards ]]; then
        redis-cli --cluster call "$net.1:6379" function load "$library" --cluster-only-masters
    else
        keys function load "$library"
        keys -n 3 set "$age:elsewhere" three
    fi
    keys acl setuser "$age" on '>secret-of-the-fixture' "~$age:*" +get
    for agent in 1 2 3; do
        printf '{"subject":"%s/photo","predicate":"shows","object":{"Text":"%s"},"confidence":1}\n' \
            "$age" "$(if ((agent < 3)); then echo cat; else echo dog; fi)" |
            "$program" assert import "${api[@]}" --key "agent-$agent.key" -
    done
    "$program" assert learn "${api[@]}" --prefix "$age"
    "$program" assert learn "${api[@]}" --prefix "diary/$age" --normalize
    query "DELETE FROM autogen.pods WHERE pod = 'deleted-$age'"
    points "room,age=$age f=1.5,i=2i,s=\"x\",b=true $time"
    query "CREATE CONTINUOUS QUERY $age ON d BEGIN SELECT mean(f) INTO $age FROM room GROUP BY time(1h) END"
}

for agent in 1 2 3; do "$program" assert keygen "agent-$agent.key"; done
start
query 'CREATE DATABASE d'
for age in old new; do claim put "erased/$age" confidential; done

# The last point is ten days newer than the others, whose series are enough to be made cold after the restart.
points "$(printf 'pods,pod=%s v=1i 0\n' cold revived deleted-{old,new} {1..1000})"
points 'pods,pod=live v=2i 864000000000000'

# What is old is in snapshots, tables and the base backup; what is new only in the logs and the archive.
write old 1000000000
for n in 1 2 3; do
    for port in "${ports[@]}"; do "$program" kv --local --node "$net.$n:$port" save; done
done
kill "${pids[@]}"
wait
start
for n in 1 2 3; do
    for ((tries = 0; tries < 60; tries++)); do
        if has_cold_series "$n"; then break; fi
        sleep 1
    done
    has_cold_series "$n"
done
"$program" backup archive "${node[@]}" --to backups >archive.log 2>&1 &
archiver=$!
pids+=("$archiver")
until "$program" backup check --from backups; do
    kill -0 "$archiver" || { cat archive.log >&2 && exit 1; }
    sleep 1
done
write new 2000000000
points 'pods,pod=revived v=3i 864001000000000'
sleep 15 # the archive lags behind the claims by their time to become final
kill "$archiver"
wait "$archiver"
kill -KILL "${pids[@]:0:3}"
wait

tar --owner=0 --group=0 --numeric-owner --exclude='LOG*' --exclude=LOCK -czf "$archive" node-? backups

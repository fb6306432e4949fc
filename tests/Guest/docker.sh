# shellcheck shell=bash
# Builds the final stage of the image, and runs one node of the compose file under Docker. Emulation is too slow for
# four servers with their health checks.
source tests/Guest/checks.sh || exit
trap '(($? == 0)) || { compose logs --tail 25; inspect "json .State"; }' EXIT
export REDISCLI_AUTH=s3cret

inspect() { docker inspect --format "{{$1}}" trefoil-node1-1; }
compose() { docker compose --progress quiet "$@"; }

step "the final stage is built, with the executable in place of the first"
systemctl start docker
docker import /srv/base.tar base
tar -c --transform 's,^program,opt/trefoil,' program | docker import - build
# shellcheck disable=SC2016 # It is the Dockerfile's variable.
sed '/ AS build$/,/^FROM $BASE$/c FROM $BASE' deploy/docker/Dockerfile |
    DOCKER_BUILDKIT=0 docker build --quiet --network none --build-arg BASE=base --tag trefoil:local -

step "the container turns healthy, and the host reaches its three key members"
cd deploy/docker || exit
sed 's/^TREFOIL_REQUIREPASS=/&s3cret/; s/^TREFOIL_SECRET=/&between-nodes/' ../.env.example >.env
echo 'services: {node1: {environment: {TREFOIL_SEEDS: "127.0.0.1:7001", TREFOIL_SHARDS: 3}}}' >compose.override.yaml
compose up --no-build --detach node1
eventually prints OK redis-cli -c -p 7001 set greeting hello
for port in 17001 27001; do eventually prints hello redis-cli -c -p "$port" get greeting; done
eventually prints healthy inspect .State.Health.Status
prints 10001 stat -c %u "/proc/$(inspect .State.Pid)"

step "after a kill, a new container finds the data in the volume"
compose kill node1
compose rm --force --volumes node1
compose up --no-build --detach node1
eventually prints hello redis-cli -c -p 7001 get greeting

step "it stops with exit code 0"
compose stop node1
prints 0 inspect .State.ExitCode

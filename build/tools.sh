# shellcheck shell=bash
# Finds or installs the programs that builds and tests need. Sourced by build.sh.

readonly interop_packages=(
    redis-server redis-tools influxdb influxdb-client prometheus nginx libnginx-mod-stream haproxy
    python3-{redis,grpcio,grpc-tools,influxdb,celery,django-redis,rq,cryptography,pip,wheel,setuptools}
    nodejs npm chromium iproute2 nftables systemd curl e2fsprogs mount libfaketime gcc libc6-dev shellcheck flake8 mypy
)
# PROGRAM:PACKAGE, from conda-forge.
readonly deploy_tools=(
    helm:kubernetes-helm docker-compose:docker-compose actionlint:actionlint weed:seaweedfs
    valkey-server:valkey-server=9.1.0
)

need_sdk() {
    local problem
    if ! command -v dotnet >/dev/null; then
        say "the .NET SDK is not installed (no 'dotnet' on PATH)."
    elif problem=$(dotnet --version 2>&1); then
        return
    else
        say "the installed .NET SDK does not satisfy global.json:"
        printf '%s\n' "$problem" >&2
    fi
    say "install the .NET 11 SDK (package dotnet-sdk-11.0) and run this again."
    exit 2
}

# The packages among those named that are not there, told by what they provide: nobody has to use Debian's own.
missing_packages() {
    local package
    for package in "$@"; do
        case $package in
            python3 | curl | shellcheck | flake8 | mypy | victoria-metrics | spin | gcc | serf | wrk) command -v "$package" ;;
            mmdebstrap) command -v mmdebstrap ;;
            qemu-system-x86) command -v qemu-system-x86_64 ;;
            redis-server) command -v redis-server ;;
            redis-tools) command -v redis-cli && command -v redis-benchmark ;;
            nodejs) command -v node ;;
            npm) command -v npm ;;
            chromium) command -v chromium ;;
            iproute2) PATH=$PATH:/usr/sbin command -v ip ;;
            nftables) PATH=$PATH:/usr/sbin command -v nft ;;
            python3-redis) /usr/bin/python3 -c 'import redis.cluster' ;;
            python3-grpcio) /usr/bin/python3 -c 'import grpc' ;;
            python3-grpc-tools) /usr/bin/python3 -c 'import grpc_tools.protoc' ;;
            python3-influxdb) /usr/bin/python3 -c 'import influxdb' ;;
            python3-celery) /usr/bin/python3 -c 'import celery' ;;
            python3-django-redis) /usr/bin/python3 -c 'import django_redis' ;;
            python3-rq) /usr/bin/python3 -c 'import rq.results' ;;
            python3-cryptography | python3-pip | python3-wheel | python3-setuptools) /usr/bin/python3 -c "import ${package#*-}" ;;
            ruby-sidekiq) ruby -e 'require "sidekiq"' ;;
            postgresql) compgen -G '/usr/lib/postgresql/*/bin/postgres' ;;
            influxdb) command -v influxd ;;
            influxdb-client) command -v influx ;;
            prometheus) command -v promtool && command -v prometheus ;;
            nginx | haproxy) PATH=$PATH:/usr/sbin command -v "$package" ;;
            libnginx-mod-stream) grep -qs ngx_stream_module /etc/nginx/modules-enabled/*.conf ||
                PATH=$PATH:/usr/sbin nginx -V 2>&1 | grep -E -- '--with-stream( |$)' ;;
            e2fsprogs) [[ -x /usr/sbin/mkfs.ext4 ]] ;;
            mount) command -v mount && [[ -x /usr/sbin/losetup ]] ;;
            libfaketime) compgen -G '/usr/lib/*/faketime/libfaketimeMT.so.1' ;;
            libc6-dev) [[ -e /usr/include/stdio.h ]] ;;
            systemd) command -v systemd-analyze ;;
            *) false ;; # Without a line here it counts as missing even when it was installed, which nobody overlooks.
        esac >/dev/null 2>&1 || printf '%s\n' "$package"
    done
}

need_packages() (
    # 'tools' may be installing them.
    if command -v flock >/dev/null; then mkdir -p artifacts && exec 9>artifacts/packages.lock && flock 9; fi
    mapfile -t missing < <(missing_packages "$@")
    if ((${#missing[@]} == 0)); then return; fi
    if ((EUID != 0)) || ! command -v apt-get >/dev/null; then
        say "needs the Debian packages: ${missing[*]}"
        say "install them (as root: apt-get install ${missing[*]}) and run this again."
        exit 2
    fi
    say "installing the Debian packages: ${missing[*]}"
    timed "Debian packages" install_packages "${missing[@]}" 9>&-
    mapfile -t missing < <(missing_packages "$@")
    if ((${#missing[@]} > 0)); then
        say "could not install: ${missing[*]}"
        exit 2
    fi
)

# Debian starts a service it installs wherever an init runs. policy-rc.d is its way to say no: the redis service is left
# alone, and the tests start servers of their own.
install_packages() (
    local policy=/usr/sbin/policy-rc.d
    if [[ ! -e $policy ]]; then
        trap 'rm -f "$policy"' EXIT
        printf '#!/bin/sh\nexit 101\n' >"$policy"
        chmod +x "$policy"
    fi
    export DEBIAN_FRONTEND=noninteractive
    { apt-get update -qq && apt-get install -y -qq --no-install-recommends "$@"; } >&2 || true
)

# Debian 12 has no Helm, no Valkey and only the retired Compose 1. Those that are not on PATH are installed below artifacts/.
need_deploy_tools() {
    local tool missing=() prefix=$PWD/artifacts/deploy-tools verb=create
    PATH=$PATH:$prefix/bin
    for tool in "${deploy_tools[@]}"; do
        if ! command -v "${tool%:*}" >/dev/null; then missing+=("${tool#*:}"); fi
    done
    if ((${#missing[@]} == 0)); then return; fi
    if ! command -v micromamba >/dev/null; then
        say "needs the programs ${deploy_tools[*]%:*} on PATH, or micromamba to install them from conda-forge."
        exit 2
    fi
    say "installing from conda-forge: ${missing[*]}"
    if [[ -d $prefix/conda-meta ]]; then verb=install; fi
    if ! micromamba "$verb" --yes --quiet --prefix "$prefix" --channel conda-forge "${missing[@]}" >&2; then
        say "could not install: ${missing[*]}"
        exit 2
    fi
}

# A source for the import tests. It gets its own prefix, because its programs have the names of Debian's Redis 7.0.
need_redis8() {
    local prefix=$PWD/artifacts/redis-8.8
    export TREFOIL_TEST_REDIS8=${TREFOIL_TEST_REDIS8:-$prefix/bin/redis-server}
    if [[ ! -x $TREFOIL_TEST_REDIS8 ]] &&
        ! micromamba create --yes --quiet --prefix "$prefix" --channel conda-forge redis-server=8.8 >&2; then
        say "needs micromamba to install Redis 8.8, or its redis-server in TREFOIL_TEST_REDIS8."
        exit 2
    fi
}

# The version is fixed, because the test also shows what its StatefulSet controller does without the chart's check.
need_kubernetes() {
    local prefix=$PWD/artifacts/kubernetes
    PATH=$prefix/bin:$PATH
    if [[ ! -x $prefix/bin/kube-apiserver ]] &&
        ! micromamba create --yes --quiet --prefix "$prefix" --channel conda-forge kubernetes-{server,client}=1.34 etcd >&2; then
        say "needs micromamba to install Kubernetes 1.34 and etcd, or their programs in $prefix/bin."
        exit 2
    fi
}

# From the history of this clone, for the rolling upgrades.
build_last_release() {
    local version commit folder
    read -r version commit _ < <(tail -n 1 tests/Cluster/Compatibility/releases.txt)
    folder=artifacts/releases/$version
    if [[ -x $folder/artifacts/launcher/current/trefoil ]]; then return; fi
    if ! git cat-file -e "$commit" 2>/dev/null; then
        say "this clone lacks release $version ($commit), so its upgrade test is skipped: 'git fetch --unshallow'."
        return
    fi
    say "building release $version ..."
    mkdir -p "$folder"
    git archive "$commit" -- . ':!ui' | tar -x -C "$folder"
    cp global.json "$folder" # It may name an older SDK and runtime than the installed ones.
    # Its launcher would also compile it ahead of time, which takes longer than the few tests gain.
    RollForward=Major SourceRevisionId=$commit DOTNET_TieredPGO=0 timed "build of release $version" \
        nice -n 19 dotnet publish "$folder/src/Cli" --configuration Release --verbosity quiet --nologo \
        --output "$folder/artifacts/launcher/current" -p:RunAnalyzers=false -p:GenerateDocumentationFile=false \
        -p:EnforceCodeStyleInBuild=false </dev/null >&2
}

need_interop_tools() {
    need_packages "${interop_packages[@]}"
    need_deploy_tools
}

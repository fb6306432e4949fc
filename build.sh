#!/usr/bin/env bash
# The one entry that people and CI use; './build.sh help' says what it does. Everything it writes is under artifacts/.
set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")"
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1

readonly test_projects=(Unit Cluster) # one after the other: Cluster's deadlines need the machine to itself
readonly interop_packages=(redis-server redis-tools python3-redis python3-grpcio python3-grpc-tools python3-influxdb python3-celery python3-django-redis python3-rq python3-cryptography python3-pip python3-wheel python3-setuptools influxdb influxdb-client nodejs npm chromium iproute2 nftables systemd prometheus curl nginx libnginx-mod-stream haproxy e2fsprogs mount libfaketime) # what the interop tests drive
readonly deploy_tools=(helm:kubernetes-helm docker-compose:docker-compose actionlint:actionlint weed:seaweedfs valkey-server:valkey-server=9.1.0) # PROGRAM:PACKAGE, from conda-forge
readonly platforms=(linux-x64 linux-arm64 osx-arm64 win-x64)
readonly test_limit=20m               # a project that hangs is killed after this long and counts as failed

help() {
    cat <<'EOF'
usage: ./build.sh COMMAND

  check                 formatting, linters, the build with every analyzer as an error, architecture and tidy tests
  test [PROJECT]...     the tests that need only the SDK (PROJECT: Unit, Cluster); ends with 'N passed, N failed, N skipped'
  interop [PROJECT]...  the tests that need outside programs, public test data, network namespaces or loop mounts; ends the same way
  all [PROJECT]...      'test' and 'interop' in one run, which is shorter than both
  tools                 installs now what 'check' and 'interop' would install, and builds the last release
  format                puts the formatting right
  sim [OPTION]...       500 seeds of the simulator; options as 'trefoil sim --help' says
  model                 checks the fence and promise rules with spin; part of 'soak'
  fuzz [SECONDS]        every parser for so long (10), guided by coverage, under a memory cap of 1 GiB
  bench [NAME] [ARG]... a benchmark of bench/ ('kv', ...); without NAME, lists them
  soak [MINUTES]        all parts of the soak (every test in its full form), then fresh simulator seeds for so long (60)
  soak --part N         one part; ends as 'test' does
  soak --list           the numbered parts, from tests/soak-parts.txt
  pack                  the .NET tool and the libraries as NuGet packages, in artifacts/packages
  pack-clients          the TypeScript and Python clients for claims, in artifacts/clients
  dist [PLATFORM]...    self-contained archives in artifacts/dist (linux-x64, linux-arm64, osx-arm64, win-x64)
  check-install         runs the packed tool and a clone of HEAD outside the checkout, without root; part of 'soak'
  help                  this text

'check', 'interop', 'soak' and 'bench' install the Debian packages they miss when run as root, and name them otherwise.
'interop' and 'soak' also need helm, docker-compose, actionlint, weed and valkey-server 9.1, which micromamba installs if they are not on PATH.
'interop' and 'soak' build releases from the git history, for the rolling upgrades.
'soak' installs Redis 8.8 too, unless TREFOIL_TEST_REDIS8 names its redis-server.
'bench kv' installs Valkey and Redis with micromamba, and Garnet as a .NET tool, in artifacts/peers; 'bench failover' and 'toolkit' etcd.
'pack' and 'dist' need npm, for the dashboard.
Exit codes: 0 ok, 1 failed, 2 usage, or something is not installed.
EOF
}

say() { printf 'build.sh: %s\n' "$*" >&2; }

need_sdk() {
    local problem
    if ! command -v dotnet >/dev/null; then
        say "the .NET SDK is not installed (no 'dotnet' on PATH)."
    elif problem=$(dotnet --version 2>&1); then
        return
    else
        say "the installed .NET SDK does not satisfy global.json:"
        sed 's/^/    /' <<<"$problem" >&2
    fi
    say "install the .NET 10 SDK (package dotnet-sdk-10.0) and run this again."
    exit 2
}

# The packages among those named that are not there, told by what they provide: nobody has to use Debian's own.
missing_packages() {
    local package
    for package in "$@"; do
        case $package in
            python3 | curl | shellcheck | flake8 | mypy | victoria-metrics | spin | gcc | serf | wrk) command -v "$package" ;;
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
            influxdb) command -v influxd ;;
            influxdb-client) command -v influx ;;
            librocksdb7.8) PATH=$PATH:/usr/sbin:/sbin ldconfig -p | grep -F librocksdb.so.7.8 ;;
            prometheus) command -v promtool && command -v prometheus ;;
            nginx | haproxy) PATH=$PATH:/usr/sbin command -v "$package" ;;
            libnginx-mod-stream) grep -qs ngx_stream_module /etc/nginx/modules-enabled/*.conf ||
                PATH=$PATH:/usr/sbin nginx -V 2>&1 | grep -E -- '--with-stream( |$)' ;;
            e2fsprogs) [[ -x /usr/sbin/mkfs.ext4 ]] ;;
            mount) command -v mount && [[ -x /usr/sbin/losetup ]] ;;
            libfaketime) compgen -G '/usr/lib/*/faketime/libfaketimeMT.so.1' ;;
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
    install_packages "${missing[@]}" 9>&-
    mapfile -t missing < <(missing_packages "$@")
    if ((${#missing[@]} > 0)); then
        say "could not install: ${missing[*]}"
        exit 2
    fi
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

# Debug for its assertions, but optimized: the tests take half the time. The compiler does not live long enough for profiles to pay.
build() {
    DOTNET_TieredPGO=0 dotnet build Trefoil.slnx --configuration Debug -p:Optimize=true --verbosity quiet --nologo \
        -warnaserror "$@"
}

check() {
    need_sdk
    local linters formatting
    say "formatting and build ..."
    # The build enforces style and analyzers, and a tidy test the order of usings: only white space is left, which needs no compiler.
    dotnet format whitespace . --folder --exclude artifacts --verify-no-changes --verbosity quiet &
    formatting=$!
    build
    wait "$formatting" || {
        say "not formatted: './build.sh format' puts it right."
        return 1
    }
    say "linters ..."
    mapfile -t linters < <(build/lint.sh packages)
    need_packages "${linters[@]}"
    build/lint.sh
    say "architecture and tidy tests ..."
    artifacts/bin/Unit/debug/Trefoil.Unit -noLogo -noColor -class '*.Tidy.*'
    say "check passed."
}

passed=0 failed=0 skipped=0 failures=() tier=test

# Runs one test project and adds its results, which it reads from the runner's XML. A project that leaves none crashed
# or was killed, and one without a test tests nothing: both count as a failure. Further arguments select a soak part.
run_tests() {
    local name=$1 results=artifacts/tests/$tier-$1.xml code=0 summary filter=(-trait- Soak=only)
    case $tier in
        test) filter+=(-trait- Tier=interop) ;;
        interop) filter+=(-trait Tier=interop) ;;
        soak-*) filter=("${@:2}") ;;
    esac
    mkdir -p artifacts/tests
    rm -f "$results"
    say "tests/$name ..."
    timeout --kill-after=30s "$test_limit" \
        "artifacts/bin/$name/debug/Trefoil.$name" -noLogo -noColor -longRunning 300 \
        "${filter[@]}" -xml "$results" || code=$?
    summary=$(grep -m1 -o '<assembly [^>]*>' "$results" 2>/dev/null) || summary=
    if [[ -z $summary || $(count total "$summary") == 0 ]]; then
        say "tests/$name ended with exit code $code and left no results."
        failed=$((failed + 1))
        return
    fi
    local wrong=$(($(count failed "$summary") + $(count errors "$summary")))
    if ((code != 0 && wrong == 0)); then
        say "tests/$name ended with exit code $code after its last test."
        wrong=1
    fi
    passed=$((passed + $(count passed "$summary")))
    failed=$((failed + wrong))
    skipped=$((skipped + $(count skipped "$summary")))
    mapfile -t -O "${#failures[@]}" failures < <(failures_in "$results")
}

# A line for each test that failed: its name, and how its message begins and ends. A crash is at the end of a log.
failures_in() {
    tr -s '\r\n' ' ' <"$1" | sed 's/<test /\n /g' |
        sed -nE '/^[^>]* result="Fail"/ s/^[^>]* name="([^"]*)".*<message>(<!\[CDATA\[)?/FAILED \1: /p' |
        awk '{ sub(/(]]>)?<\/message>.*/, ""); print (length > 900 ? substr($0, 1, 300) " ... " substr($0, length - 599) : $0) }'
}

# The number in an attribute of an XML tag, 0 if it is not there.
count() {
    local number
    number=$(sed -n "s/.* $1=\"\([0-9]*\)\".*/\1/p" <<<"$2")
    printf '%s' "${number:-0}"
}

run_test_projects() {
    local project projects=("$@")
    if (($# == 0)); then projects=("${test_projects[@]}"); fi
    for project in "${projects[@]}"; do
        if [[ ! -d tests/$project ]]; then
            say "no test project $project; there are: ${test_projects[*]}"
            exit 2
        fi
    done
    need_sdk
    if [[ $tier != test && " ${projects[*]} " == *" Cluster "* ]]; then
        need_packages "${interop_packages[@]}"
        need_deploy_tools
        build_releases 1
    fi
    if build -p:RunAnalyzers=false; then # half the time; 'check' runs them
        # The launcher builds beside the unit tests, and use_launcher waits for its lock.
        if [[ " ${projects[*]} " == *" Cluster "* ]]; then ./trefoil --version >/dev/null & fi
        for project in "${projects[@]}"; do
            if [[ $project == Cluster ]]; then use_launcher; fi
            run_tests "$project"
        done
    else
        say "the build failed."
        failed=1
    fi
    report
}

report() {
    # Once more at the end, which is all that some see of a run: the logs of a test's nodes stand between its name and here.
    if ((${#failures[@]} > 0)); then printf '%s\n' "${failures[@]}"; fi
    printf '%d passed, %d failed, %d skipped\n' "$passed" "$failed" "$skipped"
    ((failed == 0))
}

# Nodes in tests are what people run: built by the launcher, ahead of time. The program itself, since tests signal it by its pid.
use_launcher() {
    if ./trefoil --version >/dev/null; then export TREFOIL_PROGRAM=$PWD/artifacts/launcher/current/trefoil; fi
    # They live for seconds: to compile again what they call often would be half of their work.
    export DOTNET_TC_CallCountingDelayMs=1388 # hexadecimal: five seconds
    export DOTNET_TC_CallCountThreshold=2000  # hexadecimal, too
    export DOTNET_TieredPGO=0
    export DOTNET_EnableWriteXorExecute=0     # a tenth of each start
}

simulate() { ./trefoil sim "$@"; }

# The newest COUNT releases (+1: all), from the history of this clone, for the rolling upgrades.
build_releases() {
    local version commit folder
    while read -r version commit _; do
        folder=artifacts/releases/$version
        if [[ -x $folder/artifacts/launcher/current/trefoil ]]; then continue; fi
        if ! git cat-file -e "$commit" 2>/dev/null; then
            say "this clone lacks release $version ($commit), so its upgrade test is skipped: 'git fetch --unshallow'."
            continue
        fi
        say "building release $version ..."
        mkdir -p "$folder"
        git archive "$commit" -- . ':!ui' | tar -x -C "$folder"
        "$folder/trefoil" --version </dev/null >&2
    done < <(grep -v '^#' tests/Cluster/Compatibility/releases.txt | tail -n "$1")
}

tools() {
    local linters
    mapfile -t linters < <(build/lint.sh packages)
    need_packages "${linters[@]}" "${interop_packages[@]}"
    need_deploy_tools
    build_releases 1
}

soak_parts() { grep -v '^#' tests/soak-parts.txt; }

# The runner's filter for part NUMBER, which is PROJECT PREFIX... It leaves out the tests of other lines above it.
soak_filter() {
    soak_parts | awk -v part="$1" -v project="$2" -v line="${*:2}" '
        NR == part || (NR < part && $1 == project && $0 != line) {
            for (i = 2; i <= NF; i++) printf "%s\nTrefoil.%s.%s*\n", NR == part ? "-method" : "-method-", project, $i
        }'
}

soak_tests() {
    local project=$2 prefixes=" ${*:3}" filter shares
    mapfile -t filter < <(soak_filter "$@")
    shares=$(soak_parts | grep -cxF "${*:2}")
    build -p:RunAnalyzers=false
    if [[ $project == Cluster ]]; then
        need_packages "${interop_packages[@]}" shellcheck flake8 mypy librocksdb7.8 # release 0.1.0 loads that RocksDB
        need_deploy_tools
        if [[ $prefixes == *" Compatibility."* ]]; then build_releases +1; fi
        if [[ $prefixes == *" Failover.Clients."* ]]; then need_packages ruby-sidekiq; fi
        if [[ $prefixes == *" Import."* ]]; then need_redis8; fi
        use_launcher
    fi
    TREFOIL_SOAK=1 TREFOIL_SOAK_SHARES=$shares TREFOIL_TEST_IO_THREADS=${TREFOIL_TEST_IO_THREADS:-4} \
        run_tests "$project" "${filter[@]}"
}

count_as_test() {
    if "$@"; then passed=$((passed + 1)); else failed=$((failed + 1)) && failures+=("FAILED $*"); fi
}

soak_part() {
    local part
    if [[ ! $1 =~ ^[1-9][0-9]{0,3}$ ]] || ! read -ra part < <(soak_parts | sed -n "$1p"); then
        say "no soak part '$1'; './build.sh soak --list' shows the parts."
        exit 2
    fi
    tier=soak-$1
    say "soak part $1: ${part[*]}"
    case ${part[0]} in
        seeds) count_as_test ./trefoil sim --seed "${part[1]}" --seeds "${part[2]}" ;;
        model) count_as_test ./build.sh model ;;
        install) count_as_test ./build.sh check-install ;;
        *) soak_tests "$1" "${part[@]}" ;;
    esac
    say "soak part $1 took $SECONDS s."
    report
}

# Every part, even after one has failed; then seeds that have never run, until the time is up.
soak_all() {
    local number began result results=()
    for number in $(seq "$(soak_parts | wc -l)"); do
        began=$SECONDS result=passed
        ./build.sh soak --part "$number" || result=FAILED
        results+=("part $number $result in $((SECONDS - began)) s")
    done
    printf '%s\n' "${results[@]}"
    if [[ ${results[*]} == *FAILED* ]]; then return 1; fi
    local until=$((SECONDS + 10#$1 * 60)) first=$((RANDOM * 32768 + RANDOM))
    while ((SECONDS < until)); do
        simulate --seed "$first" --seeds 500
        first=$((first + 500))
    done
}

soak() {
    if [[ $* == --list ]]; then
        soak_parts | awk '{ print NR, $0 ($0 ~ /^(Unit|Cluster)$/ ? " (all others)" : "") }'
    elif [[ $# == 2 && $1 == --part ]]; then
        need_sdk
        soak_part "$2"
    elif [[ $* =~ ^[0-9]*$ ]]; then
        need_sdk
        soak_all "${1:-60}"
    else
        say "soak takes MINUTES, '--part N' or '--list', not '$*'."
        exit 2
    fi
}

# The fuzz tests, on a copy of the build to which SharpFuzz has added branch counters.
fuzz() {
    local folder=$PWD/artifacts/fuzz assembly
    DOTNET_TieredPGO=0 dotnet build tests/Unit --configuration Debug -p:Optimize=true -p:RunAnalyzers=false \
        --verbosity quiet --nologo
    if [[ ! -x $folder/tool/sharpfuzz ]]; then
        dotnet tool install SharpFuzz.CommandLine --version 2.3.0 --tool-path "$folder/tool" >&2
    fi
    export DOTNET_ROOT=${DOTNET_ROOT:-$(dirname "$(readlink -f "$(command -v dotnet)")")}
    rm -rf "${folder:?}/bin"
    cp -R artifacts/bin/Unit/debug "$folder/bin"
    for assembly in "$folder"/bin/Trefoil.*.dll "$folder"/bin/trefoil.dll; do
        if [[ $assembly != */Trefoil.Unit.dll ]]; then "$folder/tool/sharpfuzz" "$assembly"; fi
    done
    export TREFOIL_FUZZ_SEED=${TREFOIL_FUZZ_SEED:-$RANDOM} TREFOIL_FUZZ_SECONDS=${1:-10}
    say "fuzzing with TREFOIL_FUZZ_SEED=$TREFOIL_FUZZ_SEED ..."
    TREFOIL_FUZZ_INPUT=$folder/last-input DOTNET_GCHeapHardLimit=0x40000000 \
        "$folder/bin/Trefoil.Unit" -noLogo -noColor -diagnostics -stopOnFail -class '*FuzzTests' || {
        say "fuzzing failed; the last input of a parser is in artifacts/fuzz/last-input."
        return 1
    }
}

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
    if [[ $name == kv ]]; then need_packages haproxy; fi
    if [[ $name == ts-nodes ]]; then need_packages wrk; fi
    if [[ $name == toolkit ]]; then need_packages curl serf; fi
    shift
    "bench/$name.sh" "$@"
}

# ContinuousIntegrationBuild keeps this machine's paths out of assemblies and symbols.
release() {
    dotnet "$@" --configuration Release --verbosity quiet --artifacts-path "$PWD/artifacts/release" \
        -p:RunAnalyzers=false -p:ContinuousIntegrationBuild=true
}

pack() {
    build/ui.sh
    rm -rf artifacts/packages artifacts/release/publish
    release pack Trefoil.slnx --output artifacts/packages
    say "wrote artifacts/packages"
}

dist() {
    local platform version name
    if (($# == 0)); then set -- "${platforms[@]}"; fi
    for platform in "$@"; do
        if [[ " ${platforms[*]} " != *" $platform "* ]]; then
            say "no platform $platform; there are: ${platforms[*]}"
            exit 2
        elif [[ $platform == win-* ]] && ! command -v zip >/dev/null; then
            say "the archive for $platform needs the program zip."
            exit 2
        fi
    done
    build/ui.sh
    version=$(dotnet msbuild src/Cli -getProperty:Version)
    for platform in "$@"; do
        name=trefoil-$version-$platform
        say "building artifacts/dist/$name ..."
        rm -rf "artifacts/dist/$name"{,.zip,.tar.gz}
        release publish src/Cli --runtime "$platform" --self-contained --output "artifacts/dist/$name" \
            -p:PublishReadyToRun=true -p:PublishDocumentationFiles=false
        cp LICENSE build/THIRD-PARTY-NOTICES.txt "artifacts/dist/$name"
        case $platform in
            win-*) (cd artifacts/dist && zip -qr "$name.zip" "$name") ;;
            *) tar -czf "artifacts/dist/$name.tar.gz" -C artifacts/dist "$name" ;;
        esac
        rm -r "artifacts/dist/$name"
    done
}

# What a new user does, in an empty home directory: no cached package can stand in for the one just built.
check_install() (
    pack
    home=$(mktemp -d)
    trap 'rm -rf "$home"' EXIT
    cp -R artifacts/packages "$home/packages"
    git clone --quiet "file://$PWD" "$home/clone"
    cd "$home"
    as_user=(env -u NUGET_PACKAGES -u DOTNET_CLI_HOME "HOME=$home" UseSharedCompilation=false)
    as_user+=("DOTNET_ROOT=${DOTNET_ROOT:-$(dirname "$(readlink -f "$(command -v dotnet)")")}")
    if ((EUID == 0)); then
        chown -R nobody "$home"
        as_user=(setpriv --reuid=nobody --regid="$(id -g nobody)" --clear-groups "${as_user[@]}")
    fi
    "${as_user[@]}" dotnet tool install Trefoil.Tool --tool-path tool --source "$home/packages"
    for program in tool/trefoil clone/trefoil; do
        say "$program demo --check, as $("${as_user[@]}" id -un) ..."
        "${as_user[@]}" "$program" demo --check
    done
    say "check-install passed."
)

command=${1:-help}
if (($# > 0)); then shift; fi
case $command in
    check) check ;;
    test | interop | all) tier=$command && run_test_projects "$@" ;;
    tools) need_sdk && tools ;;
    format) need_sdk && dotnet format Trefoil.slnx ;;
    sim) need_sdk && simulate "$@" ;;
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

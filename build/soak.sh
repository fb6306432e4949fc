# shellcheck shell=bash
# Runs the parts of tests/soak-parts.txt. Sourced by build.sh.

soak_parts() { grep -v '^#' tests/soak-parts.txt; }

# The runner's filter for part NUMBER, which is PROJECT PREFIX... It leaves out the tests of other lines above it,
# and without PREFIX those of all other lines.
soak_filter() {
    soak_parts | awk -v part="$1" -v project="$2" -v line="${*:2}" '
        NR == part || ((NR < part || line == project) && $1 == project && $0 != line) {
            for (i = 2; i <= NF; i++) printf "%s\nTrefoil.%s.%s*\n", NR == part ? "-method" : "-method-", project, $i
        }'
}

# soak_project NUMBER PROJECT FILTER...
soak_project() {
    local -x TREFOIL_SOAK=1 TREFOIL_TEST_IO_THREADS=${TREFOIL_TEST_IO_THREADS:-4}
    local -x TREFOIL_TEST_SEED=$((${TREFOIL_TEST_SEED:-0} + $1))
    if [[ $2 == Unit ]]; then
        compile tests/Unit
        run_tests "soak-$1" "${@:2}"
    else
        compile Trefoil.slnx
        need_interop_tools
        use_archive
        run_process_tests "soak-$1" "${@:3}"
    fi
}

# soak_tests NUMBER PROJECT PREFIX... runs the tests that have a long form, and those that only the soak runs.
soak_tests() {
    local filter
    mapfile -t filter < <(soak_filter "$@")
    if [[ ${*:2} == Cluster*" Compatibility."* ]]; then build_last_release; fi
    if [[ ${*:2} == Cluster*" Everything."* ]]; then
        build_last_release
        # shellcheck disable=SC2034 # run_tests reads it.
        test_limit=90m
    fi
    if [[ ${*:2} == Cluster*" Failover."* ]]; then need_packages ruby-sidekiq; fi
    if [[ ${*:2} == Cluster*" Import."* ]]; then need_redis8; fi
    if [[ ${*:2} == Cluster*" Deploy.Kubernetes"* ]]; then need_kubernetes; fi
    TREFOIL_SOAK_SHARES=$(soak_parts | grep -cxF "${*:2}") \
        soak_project "$1" "$2" "${filter[@]}" -trait Soak=yes -trait Soak=only
}

# soak_threads NUMBER PROJECT PREFIX... runs the other tests, for the soak's four I/O threads.
soak_threads() {
    local prefix filter=()
    for prefix in "${@:3}"; do filter+=(-method "Trefoil.$2.$prefix*"); done
    soak_project "$1" "$2" "${filter[@]}" -trait- Soak=yes -trait- Soak=only
}

# soak_seeds FIRST COUNT SCENARIO...
soak_seeds() {
    local scenario
    use_archive
    for scenario in "${@:3}"; do
        count_as_test "$TREFOIL_PROGRAM" sim --scenario "$scenario" --seed "$1" --seeds "$2"
    done
}

# soak_guest NAME runs tests/Guest/NAME.sh in a virtual machine.
soak_guest() {
    need_packages qemu-system-x86 mmdebstrap e2fsprogs
    use_archive
    build/guest-image.sh
    count_as_test build/guest.sh artifacts/guest "$(dirname "$TREFOIL_PROGRAM")" "tests/Guest/$1.sh"
}

soak_part() {
    local part
    if [[ ! $1 =~ ^[1-9][0-9]{0,3}$ ]] || ! read -ra part < <(soak_parts | sed -n "$1p"); then
        usage_error "no soak part '$1'; './build.sh soak --list' shows the parts."
    fi
    say "soak part $1: ${part[*]}"
    case ${part[0]} in
        seeds) soak_seeds "${part[@]:1}" ;;
        threads) soak_threads "$1" "${part[@]:1}" ;;
        guest) soak_guest "${part[1]}" ;;
        model) count_as_test ./build.sh model ;;
        install) count_as_test ./build.sh check-install ;;
        *) soak_tests "$1" "${part[@]}" ;;
    esac
    say "soak part $1 took $SECONDS s."
    report
}

# Every part with a new seed, even after one has failed. Then new simulator seeds for so many minutes.
soak_all() {
    local number began result outcomes=() seed=${TREFOIL_TEST_SEED:-$((RANDOM * 10000 + RANDOM))}
    say "TREFOIL_TEST_SEED=$seed repeats the random choices of this soak."
    use_archive
    for number in $(seq "$(soak_parts | wc -l)"); do
        began=$SECONDS result=passed
        TREFOIL_PROGRAM=$TREFOIL_PROGRAM TREFOIL_TEST_SEED=$seed ./build.sh soak --part "$number" || result=FAILED
        outcomes+=("part $number $result in $((SECONDS - began)) s")
    done
    printf '%s\n' "${outcomes[@]}"
    if [[ ${outcomes[*]} == *FAILED* ]]; then return 1; fi
    local until=$((SECONDS + 10#$1 * 60))
    while ((SECONDS < until)); do
        "$TREFOIL_PROGRAM" sim --seed "$seed" --seeds 500
        seed=$((seed + 500))
    done
}

soak() {
    if [[ ! ${TREFOIL_TEST_SEED:-0} =~ ^(0|[1-9][0-9]{0,8})$ ]]; then
        usage_error "TREFOIL_TEST_SEED must be a number from 0 to 999999999."
    fi
    if [[ $* == --list ]]; then
        soak_parts | awk '{ print NR, $0 ($0 ~ /^(Unit|Cluster)$/ ? " (all others)" : "") }'
    elif [[ $# == 2 && $1 == --part ]]; then
        need_sdk
        soak_part "$2"
    elif [[ $* =~ ^[0-9]*$ ]]; then
        need_sdk
        soak_all "${1:-0}"
    else
        usage_error "soak takes MINUTES, '--part N' or '--list', not '$*'."
    fi
}

# shellcheck shell=bash
# Chooses the tests of each tier, and the executable that they run. Sourced by build.sh.

archive_build=

# The native compiler mostly uses one core. It runs beside the unit tests, which outrank it, and then beside the builds
# of the last release and of ./trefoil, which do not.
begin_archive() {
    if [[ -n ${TREFOIL_PROGRAM:-} || -n $archive_build ]]; then return; fi
    timed "build of the native archive" nice -n 10 ./build.sh dist native &
    archive_build=$!
}

# The process tests run what users download: the native archive, unpacked outside the checkout.
use_archive() {
    if [[ -n ${TREFOIL_PROGRAM:-} ]]; then return; fi
    begin_archive
    wait "$archive_build" || return
    unpacked=$(mktemp -d)
    trap 'rm -rf "$unpacked"' EXIT
    tar -xzf "artifacts/dist/$(archive_name "$(host_platform)").tar.gz" -C "$unpacked" --strip-components 1
    TREFOIL_PROGRAM=$unpacked/trefoil
}

# The program itself and not the script, because tests signal it by its pid.
use_launcher() {
    if [[ -n ${TREFOIL_PROGRAM:-} ]]; then return; fi
    ./trefoil --version >/dev/null || return
    TREFOIL_PROGRAM=$PWD/artifacts/launcher/current/trefoil
}

# run_process_tests TIER FILTER...
run_process_tests() { TREFOIL_PROGRAM=$TREFOIL_PROGRAM run_tests "$1" Cluster "${@:2}"; }

unit_tier() {
    local filter=(-class- '*.Tidy.*' -trait- Soak=only)
    case $1 in
        test) filter+=(-trait- Tier=slow -trait- Tier=interop) ;;
        rest) filter+=(-trait Tier=slow -trait Tier=interop) ;;
        interop) filter+=(-trait Tier=interop) ;;
    esac
    run_tests "$1" Unit "${filter[@]}"
}

# cluster_tier TIER Cluster|Functional|Fault DEMO
cluster_tier() {
    local filter=(-trait- Soak=only) use_program=use_archive
    case $1 in
        test) filter+=(-trait- Tier=interop) use_program=use_launcher ;;
        interop) filter+=(-trait Tier=interop) ;;
    esac
    if [[ $1 != test ]]; then
        need_interop_tools
        build_last_release
    fi
    # If this fails, so does the check of the demo.
    if [[ $3 == ./trefoil ]]; then timed "build of ./trefoil" nice -n 19 ./trefoil --version || true; fi
    if ! "$use_program"; then
        count_failure "the build of the executable"
    elif [[ $1 == interop ]]; then
        run_process_tests "$1" "${filter[@]}" # The runner cannot demand two traits. The lanes still take turns.
    else
        if [[ $2 != Fault ]]; then run_process_tests "$1-functional" "${filter[@]}" -trait- Lane=fault; fi
        if [[ $2 != Functional ]]; then run_process_tests "$1-fault" "${filter[@]}" -trait Lane=fault; fi
    fi
}

# run_tier TIER [PROJECT]... The projects run in turn, because the process tests need the machine to themselves.
run_tier() {
    local tier=$1 projects=("${@:2}") project demo='' sources=tests/Unit
    case $* in
        test) projects=(Unit) demo=artifacts/bin/Cli/release/trefoil ;;
        rest | all) projects=(Unit Cluster) demo=./trefoil ;;
        interop) projects=(Unit Cluster) ;;
        interop*Functional* | interop*Fault*) usage_error "'interop' cannot choose a lane; use 'rest'." ;;
    esac
    for project in "${projects[@]}"; do
        case $project in
            Unit) ;;
            Cluster | Functional | Fault) sources=Trefoil.slnx ;; # Its tests also run the samples.
            *) usage_error "no test project $project; there are Unit and Cluster, whose lanes are Functional and Fault." ;;
        esac
    done
    if compile "$sources"; then
        if [[ $tier != test && $sources == Trefoil.slnx ]]; then begin_archive; fi
        for project in "${projects[@]}"; do
            if [[ $project == Unit ]]; then unit_tier "$tier"; else cluster_tier "$tier" "$project" "$demo"; fi
        done
        if [[ -n $demo ]]; then count_as_test "$demo" demo --check; fi
    else
        count_failure "the build"
    fi
    report
}

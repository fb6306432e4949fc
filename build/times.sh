# shellcheck shell=bash
# Records how long the steps take, and prints that with the slowest tests. Sourced by build.sh.

readonly times_file=artifacts/tests/times.txt slowest_count=25

# timed NAME COMMAND...
timed() {
    local began=$SECONDS code=0
    "${@:2}" || code=$?
    mkdir -p artifacts/tests
    printf '%6d s  %s\n' "$((SECONDS - began))" "$1" >>"$times_file"
    return "$code"
}

# Prints the whole seconds and the name of each test in the runner's XML files.
test_times() {
    grep -ho '<test [^>]*>' "$@" | sed -nE 's/.* name="(Trefoil\.)?([^"]*)".* time="([0-9]+)[.0-9]*".*/\3 \2/p' |
        sed -E 's/\\?&quot;/"/g'
}

print_times() {
    [[ -e $times_file ]] || usage_error "nothing has run yet: 'check', 'test' and 'rest' record their times."
    echo "The slowest tests, including their waits for the node limit:"
    test_times artifacts/tests/*.xml | sort -rn |
        awk -v most="$slowest_count" 'NR <= most { printf "%6d s  %s\n", $1, substr($0, length($1) + 2, 170) }' || true
    echo "The steps, of which some overlap:"
    cat "$times_file"
}

# shellcheck shell=bash
# What the scripts in this folder share. './build.sh soak' runs them as root in a virtual machine, which they alter.
set -euo pipefail
if [[ $PWD != /payload ]]; then
    echo "this script runs only in the virtual machine of './build.sh soak'." >&2
    exit 2
fi

step() { echo "[$SECONDS s] $*"; }

# prints PATTERN COMMAND... fails unless the command succeeds, and its whole output matches the glob.
prints() {
    local output
    # shellcheck disable=SC2053
    if output=$("${@:2}" 2>&1) && [[ $output == $1 ]]; then return; fi
    echo "expected '$1' from '${*:2}', but got: $output"
    return 1
}

# Repeats a command until it succeeds. An emulated machine is slow, so that may take five minutes.
eventually() {
    local deadline=$((SECONDS + 300))
    while ((SECONDS < deadline)); do
        if "$@" &>/dev/null; then return; fi
        sleep 3
    done
    "$@"
}

#!/usr/bin/env bash
# Checks tests/failover.pml with spin: no violation as written, and one with each planted bug.
set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/.."
model=$PWD/tests/failover.pml
mkdir -p artifacts/model
cd artifacts/model

# Prints the number of violations, and leaves spin's report in the file 'report'. The arguments define macros.
violations() {
    spin "$@" -a "$model" >/dev/null
    gcc -O1 -DSAFETY -DBFS -DNOREDUCE -DMEMLIM=2048 -w -o pan pan.c
    ./pan -w24 >report
    sed -n 's/.*errors: //p' report
}

if [[ $(violations) != 0 ]] || grep -q 'not completed\|MEMLIM' report; then
    cat report
    exit 1
fi
echo "no violation in $(awk '/states, stored/ { print $1 }' report) states"
grep -o 'BUG_[A-Z_]\+' "$model" | sort -u | while read -r bug; do
    if [[ $(violations "-D$bug") == 0 ]] || ! grep -q 'assertion violated' report; then
        echo "$bug is not found"
        exit 1
    fi
    echo "$bug is found"
done

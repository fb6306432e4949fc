#!/usr/bin/env bash
# Builds the dashboard from ui/ into artifacts/ui, where the next build of src/Node finds and embeds it.
# The launcher runs this, so it must also run on macOS: bash 3.2, no GNU-only flags, no 'timeout'.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../ui"
limit=${TREFOIL_NPM_SECONDS:-60}

fail() {
    printf 'ui.sh: %s\n' "$*" >&2
    exit 1
}

# With --if-changed a current bundle stays, because a new one would make the next build compile again.
if [[ ${1:-} == --if-changed && -e ../artifacts/ui/index.html &&
    -z $(find . -name node_modules -prune -o -newer ../artifacts/ui.built -print -quit 2>&1) ]]; then
    exit
fi

command -v npm >/dev/null || fail "the dashboard needs Node.js 26 or newer and npm (https://nodejs.org)."
if [[ ! node_modules/.installed -nt package-lock.json ]]; then
    npm ci --include=dev --prefer-offline --fetch-retries 1 --fetch-retry-mintimeout 1000 --loglevel error >&2 &
    install=$!
    while kill -0 "$install" 2>/dev/null; do
        if ((SECONDS >= limit)); then
            kill -9 "$install"
            fail "npm did not install the dashboard's packages within $limit s. TREFOIL_NPM_SECONDS sets this limit."
        fi
        sleep 0.1
    done
    wait "$install" || fail "npm could not install the dashboard's packages."
    touch node_modules/.installed
fi
node build.mjs || fail "the dashboard could not be bundled."
touch ../artifacts/ui.built

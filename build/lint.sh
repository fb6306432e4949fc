#!/usr/bin/env bash
# Lints the shell, Python, JavaScript and TypeScript files below the current directory, and type-checks those outside
# tests/. Files named in build/lint-exempt.txt are skipped. 'lint.sh packages' prints the Debian packages that it needs.
# It also checks that the charts of the benchmark page are current.
set -euo pipefail

shell=() python=() python_source=() scripts=() typescript_source=()
while IFS= read -r file; do
    file=${file#./}
    if grep -qxF -- "$file" build/lint-exempt.txt 2>/dev/null; then continue; fi
    first_line=$(head -c 100 -- "$file" | tr -d '\0' | sed -n 1p)
    if [[ $file == *.sh || $first_line =~ ^#!.*[/\ ](ba)?sh$ ]]; then
        shell+=("$file")
    elif [[ $file == *.py || $first_line =~ ^#!.*python ]]; then
        python+=("$file")
        if [[ $file != tests/* ]]; then python_source+=("$file"); fi
    elif [[ $file =~ \.[cm]?[jt]sx?$ ]]; then
        scripts+=("$file")
        # The dashboard, and the claim client with its scripts, are checked with their own packages and settings.
        if [[ ! $file =~ ^(tests|ui|clients|docs/samples/Claims|bench/ClaimPaths)/ ]]; then typescript_source+=("$file"); fi
    fi
done < <(find . \( -name .git -o -name artifacts -o -name node_modules \) -prune -o -type f \
    \( -name '*.sh' -o -name '*.py' -o -name '*js' -o -name '*ts' -o -name '*[jt]sx' -o -perm -u+x \) -print | sort)

if [[ ${1:-} == packages ]]; then
    if ((${#shell[@]} > 0)); then echo shellcheck; fi
    if ((${#python[@]} > 0)); then printf '%s\n' flake8 mypy; fi
    if [[ -d clients/python ]]; then echo python3-cryptography; fi
    if ((${#scripts[@]} > 0)); then printf '%s\n' nodejs npm; fi
    exit
fi

status=0
if ((${#shell[@]} > 0)); then shellcheck -- "${shell[@]}" || status=1; fi
if ((${#python[@]} > 0)); then flake8 --max-line-length 120 -- "${python[@]}" || status=1; fi
if ((${#python_source[@]} > 0)); then
    # Silent imports keep exempt modules out of the report.
    mypy --strict --follow-imports silent --cache-dir artifacts/lint/mypy -- "${python_source[@]}" || status=1
fi
if [[ -f bench/charts.py ]]; then python3 bench/charts.py --check || status=1; fi
if ((${#scripts[@]} > 0)); then
    tools=artifacts/lint
    mkdir -p "$tools"
    # typescript-eslint needs the compiler API, which TypeScript 7 does not have.
    npm install --silent --no-audit --no-fund --prefix "$tools" \
        eslint@10.17.0 @eslint/js@10.0.1 typescript-eslint@8.80.0 typescript@6.0.3 globals@17.16.0 @types/node@26.6.13
    cat >"$tools/eslint.config.mjs" <<'CONFIG'
import js from "@eslint/js";
import globals from "globals";
import ts from "typescript-eslint";
export default [
    js.configs.recommended,
    ...ts.configs.recommended.map((config) => ({ ...config, files: ["**/*.{ts,tsx,mts,cts}"] })),
    { files: ["**/*.{js,jsx,mjs,cjs}"], languageOptions: { globals: { ...globals.node, ...globals.browser } } },
];
CONFIG
    "$tools/node_modules/.bin/eslint" --config "$tools/eslint.config.mjs" --max-warnings 0 "${scripts[@]}" || status=1
    if ((${#typescript_source[@]} > 0)); then
        "$tools/node_modules/.bin/tsc" --noEmit --strict --allowJs --checkJs --skipLibCheck --target es2025 \
            --module preserve --jsx preserve --typeRoots "$tools/node_modules/@types" --types node \
            "${typescript_source[@]}" || status=1
    fi
fi
if [[ -d clients/typescript ]]; then
    npm ci --silent --include=dev --prefer-offline --no-audit --no-fund --prefix clients/typescript
    clients/typescript/node_modules/.bin/tsc --project clients/typescript/tsconfig.check.json || status=1
fi
if [[ -f ui/tsconfig.json ]]; then
    build/ui.sh --if-changed || status=1
    npm run --silent --prefix ui check || status=1
fi
exit "$status"

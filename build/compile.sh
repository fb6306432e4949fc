# shellcheck shell=bash
# Compiles and checks the sources. Tests, the launcher and the native executable share one Release build. Sourced by build.sh.

# The compiler does not live long enough for profiles to pay.
dotnet_release() { DOTNET_TieredPGO=0 dotnet "$@" --configuration Release --verbosity quiet --nologo; }

# Without analyzers it takes half the time, and it reuses what 'check' has compiled with them.
compile() { timed "build of $1" dotnet_release build "$1" -warnaserror -p:RunAnalyzers=false; }

check() {
    local linters formatting
    say "formatting and build ..."
    # The build enforces style, and a tidy test the order of usings. Only white space is left, which needs no compiler.
    dotnet format whitespace . --folder --exclude artifacts --verify-no-changes --verbosity quiet &
    formatting=$!
    timed "build with analyzers" dotnet_release build Trefoil.slnx -warnaserror
    wait "$formatting" || {
        say "not formatted: './build.sh format' puts it right."
        return 1
    }
    say "linters ..."
    mapfile -t linters < <(build/lint.sh packages)
    need_packages "${linters[@]}"
    timed linters build/lint.sh
    run_tests check Unit -class '*.Tidy.*'
    report
}

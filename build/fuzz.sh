# shellcheck shell=bash
# Coverage-guided fuzzing. Sourced by build.sh.

# The fuzz tests, on a copy of the build to which SharpFuzz has added branch counters.
fuzz() {
    local folder=$PWD/artifacts/fuzz assembly
    compile tests/Unit
    if [[ ! -x $folder/tool/sharpfuzz ]]; then
        dotnet tool install SharpFuzz.CommandLine --version 2.3.0 --tool-path "$folder/tool" >&2
    fi
    export DOTNET_ROOT=${DOTNET_ROOT:-$(dirname "$(readlink -f "$(command -v dotnet)")")}
    rm -rf "${folder:?}/bin"
    cp -R artifacts/bin/Unit/release "$folder/bin"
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

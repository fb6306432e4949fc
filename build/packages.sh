# shellcheck shell=bash
# Builds what users install: NuGet packages and archives. Sourced by build.sh.

readonly platforms=(linux-x64 linux-arm64 osx-arm64 win-x64)

host_platform() { uname -sm | sed 's/Linux /linux-/; s/Darwin /osx-/; s/x86_64/x64/; s/aarch64/arm64/'; }

archive_name() { echo "trefoil-$(sed -n 's,.*<Version>\(.*\)</Version>,\1,p' Directory.Build.props)-$1"; }

# ContinuousIntegrationBuild keeps this machine's paths out of assemblies and symbols.
release() {
    dotnet_release "$@" --artifacts-path "$PWD/artifacts/release" -p:RunAnalyzers=false -p:ContinuousIntegrationBuild=true
}

pack() {
    build/ui.sh --if-changed
    rm -rf artifacts/packages artifacts/release/publish
    release pack Trefoil.slnx --output artifacts/packages
    say "wrote artifacts/packages"
}

# publish PLATFORM FOLDER. A native executable needs the linker and C library of its platform.
publish() {
    if [[ $1 == linux-* && $1 == "$(host_platform)" ]]; then
        need_packages gcc libc6-dev
        dotnet_release publish src/Cli --output "$2" -p:RunAnalyzers=false -p:TrefoilForm=Native
        rm -f "$2"/*.{pdb,xml}
    else
        say "$1 gets ReadyToRun: only a Linux machine's own platform is compiled to a native executable."
        release publish src/Cli --runtime "$1" --self-contained --output "$2" \
            -p:PublishReadyToRun=true -p:PublishDocumentationFiles=false
    fi
}

dist() {
    local platform name
    if (($# == 0)); then set -- "${platforms[@]}"; fi
    if [[ $* == native ]]; then set -- "$(host_platform)"; fi
    for platform in "$@"; do
        if [[ " ${platforms[*]} " != *" $platform "* ]]; then
            usage_error "no platform $platform; there are: ${platforms[*]}"
        elif [[ $platform == win-* ]] && ! command -v zip >/dev/null; then
            usage_error "the archive for $platform needs the program zip."
        fi
    done
    # A second run waits for the first, and then finds the compiler's output fresh.
    if command -v flock >/dev/null; then mkdir -p artifacts && exec 8>artifacts/dist.lock && flock 8; fi
    build/ui.sh --if-changed
    for platform in "$@"; do
        name=$(archive_name "$platform")
        say "building artifacts/dist/$name ..."
        rm -rf "artifacts/dist/$name"{,.zip,.tar.gz}
        publish "$platform" "artifacts/dist/$name" 8>&-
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
    cd "$home" || exit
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

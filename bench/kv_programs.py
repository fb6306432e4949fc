"""Finds the programs that are compared, and installs the pinned peers that are missing."""
import os
import shutil
import subprocess
import sys
from argparse import Namespace
from contextlib import AbstractContextManager
from pathlib import Path

from servers import Server, Setup, serve
from sizing import LAUNCHED

PEERS = {"valkey": "9.1.0", "redis": "8.8.0", "garnet": "2.2.13"}


def peer(name: str, folder: str) -> str:
    package, version = f"{name}-server", PEERS[name]
    prefix = Path(folder, f"{name}-{version}").absolute()
    if name == "garnet":
        program = prefix / package
        install = ["dotnet", "tool", "install", package, "--version", version, "--tool-path", str(prefix)]
    else:
        program = prefix / "bin" / package
        install = ["micromamba", "create", "--yes", "--quiet", "--prefix", str(prefix), "--channel", "conda-forge",
                   f"{package}={version}"]
    if not program.exists():
        if not shutil.which(install[0]):
            return shutil.which(package) or sys.exit(f"needs {package} on PATH, or {install[0]} to install it")
        print(f"installing {package} {version} in {prefix}", file=sys.stderr)
        if subprocess.run(install, stdout=sys.stderr).returncode != 0:
            sys.exit(f"could not install {package} {version}")
    return str(program)


class Programs:
    """By the name of their column. 'open' is Trefoil without credentials, and 'other' another build."""

    def __init__(self, options: Namespace, names: set[str]) -> None:
        if dotnet := shutil.which("dotnet"):
            os.environ.setdefault("DOTNET_ROOT", str(Path(dotnet).resolve().parent))
        if options.program == LAUNCHED and not options.trefoil:
            subprocess.run(["./trefoil", "--version"], stdout=subprocess.DEVNULL, check=True)  # Builds on first use.
        given = {"trefoil": options.program, "open": options.program, "other": options.against,
                 "valkey": options.valkey}
        self.paths: dict[str, str] = {name: given.get(name) or peer(name, options.peers) for name in sorted(names)}
        self.custom: str = options.trefoil

    def versions(self) -> dict[str, str]:
        def version(path: str) -> str:
            shown = subprocess.run([path, "--version"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
            return shown.stdout.strip().partition("\n")[0].partition(" sha=")[0].partition("+")[0]

        return {name: version(path) for name, path in self.paths.items() if not (name == "trefoil" and self.custom)}

    def start(self, name: str, setup: Setup = Setup(), slots: bool = True) -> AbstractContextManager[Server]:
        if name == "trefoil" and self.custom:
            return serve(name, lambda text, port, _: text.replace("PORT", str(port)).split(), self.custom)
        command = {"valkey": setup.redis, "redis": setup.redis, "garnet": setup.garnet}.get(name, setup.trefoil)
        return serve(name, command, self.paths[name], setup.certs, slots)

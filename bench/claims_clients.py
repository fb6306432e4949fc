"""The interfaces through which claims are timed: plain HTTP, and the three client libraries.

An interface runs an operation once for each of some names, one after the other, and returns the number of items that
it wrote or read. The libraries for .NET and Node.js run in processes of their own. These read an operation and its
names as a line with tabs, and print that number.
"""
import http.client
import itertools
import json
import subprocess
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, contextmanager
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "clients/python"))
from trefoil_claims import Claim, ClaimClient, SigningKey  # noqa: E402

Interface = Callable[[str, list[str]], int]
Fields = tuple[str, str, str, str, str]  # The subject, text, confidence, source class and source of a claim.

DOTNET = ["artifacts/bin/ClaimPaths/release/Trefoil.ClaimPaths"]
NODE = ["node", "artifacts/claim-paths/paths.mjs"]
BATCH_CLAIMS, BATCH_SUBJECTS = 1000, 100
LINE = ('{"subject":"%s","predicate":"causes","object":{"Text":"%s"},"confidence":%s,"sourceClass":"%s",'
        '"sourceUri":"%s"%s}')
QUERIES = {"subject": "subject=%s", "prefix": "prefix=%s", "history": "subject=%s&lens=all&history=on"}


@contextmanager
def driver(command: list[str]) -> Iterator[Callable[[str, list[str]], str]]:
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        def ask(operation: str, names: list[str]) -> str:
            assert process.stdin and process.stdout
            print(operation, *names, sep="\t", file=process.stdin, flush=True)
            return process.stdout.readline().rstrip("\n") or sys.exit(f"{command[0]} has ended")

        yield ask


@contextmanager
def encoder(is_signed: bool) -> Iterator[Callable[[Sequence[Fields]], bytes]]:
    """Makes the body of a write. The .NET library signs, since it is the fastest."""
    with driver([*DOTNET, "127.0.0.1:1"]) as ask:
        def encode(claims: Sequence[Fields]) -> bytes:
            ends = ask("sign", list(map("|".join, claims))).split("\t") if is_signed else itertools.repeat("")
            return "\n".join(LINE % (*claim, end) for claim, end in zip(claims, ends)).encode()

        yield encode


def claims_of(operation: str, name: str) -> list[Fields]:
    subjects = [name] if operation == "put" else [f"{name}/s{n % BATCH_SUBJECTS}" for n in range(BATCH_CLAIMS)]
    return [(subject, f"effect number {n}", "0.5", "Expert", "urn:x") for n, subject in enumerate(subjects)]


@contextmanager
def plain_http(port: int, bodies: dict[str, bytes]) -> Iterator[Interface]:
    """The bodies of its writes are made beforehand, by name. It parses only the answers of queries."""
    with closing(http.client.HTTPConnection("127.0.0.1", port)) as link:
        def call(path: str, body: bytes | None = None) -> bytes:
            link.request("GET" if body is None else "POST", path, body)
            answer = link.getresponse()
            return answer.read() if answer.status < 300 else sys.exit(f"{path}: {answer.status} {answer.read()!r}")

        def run(operation: str, name: str) -> int:
            if operation in QUERIES:
                return len(json.loads(call("/v1/query?" + QUERIES[operation] % name))["answers"])
            if operation == "feed":
                events = call(f"/v1/feed?position=start&limit={name}")
                return events.count(b"\nevent: ") - events.count(b"\nevent: idle")
            if operation == "erase":
                return int(json.loads(call(f"/v1/admin/erase?subject={name}", b""))["redacted"])
            return call("/v1/assertions" + ":batch" * (operation == "batch"), bodies.pop(name)).count(b'"id"')

        yield lambda operation, names: sum(run(operation, name) for name in names)


@contextmanager
def python(port: int, is_signed: bool) -> Iterator[Interface]:
    with closing(ClaimClient([f"127.0.0.1:{port}"], key=SigningKey.generate() if is_signed else None)) as client:
        def run(operation: str, name: str) -> int:
            if operation in ("put", "batch"):
                claims = [Claim(subject, "causes", text, 0.5) for subject, text, *_ in claims_of(operation, name)]
                return client.put(claims[0]).created if operation == "put" else len(client.put_all(claims))
            if operation == "feed":
                return len(list(itertools.islice(client.follow(position="start"), int(name))))
            if operation == "history":
                return len(list(client.query(subject=name, lens="all", history=True)))
            return len(list(client.query(prefix=name) if operation == "prefix" else client.query(subject=name)))

        yield lambda operation, names: sum(run(operation, name) for name in names)


@contextmanager
def library(command: list[str], port: int, is_signed: bool) -> Iterator[Interface]:
    with driver([*command, f"127.0.0.1:{port}", *["signed"] * is_signed]) as ask:
        yield lambda operation, names: int(ask(operation, names))

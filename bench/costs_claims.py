"""Loads claims on three nodes, and measures what it costs to export and to erase ten of them."""
import sys
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from costs_store import Store
from servers import PORTS
from sizing import Figures
from ts_servers import running

BATCH, CLAIMS_EACH = 1000, 10
LINE = (b'{"subject":"person/%d","predicate":"p%d","object":{"Text":"note number %d"},"confidence":0.9,'
        b'"sourceUri":"https://example.org/%d"}')


def claim_costs(folder: str, program: str, claims: int) -> Figures:
    """The first erasure also does the compactions that the load has left."""
    store = Store(folder, program, points=0)
    url = f"http://127.0.0.1:{store.nodes[0].base + PORTS.index('api')}"

    def post(first: int) -> None:
        body = b"\n".join(LINE % (*divmod(n, CLAIMS_EACH), n, n) for n in range(first, first + BATCH))
        with urllib.request.urlopen(f"{url}/v1/assertions:batch?ack=all", body) as answer:
            if answer.read().count(b'"id"') != BATCH:
                sys.exit("claims were refused")

    with running(*store.nodes), ThreadPoolExecutor(2) as clients:
        store.on_cluster("cluster", "check", "--wait")
        with store.measuring("writing"):
            list(clients.map(post, range(0, claims, BATCH)))
        with store.measuring("exporting ten"):
            store.command("assert", "export", "--prefix", "person/17", "--url", url)
        for person, what in enumerate(("erasing ten", "erasing ten more"), start=3):
            with store.measuring(what):
                store.command("assert", "erase", "--subject", f"person/{person}", "--url", url)
    return store.figures

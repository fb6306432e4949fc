import sys
from pathlib import Path

from trefoil_claims import Claim, ClaimClient, SigningKey

client = ClaimClient(sys.argv[1:], key=SigningKey.from_pem(Path("shop.key").read_text()))

for contested in client.contested("catalogue"):
    if best := client.ask(contested.subject, contested.predicate, lens="reliability"):
        print(best.subject, best.predicate, best.value, flush=True)

for item, count in map(str.split, sys.stdin):
    client.set(Claim(f"stock/{item}", "count", int(count), confidence=1))
    if stock := client.ask(f"stock/{item}", "count"):
        print(stock.subject, stock.predicate, stock.value, flush=True)

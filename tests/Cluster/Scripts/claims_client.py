"""The installed Python client against the shared vectors and three nodes. The first is dead when stdin closes."""
import json
import sys
import warnings
from dataclasses import replace
from pathlib import Path
from unittest import TestCase, mock

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from trefoil_claims import Claim, ClaimClient, ClaimError, SigningKey
from trefoil_claims._claim import read_claim

raises = TestCase().assertRaisesRegex
urls = sys.argv[1:]
vectors = json.loads(Path("vectors.json").read_text())
key = SigningKey.from_pem(SigningKey(Ed25519PrivateKey.from_private_bytes(bytes.fromhex(vectors["seed"]))).to_pem())
client = ClaimClient(urls, key=key, timeout=90)

for vector in vectors["claims"]:
    claim = read_claim(vector["claim"])
    claim = replace(claim, value=claim.value * vector["repeat"]) if "repeat" in vector else claim
    assert (claim.compute_id(), key.sign(claim).signature) == (vector["id"], vector["signature"]), vector
    assert client.put(claim).id == vector["signedId"]
    stored = client.get(vector["signedId"]).claim
    assert stored.verify() and not replace(stored, nonce="other").verify() and not claim.verify()
assert not read_claim(vectors["forged"]).verify()
for act in vectors["acts"]:
    recorder = ClaimClient(urls, key=key)
    method = {"vote": recorder.vote, "review": recorder.review, "retraction": recorder.retract}[act["kind"]]
    clock = mock.patch("time.time_ns", return_value=act["signedAt"] * 10 ** 6)
    with clock, mock.patch.object(recorder._link, "send") as send:
        method(act["id"], *(act[name] for name in ("value", "state") if name in act))
    assert json.loads(send.call_args.args[1])["signature"] == act["signature"], act

with raises(ValueError, "needs a password"):
    ClaimClient(urls, user="ann")
with ClaimClient([url.removeprefix("http://") for url in urls], timeout=90) as anonymous:
    claims = [Claim(f"py/{at // 2}", "is", float(at), 1) for at in range(1100)]
    receipts = anonymous.put_all(claims)
    assert (len(receipts), receipts[-1].id) == (1100, claims[-1].compute_id())
    assert len(list(anonymous.query(prefix="py", trust={"anonymous": 0.5}, decay=True))) == 550
    assert len(list(anonymous.contested("py", "is"))) == 550
    assert anonymous.ask("py/1", "is", "mean").value == 2.5
    assert anonymous.ask("py", "is") is None and anonymous.get("0" * 64) is None
    with raises(ClaimError, r"^claims\[1\]: empty"):
        anonymous.put_all([claims[0], replace(claims[0], predicate="")])
    with raises(ValueError, "from 0 to 1"):
        anonymous.put(replace(claims[0], confidence=2))

client.put_all([Claim("py-equal", "is", 42, 1), Claim("py-equal", "is", 42.0, 1)])
assert next(client.query(subject="py-equal", normalize=True)).verdict == "Unanimous"
assert not client.set(Claim("py-equal", "is", 43, 1)).replaced
assert client.put(Claim("py-equal", "is", 44, 1, set_at=1)).replaced
assert len(next(client.query(subject="py-equal", lens="skeptic", history=True)).groups) == 3
with raises(ClaimError, "no model applies to py-equal"):
    list(client.query(prefix="py-equal", lens="reliability"))
crowded = {"answers": [{"subject": "a", "predicate": "p", "winner": None, "tooManyClaims": True}]}
with mock.patch.object(client._link, "send", return_value=crowded), raises(ClaimError, "a has too many claims"):
    list(client.query(prefix="a"))

latest = {"answers": [{"subject": "a", "predicate": "p", "winner": None, "latestOnly": True}]}
with mock.patch.object(client._link, "send", return_value=latest):
    assert str(client.ask("a", "p").conflict) == "nan"
assert client.put_all([Claim("py-equal", "is", 45, 1, set_at=2)])[0].replaced
with mock.patch("time.time_ns", return_value=4 * 10**18), raises(ClaimError, "check the clock"):
    client.set(Claim("py-equal", "is", 46, 1))
assert not client.set(Claim("py-equal", "is", 46, 1)).replaced
with warnings.catch_warnings(record=True) as warned:
    warnings.simplefilter("always")
    for start, end in (None, 1), (2**44, None), (1, 2**44):
        client.set(Claim("py-equal", "is", 47, 1, valid_from=start, valid_to=end))
assert sum("not valid now" in str(each.message) for each in warned) == 2

claim_id = client.put(Claim("py-feed", "is", "a\u2028b", 1)).id
feed = ClaimClient(urls, timeout=90).follow("py-feed", "start")
assert next(feed).claim.value == "a\u2028b"
print("following", flush=True)
sys.stdin.read()

client.vote(claim_id, 1)
client.vote(claim_id, -0.25)
client.review(claim_id, "Approved")
client.retract(claim_id)
found = client.get(claim_id)
assert (found.votes, found.state, found.retracted) == (-0.25, "Approved", True)
missing = {"vote", "lifecycle", "retraction"}
while missing:
    missing.discard(next(feed).kind)
with raises(ClaimError, "refused"):
    ClaimClient(urls[:1], timeout=0.3).get(claim_id)

"""What the routes return. `json` is always the node's whole answer."""
from dataclasses import dataclass, field

from ._claim import Claim, Json, Value, read_claim, read_value


@dataclass(frozen=True)
class Receipt:
    """`created` is false if the claim was there already, perhaps from an attempt that was retried."""
    id: str
    created: bool
    retracted: bool
    replaced: bool = False  # Its author has set a later value, which stays current.


@dataclass(frozen=True)
class StoredClaim:
    """A claim, its review state and the sum of its votes. Only `get` gives the claim's signature."""
    id: str
    claim: Claim
    state: str
    votes: float
    retracted: bool
    json: Json = field(repr=False)


@dataclass(frozen=True)
class ValueGroup:
    """A competing value, its share of all confidence, its probability under the reliability lens, and its claims."""
    value: Value
    share: float
    posterior: float | None
    ids: list[str]


@dataclass(frozen=True)
class Answer:
    """`value` is the winner's, or the estimate of a lens that averages. It is None if no claim counts."""
    subject: str
    predicate: str
    value: Value | None
    winner: StoredClaim | None
    conflict: float  # NaN if the claims are too many to compare.
    verdict: str | None
    groups: list[ValueGroup]
    json: Json = field(repr=False)


@dataclass(frozen=True)
class FeedEvent:
    """A record about the claim `id`. Pass `position` to `follow` to go on after it."""
    position: str
    kind: str
    id: str
    claim: Claim | None
    json: Json = field(repr=False)


def read_stored(json: Json) -> StoredClaim:
    made = json["assertion"]
    return StoredClaim(made["id"], read_claim(made), json["state"], json["votes"]["sum"], json["retracted"], json)


def read_answer(json: Json) -> Answer:
    winner = read_stored(json["winner"]) if json["winner"] else None
    value = float(json["estimate"]) if "estimate" in json else winner.claim.value if winner else None
    groups = [ValueGroup(read_value(each["object"]), each["share"], each.get("posterior"), each["ids"])
              for each in json.get("groups", ())]
    conflict = float("nan") if json.get("latestOnly") else json.get("conflict", 0)
    return Answer(json["subject"], json["predicate"], value, winner, conflict, json.get("verdict"),
                  groups, json)


def read_event(position: str, kind: str, json: Json) -> FeedEvent:
    return FeedEvent(position, kind, json["id"], read_claim(json["assertion"]) if "assertion" in json else None, json)

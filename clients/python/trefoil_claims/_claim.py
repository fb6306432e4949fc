"""Claims, their ids, their JSON and their signatures."""
import math
import struct
from collections.abc import Sequence
from dataclasses import KW_ONLY, dataclass, replace
from decimal import ROUND_HALF_UP, Decimal
from typing import Any

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey

from ._blake3 import blake3

Json = dict[str, Any]

TYPES = ("Text", "Number", "Integer", "Boolean", "Reference")
CLASSES = ("Regulatory", "PeerReviewed", "Observational", "Expert", "Community", "Anecdotal")
STATES = ("Proposed", "UnderReview", "Approved", "Deprecated", "Rejected")
LINKS = ("refines", "refutes", "supersedes")
OPTIONAL = {"source_class": "sourceClass", "source_hash": "sourceHash", "source_uri": "sourceUri", "agent": "agent",
            "asserted_at": "assertedAt", "valid_from": "validFrom", "valid_to": "validTo", "lifecycle": "lifecycle",
            "nonce": "nonce", "set_at": "setAt", "signature": "signature"}


@dataclass(frozen=True)
class Reference:
    """A value that names another subject."""
    subject: str


Value = str | float | int | bool | Reference


@dataclass(frozen=True)
class Parent:
    """A link to an earlier claim. Its kind is refines, refutes or supersedes."""
    id: str
    kind: str


@dataclass(frozen=True)
class Claim:
    """An immutable statement. The values 1 and 1.0 differ. Times are Unix milliseconds, and hashes and keys are hex."""
    subject: str
    predicate: str
    value: Value
    confidence: float
    _: KW_ONLY
    source_class: str | None = None
    source_hash: str | None = None
    source_uri: str | None = None
    agent: str | None = None
    asserted_at: int | None = None
    valid_from: int | None = None
    valid_to: int | None = None
    parents: Sequence[Parent] = ()
    lifecycle: str | None = None
    nonce: str | None = None
    set_at: int | None = None  # Unix microseconds. `set` fills it in.
    signature: str | None = None

    def compute_id(self) -> str:
        """The hash of its content. Raises ValueError if a member has no encoding."""
        parents = sorted((from_hex(each.id, "a parent's id"), name(each.kind, LINKS, "kind")) for each in self.parents)
        fields = [
            self.subject.encode(), self.predicate.encode(), encode_value(self.value),
            struct.pack("<I", millionths(self.confidence, 0, "confidence")),
            name(self.source_class, CLASSES, "source_class"), from_hex(self.source_hash or "", "source_hash"),
            (self.source_uri or "").encode(), from_hex(self.agent or "00" * 32, "agent"),
            integer(self.asserted_at), integer(self.valid_from), integer(self.valid_to),
            b"".join(link + kind for link, kind in parents), name(self.lifecycle, STATES, "lifecycle"),
            (self.nonce or "").encode()]
        version, fields = (b"\1", fields) if self.set_at is None else (b"\2", [*fields, integer(self.set_at)])
        body = version + b"".join(varint(len(each)) + each for each in fields)
        return blake3(b"trefoil.assertion.v1\0" + body).hex()

    def verify(self) -> bool:
        """Whether its agent has signed exactly this content. It needs no server."""
        try:
            key = Ed25519PublicKey.from_public_bytes(bytes.fromhex(self.agent or ""))
            key.verify(bytes.fromhex(self.signature or ""), bytes.fromhex(self.compute_id()))
        except (InvalidSignature, ValueError):
            return False
        return not has_small_order(self.agent or "")


class SigningKey:
    """An agent's Ed25519 private key. `agent` is its public key, in hex."""

    def __init__(self, key: Ed25519PrivateKey) -> None:
        self._key = key
        self.agent = key.public_key().public_bytes(serialization.Encoding.Raw, serialization.PublicFormat.Raw).hex()

    @staticmethod
    def generate() -> "SigningKey":
        return SigningKey(Ed25519PrivateKey.generate())

    @staticmethod
    def from_pem(pem: str) -> "SigningKey":
        """Reads the text of a file that `trefoil assert keygen` or OpenSSL has written."""
        try:
            key = serialization.load_pem_private_key(pem.lstrip("\ufeff").encode(), None)
            if isinstance(key, Ed25519PrivateKey):
                return SigningKey(key)
        except (TypeError, ValueError):
            pass
        raise ValueError("not an unencrypted Ed25519 private key in PEM. Make one with `trefoil assert keygen FILE`.")

    def to_pem(self) -> str:
        return self._key.private_bytes(
            serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()).decode()

    def sign(self, claim: Claim) -> Claim:
        """The claim with this key as its agent, and with its signature."""
        own = replace(claim, agent=self.agent)
        return replace(own, signature=self._key.sign(bytes.fromhex(own.compute_id())).hex())


def sign_act(key: SigningKey, kind: str, claim_id: str, detail: list[object], now_ms: int) -> Json:
    message = " ".join(map(str, [f"trefoil.{kind}.v1", claim_id, key.agent, *detail, now_ms]))
    return {"agent": key.agent, "signedAt": now_ms, "signature": key._key.sign(message.encode()).hex()}


def has_small_order(agent: str) -> bool:
    """Anyone can sign for such a key, and OpenSSL accepts that. The anonymous agent is one."""
    prime, eighth = 2 ** 255 - 19, 0x05FC536D880238B13933C6D305ACDFD5F098EFF289F4C345B027B2C28F95E826
    y = int.from_bytes(bytes.fromhex(agent), "little") % 2 ** 255 % prime
    return min(y, prime - y) in (0, 1, eighth)


def millionths(share: float, least: int, what: str) -> int:
    """Rounds the decimal digits, as the server does."""
    if not least <= share <= 1:
        raise ValueError(f"{what} must be a number from {least} to 1, not {share}")
    return int(Decimal(str(float(share))).scaleb(6).to_integral_value(ROUND_HALF_UP))


def name(given: str | None, names: Sequence[str], what: str) -> bytes:
    if given is not None and given not in names:
        raise ValueError(f"{what} must be one of {', '.join(names)}, not {given!r}")
    return b"" if given is None else bytes([names.index(given)])


def from_hex(text: str, what: str) -> bytes:
    try:
        return bytes.fromhex(text)
    except ValueError:
        raise ValueError(f"{what} must be pairs of hex digits, not {text!r}") from None


def integer(number: int | None) -> bytes:
    if number is not None and not (isinstance(number, int) and -2 ** 63 <= number < 2 ** 63):
        raise ValueError(f"a time or an integer value must be an int of 64 bits, not {number!r}")
    return b"" if number is None else struct.pack("<q", number)


def varint(number: int) -> bytes:
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + varint(number >> 7)


def encode_value(value: Value) -> bytes:
    match value:
        case str():
            return b"\0" + value.encode()
        case bool():
            return bytes([3, value])
        case int():
            return b"\2" + integer(value)
        case float() if math.isfinite(value):
            return b"\1" + struct.pack("<d", value + 0.0)  # -0.0 is 0.0
        case Reference():
            return b"\4" + value.subject.encode()
    raise ValueError(f"a value must be a str, a finite float, an int, a bool or a Reference, not {value!r}")


def to_json(claim: Claim) -> Json:
    """It includes the id, so the node refuses a claim that it would read differently."""
    value = claim.value.subject if isinstance(claim.value, Reference) else claim.value
    return {"id": claim.compute_id(), "subject": claim.subject, "predicate": claim.predicate,
            "object": {TYPES[encode_value(claim.value)[0]]: value},
            "confidence": millionths(claim.confidence, 0, "confidence") / 1e6,
            "parents": [{"id": each.id, "kind": each.kind} for each in claim.parents],
            **{wire: getattr(claim, own) for own, wire in OPTIONAL.items() if getattr(claim, own) is not None}}


def read_value(json: Json) -> Value:
    kind, value = json["type"], json["value"]
    return Reference(value) if kind == "Reference" else float(value) if kind == "Number" else value


def read_claim(json: Json) -> Claim:
    return Claim(json["subject"], json["predicate"], read_value(json["object"]), json["confidence"],
                 parents=tuple(Parent(each["id"], each["kind"]) for each in json.get("parents", ())),
                 **{own: json[wire] for own, wire in OPTIONAL.items() if wire in json})

"""A client for Trefoil's assertions, with failover, read-your-writes and signatures."""
from ._claim import Claim, Parent, Reference, SigningKey, Value
from ._client import ClaimClient
from ._link import ClaimError
from ._results import Answer, FeedEvent, Receipt, StoredClaim, ValueGroup

__all__ = ["Answer", "Claim", "ClaimClient", "ClaimError", "FeedEvent", "Parent", "Receipt", "Reference", "SigningKey",
           "StoredClaim", "Value", "ValueGroup"]

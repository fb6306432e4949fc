export { computeId, SigningKey, verify } from "./claim.js";
export type { Claim, Parent, SourceClass, State, Value } from "./claim.js";
export { ClaimClient } from "./client.js";
export type { ClientOptions, Lens, Query } from "./client.js";
export { ClaimError } from "./link.js";
export type { Answer, FeedEvent, Receipt, StoredClaim, ValueGroup } from "./results.js";

import type { Claim, State, Value } from "./claim.js";

export interface Receipt {
  id: string;
  /** False if the claim was there already, perhaps from an attempt that was retried. */
  created: boolean;
  retracted: boolean;
  /** Its author has set a later value, which stays current. */
  replaced?: boolean;
}

export interface StoredClaim {
  id: string;
  /** It has its signature only if it comes from `get`. */
  claim: Claim;
  state: State;
  /** The sum of its votes. */
  votes: number;
  retracted: boolean;
  /** The node's whole answer. */
  json: Record<string, unknown>;
}

export interface ValueGroup {
  value: Value;
  /** Its share of all confidence. */
  share: number;
  /** Its probability, under the reliability lens. */
  posterior?: number;
  ids: string[];
}

export interface Answer {
  subject: string;
  predicate: string;
  /** The winner's value, or the estimate of a lens that averages. Absent if no claim counts. */
  value?: Value;
  winner?: StoredClaim;
  /** How much the claims disagree, from 0 to 1; NaN if they are too many to compare. */
  conflict: number;
  verdict?: "Unanimous" | "Agreed" | "Contested";
  /** The competing values, best first, under the lenses that rank values. */
  groups: ValueGroup[];
  /** The node's whole answer, with its explanation if one was asked for. */
  json: Record<string, unknown>;
}

export interface FeedEvent {
  /** Pass it to `follow` to go on after this event. */
  position: string;
  kind: "claim" | "signature" | "vote" | "retraction" | "lifecycle" | "redaction" | "model";
  /** The claim that it is about. */
  id: string;
  claim?: Claim;
  json: Record<string, unknown>;
}

type WireValue = { type: string; value: string | number | boolean };
type WireClaim = Omit<Claim, "value"> & { id?: string; object: WireValue };
export type WireStored =
  { assertion: WireClaim & { id: string }; state: State; votes: { sum: number }; retracted: boolean };
export type WireEvent = { id: string; assertion?: WireClaim };
export type WireAnswer = Pick<Answer, "subject" | "predicate" | "verdict"> & {
  winner: WireStored | null;
  estimate?: number;
  conflict?: number;
  latestOnly?: boolean;
  groups?: (Omit<ValueGroup, "value"> & { object: WireValue })[];
};

/** Integers become strings, because JSON.parse would round them. Inside a string the quotes would be escaped. */
export const parse = <T>(text: string): T =>
  JSON.parse(text.replace(/("type":"Integer","value":)(-?\d+)/g, '$1"$2"')) as T;

const readValue = ({ type, value }: WireValue): Value =>
  type === "Integer" ? BigInt(value) : type === "Reference" ? { reference: `${value}` } : value;

function readClaim({ object, ...rest }: WireClaim): Claim {
  delete rest.id;
  return { ...rest, value: readValue(object) };
}

export function readStored(json: WireStored): StoredClaim {
  const { assertion, state, votes, retracted } = json;
  return { id: assertion.id, claim: readClaim(assertion), state, votes: votes.sum, retracted, json };
}

export function readAnswer(json: WireAnswer): Answer {
  const { subject, predicate, verdict, conflict = json.latestOnly ? NaN : 0 } = json;
  const winner = json.winner ? readStored(json.winner) : undefined;
  const groups = (json.groups ?? [])
    .map(({ object, share, posterior, ids }) => ({ value: readValue(object), share, posterior, ids }));
  return { subject, predicate, value: json.estimate ?? winner?.claim.value, winner, conflict, verdict, groups, json };
}

export const readEvent = (position: string, kind: FeedEvent["kind"], json: WireEvent): FeedEvent =>
  ({ position, kind, id: json.id, claim: json.assertion && readClaim(json.assertion), json });

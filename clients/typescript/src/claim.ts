import * as crypto from "node:crypto";
import { blake3 } from "@noble/hashes/blake3.js";

const types = ["Text", "Number", "Integer", "Boolean", "Reference"] as const;
const classes = ["Regulatory", "PeerReviewed", "Observational", "Expert", "Community", "Anecdotal"] as const;
const links = ["refines", "refutes", "supersedes"] as const;
export const states = ["Proposed", "UnderReview", "Approved", "Deprecated", "Rejected"] as const;

export type SourceClass = (typeof classes)[number];
export type State = (typeof states)[number];

/** A number is a Number and a bigint an Integer, so 1 and 1n differ. A reference names another subject. */
export type Value = string | number | bigint | boolean | { reference: string };

export interface Parent {
  id: string;
  kind: (typeof links)[number];
}

/** An immutable statement. Times are Unix milliseconds, and hashes, keys and signatures are hex. */
export interface Claim {
  subject: string;
  predicate: string;
  value: Value;
  /** From 0 to 1; it is rounded to millionths. */
  confidence: number;
  sourceClass?: SourceClass;
  sourceHash?: string;
  sourceUri?: string;
  agent?: string;
  assertedAt?: number;
  validFrom?: number;
  validTo?: number;
  parents?: Parent[];
  lifecycle?: State;
  nonce?: string;
  /** Unix microseconds. `set` fills it in. */
  setAt?: number;
  signature?: string;
}

/** Rounds the decimal digits, as the server does. */
export function millionths(share: number, least: number, what: string): number {
  if (typeof share !== "number" || !(share >= least && share <= 1)) {
    throw new RangeError(`${what} must be a number from ${least} to 1, not ${share}`);
  }
  const [digits, exponent] = Math.abs(share).toExponential().split("e");
  return Math.sign(share) * Math.round(Number(`${digits}e${Number(exponent) + 6}`));
}

export function name(given: string | undefined, names: readonly string[], what: string): Uint8Array {
  if (given !== undefined && !names.includes(given)) {
    throw new RangeError(`${what} must be one of ${names.join(", ")}, not '${given}'`);
  }
  return Uint8Array.from(given === undefined ? [] : [names.indexOf(given)]);
}

function hex(text: string, what: string): Uint8Array {
  if (!/^([0-9a-f]{2})*$/i.test(text)) throw new RangeError(`${what} must be pairs of hex digits, not '${text}'`);
  return Buffer.from(text, "hex");
}

function integer(number: number | bigint | undefined): Uint8Array {
  const bytes = Buffer.alloc(number === undefined ? 0 : 8);
  if (number !== undefined) bytes.writeBigInt64LE(BigInt(number));
  return bytes;
}

const varint = (number: number): number[] =>
  (number < 0x80 ? [number] : [(number & 0x7f) | 0x80, ...varint(number >> 7)]);

/** The value's type, its JSON and its bytes. */
function encode(value: Value): [(typeof types)[number], string, Uint8Array] {
  if (typeof value === "string") return ["Text", JSON.stringify(value), Buffer.from(value)];
  if (typeof value === "bigint") return ["Integer", `${value}`, integer(value)];
  if (typeof value === "boolean") return ["Boolean", `${value}`, Uint8Array.of(Number(value))];
  if (typeof value === "number" && Number.isFinite(value)) {
    const bytes = Buffer.alloc(8);
    bytes.writeDoubleLE(value + 0); // -0 is 0
    return ["Number", `${value}`, bytes];
  }
  if (typeof value === "object" && typeof value?.reference === "string") {
    return ["Reference", JSON.stringify(value.reference), Buffer.from(value.reference)];
  }
  throw new RangeError("a value must be a string, a finite number, a bigint, a boolean or { reference }");
}

/** The hash of a claim's content, in hex. It throws a RangeError if a member has no encoding. */
export function computeId(claim: Claim): string {
  const [type, , value] = encode(claim.value);
  const parents = (claim.parents ?? [])
    .map(({ id, kind }) => Buffer.concat([hex(id, "a parent's id"), name(kind, links, "a parent's kind")]));
  const fields = [
    Buffer.from(claim.subject), Buffer.from(claim.predicate), Buffer.concat([name(type, types, "type"), value]),
    integer(millionths(claim.confidence, 0, "confidence")).subarray(0, 4),
    name(claim.sourceClass, classes, "sourceClass"),
    hex(claim.sourceHash ?? "", "sourceHash"), Buffer.from(claim.sourceUri ?? ""),
    hex(claim.agent ?? "00".repeat(32), "agent"), integer(claim.assertedAt), integer(claim.validFrom),
    integer(claim.validTo), Buffer.concat(parents.sort(Buffer.compare)), name(claim.lifecycle, states, "lifecycle"),
    Buffer.from(claim.nonce ?? ""), ...(claim.setAt === undefined ? [] : [integer(claim.setAt)]),
  ];
  const body = fields.flatMap((field) => [Uint8Array.from(varint(field.length)), field]);
  const version = Uint8Array.of(claim.setAt === undefined ? 1 : 2);
  return Buffer.from(blake3(Buffer.concat([Buffer.from("trefoil.assertion.v1\0"), version, ...body]))).toString("hex");
}

/** It includes the id, so the node refuses a claim that it would read differently. */
export function toJson(claim: Claim): string {
  const { value, confidence, ...rest } = claim;
  const [type, json] = encode(value);
  const members = { ...rest, id: computeId(claim), confidence: millionths(confidence, 0, "confidence") / 1e6 };
  return `{"object":{"${type}":${json}},${JSON.stringify(members).slice(1)}`;
}

/** Anyone can sign for such a key, and OpenSSL accepts that. The anonymous agent is one. */
function hasSmallOrder(key: Buffer): boolean {
  const prime = 2n ** 255n - 19n;
  const y = BigInt.asUintN(255, BigInt(`0x${Buffer.from(key).reverse().toString("hex")}`)) % prime;
  return [0n, 1n, 0x05fc536d880238b13933c6d305acdfd5f098eff289f4c345b027b2c28f95e826n]
    .some((small) => y === small || y === prime - small);
}

/** Whether the claim's agent has signed exactly this content. It needs no server. */
export function verify(claim: Claim): boolean {
  const agent = Buffer.from(claim.agent ?? "", "hex");
  if (agent.length !== 32 || hasSmallOrder(agent)) return false;
  const key =
    crypto.createPublicKey({ format: "jwk", key: { kty: "OKP", crv: "Ed25519", x: agent.toString("base64url") } });
  return crypto.verify(null, Buffer.from(computeId(claim), "hex"), key, Buffer.from(claim.signature ?? "", "hex"));
}

/** An agent's Ed25519 private key. */
export class SigningKey {
  /** The public key, in hex. */
  readonly agent: string;
  readonly #key: crypto.KeyObject;

  private constructor(key: crypto.KeyObject) {
    this.#key = key;
    this.agent = Buffer.from(key.export({ format: "jwk" }).x ?? "", "base64url").toString("hex");
  }

  static generate(): SigningKey {
    return new SigningKey(crypto.generateKeyPairSync("ed25519").privateKey);
  }

  /** Reads the text of a file that `trefoil assert keygen` or OpenSSL has written. */
  static fromPem(pem: string): SigningKey {
    let cause: unknown;
    try {
      const key = crypto.createPrivateKey({ key: pem.trim(), passphrase: "" });
      if (key.asymmetricKeyType === "ed25519") return new SigningKey(key);
    } catch (error) {
      cause = error;
    }
    throw new RangeError(
      "not an unencrypted Ed25519 private key in PEM. Make one with `trefoil assert keygen FILE`.", { cause });
  }

  toPem(): string {
    return this.#key.export({ type: "pkcs8", format: "pem" }).toString();
  }

  /** The claim with this key as its agent, and with its signature. */
  sign(claim: Claim): Claim {
    const own = { ...claim, agent: this.agent };
    return { ...own, signature: crypto.sign(null, Buffer.from(computeId(own), "hex"), this.#key).toString("hex") };
  }

  /** @internal */
  signAct(kind: string, id: string, detail: (string | number)[], signedAt: number): object {
    const message = Buffer.from([`trefoil.${kind}.v1`, id, this.agent, ...detail, signedAt].join(" "));
    return { agent: this.agent, signedAt, signature: crypto.sign(null, message, this.#key).toString("hex") };
  }
}

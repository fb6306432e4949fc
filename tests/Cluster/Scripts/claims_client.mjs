// The installed TypeScript client against the shared vectors and three nodes. The first is dead when stdin closes.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { text } from "node:stream/consumers";
import { ClaimClient, computeId, SigningKey, verify } from "trefoil-claims";

const urls = process.argv.slice(2);
const vectors = JSON.parse(readFileSync("vectors.json", "utf8").replace(/("Integer","value":)(-?\d+)/g, '$1"$2"'));
const der = Buffer.from(`302e020100300506032b657004220420${vectors.seed}`, "hex").toString("base64");
const key =
  SigningKey.fromPem(SigningKey.fromPem(`-----BEGIN PRIVATE KEY-----\n${der}\n-----END PRIVATE KEY-----`).toPem());
const client = new ClaimClient(urls, { key, timeout: 90_000 });

function claimOf({ object: { type, value }, ...rest }, repeat = 1) {
  const read =
    { Text: () => value.repeat(repeat), Integer: () => BigInt(value), Reference: () => ({ reference: value }) };
  return { ...rest, value: read[type]?.() ?? value };
}

async function list(items) {
  const all = [];
  for await (const item of items) all.push(item);
  return all;
}

for (const vector of vectors.claims) {
  const claim = claimOf(vector.claim, vector.repeat);
  assert.deepEqual([computeId(claim), key.sign(claim).signature], [vector.id, vector.signature]);
  assert.equal((await client.put(claim)).id, vector.signedId);
  const stored = (await client.get(vector.signedId)).claim;
  assert(verify(stored) && !verify({ ...stored, nonce: "other" }) && !verify(claim));
}
assert(!verify(claimOf(vectors.forged)));
for (const { kind, id, value, state, signedAt, signature } of vectors.acts) {
  let sent;
  const recorder = new ClaimClient(urls, { key, fetch: async (_, { body }) => new Response(sent = body) });
  const { now } = Date;
  Date.now = () => signedAt;
  await (kind === "vote" ? recorder.vote(id, value)
    : kind === "review" ? recorder.review(id, state)
    : recorder.retract(id));
  Date.now = now;
  assert.equal(JSON.parse(sent).signature, signature);
}

assert.throws(() => new ClaimClient(urls, { user: "ann" }), /needs a password/);
const anonymous = new ClaimClient(urls.map((url) => url.replace("http://", "")), { timeout: 90_000 });
const claims =
  Array.from({ length: 1100 }, (_, at) => ({ subject: `js/${at >> 1}`, predicate: "is", value: at, confidence: 1 }));
assert.deepEqual((await anonymous.putAll(claims)).map((receipt) => receipt.id), claims.map(computeId));
assert.equal((await list(anonymous.query({ prefix: "js", trust: { anonymous: 0.5 }, decay: true }))).length, 550);
assert.equal((await list(anonymous.contested("js", "is"))).length, 550);
assert.equal((await anonymous.ask("js/1", "is", "mean")).value, 2.5);
assert.equal(await anonymous.ask("js", "is"), undefined);
assert.equal(await anonymous.get("0".repeat(64)), undefined);
await assert.rejects(
  anonymous.putAll([claims[0], { ...claims[0], predicate: "" }]), { code: "empty", message: /^claims\[1\]/ });
await assert.rejects(anonymous.put({ ...claims[0], confidence: 2 }), /from 0 to 1/);

const equal = { subject: "js-equal", predicate: "is" };
await client.putAll([42, 42n].map((value) => ({ ...equal, value, confidence: 1 })));
assert.equal((await list(client.query({ ...equal, normalize: true })))[0].verdict, "Unanimous");
assert(!(await client.set({ ...equal, value: 43, confidence: 1 })).replaced);
assert((await client.put({ ...equal, value: 44, confidence: 1, setAt: 1 })).replaced);
await assert.rejects(list(client.query({ prefix: "js-equal", lens: "reliability" })), { code: "no_model" });
const crowded = async () => Response.json({ answers: [{ ...equal, winner: null, tooManyClaims: true }] });
await assert.rejects(list(new ClaimClient(urls, { fetch: crowded }).query()), { code: "too_many_claims" });

const echo = async (url) => Response.json({ answers: [{ ...equal, winner: null, predicate: url.split("&").at(-1) }] });
assert.equal((await new ClaimClient(urls, { fetch: echo, stale: true }).ask("a", "p")).predicate, "stale=true");
assert.throws(() => new ClaimClient(urls, { stale: true, quorum: true }), /exclude each other/);

const latest = async () => Response.json({ answers: [{ ...equal, winner: null, latestOnly: true }] });
assert(Number.isNaN((await new ClaimClient(urls, { fetch: latest }).ask("a", "p")).conflict));
assert((await client.putAll([{ ...equal, value: 45, confidence: 1, setAt: 2 }]))[0].replaced);
const rightClock = Date.now;
Date.now = () => rightClock() + 3_600_000;
await assert.rejects(client.set({ ...equal, value: 46, confidence: 1 }), /check the clock/);
Date.now = rightClock;
assert(!(await client.set({ ...equal, value: 46, confidence: 1 })).replaced);
const warned = [];
process.on("warning", (warning) => warned.push(warning.message));
for (const period of [{ validTo: 1 }, { validFrom: 2 ** 44 }, { validFrom: 1, validTo: 2 ** 44 }]) {
  await client.set({ ...equal, value: 47, confidence: 1, ...period });
}
assert.equal(warned.filter((text) => text.includes("not valid now")).length, 2);

const followed = { subject: "js-feed", predicate: "is", value: "a\u2028b", confidence: 1 };
const { id } = await client.put(followed);
const feed = new ClaimClient(urls, { timeout: 90_000 }).follow({ prefix: "js-feed", position: "start" });
assert.equal((await feed.next()).value.claim.value, followed.value);
console.log("following");
await text(process.stdin);

await client.vote(id, 1);
await client.vote(id, -0.25);
await client.review(id, "Approved");
await client.retract(id);
const { votes, state, retracted } = await client.get(id);
assert.deepEqual([votes, state, retracted], [-0.25, "Approved", true]);
const missing = new Set(["vote", "lifecycle", "retraction"]);
for await (const { kind } of feed) if (missing.delete(kind) && missing.size === 0) break;
await assert.rejects(new ClaimClient([urls[0]], { timeout: 300 }).get(id), { status: 0, code: "unreachable" });

"use strict";
// Two clients share the limits of rate-limiter-flexible, one through ioredis and one through node-redis.
// Usage: node rate_limiter.js plain|cluster PORT
const assert = require("node:assert/strict");
const { RateLimiterRedis, RateLimiterRes } = require("rate-limiter-flexible");
const { ioredis, nodeRedis, run } = require("./connections.js");

const points = 10, seconds = 600;

// A refusal is a rejected promise too, so an error of the server must be told from it.
const isAllowed = consuming => consuming.then(() => true, refusal => {
  if (!(refusal instanceof RateLimiterRes)) throw refusal;
  return false;
});

run(async () => {
  const options = { points, duration: seconds, keyPrefix: `limit-${process.pid}` };
  const one = new RateLimiterRedis({ ...options, storeClient: await ioredis() });
  const other = new RateLimiterRedis({ ...options, storeClient: await nodeRedis(), useRedisPackage: true });

  for (const user of ["ann", "bob", "cy", "dee"]) {
    const attempts = Array.from({ length: 4 * points }, (_, i) => isAllowed((i % 2 ? one : other).consume(user)));
    assert.equal((await Promise.all(attempts)).filter(Boolean).length, points, `requests allowed for ${user}`);
  }

  const state = await one.get("ann");
  assert.equal(state.consumedPoints, 4 * points);
  assert(state.msBeforeNext > 0 && state.msBeforeNext <= seconds * 1000, `expires in ${state.msBeforeNext} ms`);
  assert.equal(await other.delete("ann"), true);
  assert.equal((await one.consume("ann", 3)).remainingPoints, points - 3);
  assert.equal((await other.reward("ann", 2)).remainingPoints, points - 1);
  await one.block("ann", seconds);
  assert.equal(await isAllowed(other.consume("ann")), false);
});

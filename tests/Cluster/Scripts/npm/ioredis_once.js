"use strict";
// Counts all the time without retries, also in a transaction and by a script. Prints "ok" or what went wrong.
// Usage: node ioredis_once.js PORT
const { setTimeout: pause } = require("node:timers/promises");
const Redis = require("ioredis");

const port = Number(process.argv[2]);
const key = `ioredis:${port}`;
const client = new Redis({
  host: "127.0.0.1", port, autoResendUnfulfilledCommands: false, maxRetriesPerRequest: 0, retryStrategy: null,
});
client.defineCommand("count", { numberOfKeys: 1, lua: "return redis.call('INCR', KEYS[1])" });
client.on("close", () => console.log("connection closed")).on("error", () => {});

async function write(count) {
  const [plain, scripted, [[, queued]]] =
    await Promise.all([client.incr(key), client.count(key), client.multi().incr(key).exec()]);
  const isRight = plain === count + 1 && scripted === count + 2 && queued === count + 3;
  return isRight ? "ok" : `counted ${plain}, ${scripted} and ${queued} after ${count}`;
}

(async () => {
  for (let count = 0; ; count += 3) {
    console.log(await write(count).catch(error => error.message));
    await pause(1);
  }
})();

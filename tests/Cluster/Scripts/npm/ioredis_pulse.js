"use strict";
// Writes every few milliseconds, and prints "ok" or the error for each write.
// In a cluster it counts in many keys, and a wrong count is an error too.
// Usage: node ioredis_pulse.js direct|sentinel|cluster PORT...
const { setTimeout: pause } = require("node:timers/promises");
const Redis = require("ioredis");

const [mode, ...ports] = process.argv.slice(2);
const addresses = ports.map(port => ({ host: "127.0.0.1", port: Number(port) }));
const client = mode === "cluster" ? new Redis.Cluster(addresses)
  : new Redis(mode === "direct" ? addresses[0] : { sentinels: addresses, name: "mymaster" });

// It sends unanswered commands again by itself, so a closed connection would not show otherwise.
client.on("close", () => console.log("connection closed")).on("error", () => {});

async function write(turn) {
  const count = await client.incr(mode === "cluster" ? `ioredis:${turn % 100}` : "ioredis");
  return mode !== "cluster" || count === Math.floor(turn / 100) + 1 ? "ok" : `write ${turn} counted ${count}`;
}

(async () => {
  for (let turn = 0; ; turn++) {
    console.log(await write(turn).catch(error => error.message));
    await pause(10);
  }
})();

"use strict";
// Writes every few milliseconds, and prints "ok" or the error for each write.
// Usage: node ioredis_pulse.js direct|sentinel PORT...
const { setTimeout: pause } = require("node:timers/promises");
const Redis = require("ioredis");

const [mode, ...ports] = process.argv.slice(2);
const addresses = ports.map(port => ({ host: "127.0.0.1", port: Number(port) }));
const client = new Redis(mode === "direct" ? addresses[0] : { sentinels: addresses, name: "mymaster" });

// It sends unanswered commands again by itself, so a closed connection would not show otherwise.
client.on("close", () => console.log("connection closed")).on("error", () => {});

(async () => {
  for (;;) {
    console.log(await client.incr("ioredis").then(() => "ok", error => error.message));
    await pause(10);
  }
})();

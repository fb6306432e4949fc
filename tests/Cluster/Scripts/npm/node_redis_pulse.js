"use strict";
// Writes through Sentinel every few milliseconds, and prints "ok" or the error for each write.
// Usage: node node_redis_pulse.js default|tuned PORT...
const { setTimeout: pause } = require("node:timers/promises");
const { createSentinel } = require("redis");

const [settings, ...ports] = process.argv.slice(2);
const client = createSentinel({
  name: "mymaster",
  sentinelRootNodes: ports.map(port => ({ host: "127.0.0.1", port: Number(port) })),
  sentinelClientOptions: settings === "tuned" ? { pingInterval: 250, socket: { socketTimeout: 1000 } } : {},
});
client.on("error", () => {});

(async () => {
  await client.connect();
  for (;;) {
    console.log(await client.incr(`node-redis:${settings}`).then(() => "ok", error => error.message));
    await pause(10);
  }
})();

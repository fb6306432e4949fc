"use strict";
// Two socket.io servers, each with one client, become one through @socket.io/redis-adapter.
// Usage: node socket_io.js classic|sharded plain|cluster PORT
const assert = require("node:assert/strict");
const { once } = require("node:events");
const { createServer } = require("node:http");
const { setTimeout } = require("node:timers/promises");
const { createAdapter, createShardedAdapter } = require("@socket.io/redis-adapter");
const { Server } = require("socket.io");
const { io } = require("socket.io-client");
const { ioredis, nodeRedis, patience, run } = require("./connections.js");

const prefix = `sockets-${process.pid}`;

const adapters = {
  classic: async () => createAdapter(await ioredis(), await ioredis(), { key: prefix, requestsTimeout: patience }),
  sharded: async () => createShardedAdapter(await nodeRedis(), await nodeRedis(), { channelPrefix: prefix }),
};

async function site(name) {
  const http = createServer();
  const server = new Server(http, { adapter: await adapters[process.argv[2]]() });
  await once(http.listen(0, "127.0.0.1"), "listening");
  const connected = new Promise(resolve => server.once("connection", resolve));
  const client = io(`http://127.0.0.1:${http.address().port}`, { transports: ["websocket"], timeout: patience });
  const heard = [];
  client.on("news", news => heard.push(news)).on("name", answer => answer(name));
  return { server, heard, socket: await connected };
}

async function until(what, holds) {
  for (const end = Date.now() + patience; !await holds(); await setTimeout(20)) assert(Date.now() < end, what);
}

run(async () => {
  const [a, b] = [await site("a"), await site("b")];
  for (const { server } of [a, b]) {
    await until("each server counts two", async () => await server.of("/").adapter.serverCount() === 2);
  }

  a.server.emit("news", Buffer.from([0, 255, 13, 10]));
  await until("both clients hear a broadcast", () => a.heard.length + b.heard.length === 2);
  assert.deepEqual([a.heard.pop(), b.heard.pop()], Array(2).fill(Buffer.from([0, 255, 13, 10])));

  // The sharded adapter has a channel for each room, and does not wait for its subscriptions.
  for (const room of ["red", "green", "blue", "grey"]) {
    b.socket.join(room);
    await until(`the other server reaches the room ${room}`, () => {
      a.server.to(room).emit("news", room);
      return b.heard.includes(room);
    });
  }

  assert.deepEqual(a.heard, []);
  assert.deepEqual((await a.server.timeout(patience).in("red").fetchSockets()).map(socket => socket.id), [b.socket.id]);
  assert.deepEqual((await b.server.timeout(patience).emitWithAck("name")).sort(), ["a", "b"]);
});

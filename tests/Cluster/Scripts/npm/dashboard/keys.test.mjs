import assert from "node:assert/strict";
import { assertNoMarkup, cells, markup, patient, search, shots } from "./explore.mjs";

export async function browsesKeysOfEveryType(session) {
  const binary = Buffer.from("shop:\xff\0", "latin1");
  await session.eventually(() => session.redis("SET", "shop:order", '{"id":12345678901234567890,"items":["a,b"],"n":{}}', "EX", 7200));
  await Promise.all([
    session.redis("SET", `shop:${markup}`, markup),
    session.redis("SET", binary, binary),
    session.redis("SET", "", "of the empty key"),
    session.redis("HSET", "shop:user", markup, markup),
    session.redis("RPUSH", "shop:queue", ...Array.from({ length: 150 }, (_, at) => `job ${at}`)),
    session.redis("SADD", "shop:tags", "tea"),
    session.redis("ZADD", "shop:scores", 1.5, "ann", "inf", markup),
    ...Array.from({ length: 120 }, (_, at) => session.redis("SET", `many:${at}`, at)),
  ]);
  const page = await session.open("/ui#/keys?match=shop:*", { root: session.gateway, ...patient });
  const open = (name) => page.getByRole("link", { name, exact: true }).click();
  const showsText = (text) => session.eventually(async () => assert.equal(await page.textContent("pre"), text));
  const showsRows = (rows) => session.eventually(async () => assert.deepEqual(await cells(page, "Value"), rows));

  await open("shop:order");
  await showsText('{\n  "id": 12345678901234567890,\n  "items": [\n    "a,b"\n  ],\n  "n": {}\n}');
  const listed = await cells(page, "Keys");
  assert.equal(listed.length, 7);
  assert.deepEqual(listed.find(([key]) => key === "shop:queue"), ["shop:queue", "list", "none", "150 elements"]);
  assert.match(listed.find(([key]) => key === "shop:order")[2], /^[12] h/);
  await shots(session, page, "keys");
  await open("shop:\\xff\\x00");
  await showsText("shop:\\xff\\x00");
  await open(`shop:${markup}`);
  await page.reload();
  await showsText(markup);
  await open("shop:user");
  await showsRows([[markup, markup]]);
  await assertNoMarkup(page);
  await open("shop:tags");
  await showsRows([["tea"]]);
  await open("shop:scores");
  await showsRows([["0", "ann", "1.5"], ["1", markup, "inf"]]);
  await open("shop:queue");
  await page.getByRole("button", { name: "Load more" }).click();
  await showsRows(Array.from({ length: 150 }, (_, at) => [`${at}`, `job ${at}`]));
  await shots(session, page, "keys-list");

  await search(page, "Key pattern", "many:*");
  await page.getByRole("button", { name: "Load more" }).click();
  await page.getByRole("heading", { name: "120 keys", exact: true }).waitFor();
  await search(page, "Key pattern", "absent");
  await page.getByText("No key matches").waitFor();
  await page.goto(`${session.gateway}/ui#/keys?empty=1`);
  await showsText("of the empty key");
}

export async function browsesAnotherDatabase(session) {
  await session.eventually(() => session.redis("SET", "elsewhere", "in database 7"));
  await session.redis("MOVE", "elsewhere", 7);
  const page = await session.open("/ui#/keys?match=elsewhere", patient);
  await page.getByText("No key matches").waitFor();

  await page.getByLabel("Database").selectOption("7");
  await page.getByRole("link", { name: "elsewhere", exact: true }).click();

  await session.eventually(async () => assert.equal(await page.textContent("pre"), "in database 7"));
  await shots(session, page, "keys-database");
}

import assert from "node:assert/strict";
import { assertNoMarkup, cells, markup, search, shots } from "./explore.mjs";

const query = (session, q) => session.http(`/query?db=farm&q=${encodeURIComponent(q)}`, "");

export async function chartsQueriesAndGuardsChanges(session) {
  await session.eventually(async () => assert.doesNotMatch(await query(session, "CREATE DATABASE farm"), /error/));
  await session.onEveryNode("SHOW DATABASES", /farm/);
  const lines = [markup, "fern"].flatMap((house, at) =>
    Array.from({ length: 120 }, (_, minute) =>
      `${markup};into,house=${house} ${markup}=${(20 + 3 * at + 4 * Math.sin(minute / 20 + at)).toFixed(2)} ${28e6 + minute}`));
  const bulk = Array.from({ length: 22_000 }, (_, at) => `bulk v=${at}i ${28e6 + at}`);
  const write = (points) => session.eventually(() => session.http("/write?db=farm&precision=m&consistency=all", points.join("\n")));
  await write([...lines, ...bulk]);

  const page = await session.open("/ui#/series?db=farm");
  const run = (q) => search(page, "InfluxQL", q, "Control+Enter");
  await page.getByRole("link", { name: markup }).click();
  await page.getByRole("heading", { name: "240 rows" }).waitFor();
  await page.locator(".chart canvas").waitFor();
  const legend = (await page.locator("figcaption > span").allTextContents()).map((text) => text.replace(/ [\d.]+$/, ""));
  assert.deepEqual(legend.sort(), [`${markup} house=${markup}`, `${markup} house=fern`]);
  assert.equal((await cells(page, "Result")).length, 100);
  await assertNoMarkup(page);
  await shots(session, page, "series");

  await run("SELECT v FROM bulk");
  await page.getByText("The result is too large").waitFor();
  session.allowError(/status of 400/);
  await run("SELEC");
  await page.getByRole("alert").getByText("error parsing query").waitFor();

  const sent = [];
  page.on("request", (request) => sent.push(request.postData()));
  for (const q of [
    "DROP MEASUREMENT bulk", "SELECT v INTO copy FROM bulk", "SHOW SERIES FROM /\"/; DROP MEASUREMENT bulk; SHOW SERIES FROM /\"/",
    "SHOW SERIES /* ' */; DROP MEASUREMENT bulk -- '",
  ]) {
    await page.goto(`${session.nodes[0].api}/ui#/series?${new URLSearchParams({ db: "farm", q })}`);
    await page.getByRole("alert").getByText(q, { exact: true }).waitFor();
  }
  await shots(session, page, "series-confirm");
  await run("DROP MEASUREMENT bulk");
  await page.getByRole("alert").getByText("DROP MEASUREMENT bulk", { exact: true }).waitFor();
  assert.deepEqual(sent.filter((body) => /DROP|INTO/.test(body)), []);
  await page.getByRole("button", { name: "Run and allow changes" }).click();
  await page.getByText("Done", { exact: true }).waitFor();
  await session.eventually(async () => assert.doesNotMatch(await query(session, "SHOW MEASUREMENTS"), /bulk/));
}

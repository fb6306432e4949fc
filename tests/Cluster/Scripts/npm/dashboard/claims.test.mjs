import assert from "node:assert/strict";
import { assertNoMarkup, cells, markup, patient, search, shots } from "./explore.mjs";

/** Returns once every node has the claim, and the clock has passed its time. */
async function post(session, subject, predicate, object, confidence, sourceClass) {
  const body = `{"object":${object},${JSON.stringify({ subject, predicate, confidence, sourceClass }).slice(1)}`;
  const { id } = JSON.parse(await session.eventually(() => session.http("/v1/assertions?ack=all", body)));
  const { ingested } = JSON.parse(await session.http(`/v1/assertions/${id}?state=true`));
  await session.eventually(() => assert(Date.now() > ingested.ms + 1));
  return { id, ms: ingested.ms };
}

export async function comparesLensesOverTime(session) {
  const subject = `drug/${markup}`;
  const text = (value) => JSON.stringify({ Text: value });
  const first = await post(session, subject, "treats", text("pain"), 0.9, "Regulatory");
  await post(session, subject, "treats", text(markup), 0.4, "Anecdotal");
  await post(session, subject, markup, '{"Integer":9007199254740993}', 1, "Expert");
  const wrong = await post(session, subject, "treats", text("all"), 1, "Regulatory");
  await session.http("/v1/admin/retract", JSON.stringify({ id: wrong.id }));
  await session.eventually(async () => {
    const headers = { Authorization: `Bearer ${session.password}` };
    const response = await fetch(`${session.nodes[0].api}/v1/assertions/${wrong.id}?state=true`, { headers });
    assert((await response.json()).retracted);
  });

  const page = await session.open("/ui#/claims", { timezoneId: "UTC", ...patient });
  await page.getByRole("button", { name: "Below drug" }).click();
  await page.locator(".concepts").getByRole("link", { name: markup }).waitFor();
  await search(page, "Subject", "drug/");
  await page.getByRole("heading", { name: "Most contested in drug/" }).waitFor();
  const contested = page.locator(".contested");
  await contested.getByText("“pain” (69 %)").waitFor();
  assert.deepEqual((await cells(contested, "Contested subjects")).map((row) => [row[0], row[1], row[3]]),
    [[subject, "treats", "0.89"]]);
  await assertNoMarkup(page);
  await shots(session, page, "claims-contested");
  await contested.getByRole("link", { name: markup }).click();
  const card = page.locator(".predicate", { has: page.getByRole("heading", { name: "treats" }) });
  const picks = (lens, value) => card.getByRole("button", { name: lens }).getByText(`“${value}”`).waitFor();
  await picks("recency", markup);
  await picks("authority", "pain");
  await card.getByText("Lenses disagree").waitFor();
  assert.match(await card.getByRole("button", { name: "recency" }).getAttribute("class"), /differs/);
  await page.getByRole("heading", { name: markup, exact: true }).waitFor();
  await page.getByRole("cell", { name: "9007199254740993" }).waitFor();

  await card.getByRole("button", { name: "confidence" }).click();
  await card.getByText("wins because it has the higher confidence (0.9 against 0.4)").waitFor();
  const outcomes = (await cells(card, "Claims")).map((row) => row.at(-1));
  assert.deepEqual(outcomes, ["Does not count: retracted", "Lower confidence: 0.4 against 0.9", "Wins"]);
  await assertNoMarkup(page);
  await shots(session, page, "claims");

  await page.locator("#as-of:enabled").press("Home");
  await page.getByText("No claims had been made by then").waitFor();
  await page.keyboard.press("ArrowRight");
  await picks("recency", "pain");
  assert.match(page.url(), new RegExp(`asOf=${first.ms}`));
  await page.getByLabel("Exact time").fill("2001-02-03T04:05");
  await page.waitForURL(new RegExp(`asOf=${Date.UTC(2001, 1, 3, 4, 5)}`));
  await page.getByRole("button", { name: "Now" }).click();
  await picks("recency", markup);
  await search(page, "Subject", "drug/unknown");
  await page.getByText("No claims about this subject").waitFor();
}

export async function showsLearnedWeights(session) {
  const prefix = `crowd/${markup.replaceAll("/", "")}`;
  const claims = [];
  for (let item = 0; item < 12; item++) {
    for (const agent of [1, 2, 3, 4]) {
      const made = { subject: `${prefix}/${item}`, confidence: 1, agent: `${agent}`.repeat(64) };
      const isWrong = agent === 4 && item % 3 !== 1;
      claims.push({ ...made, predicate: "shows", object: { Text: (item % 2 === 0) === isWrong ? markup : "cat" } });
      claims.push({ ...made, predicate: "weighs", object: { Number: item + agent * agent } });
    }
  }
  const lines = claims.map((claim) => JSON.stringify(claim)).join("\n");
  await session.eventually(() => session.http("/v1/assertions:batch?ack=all", lines));
  await session.eventually(() => session.http(`/v1/models/learn?prefix=${encodeURIComponent(prefix)}`, "{}"));

  const page = await session.open(`/ui#/claims?lens=reliability&subject=${encodeURIComponent(`${prefix}/0`)}`, patient);
  const cardOf = (name) => page.locator(".predicate", { has: page.getByRole("heading", { name }) });
  await cardOf("shows").getByText(`Model of ${prefix}, version`).waitFor();
  const rows = await cells(cardOf("shows"), "Claims");
  const weights = (wrong) => rows.filter((row) => row[0].includes(markup) === wrong).map((row) => Number(row.at(-2)));
  assert(weights(true).length === 1 && Math.min(...weights(false)) > weights(true)[0], JSON.stringify(rows));
  assert.equal(await cardOf("shows").getByRole("button", { name: "median" }).count(), 0);
  await cardOf("weighs").getByRole("button", { name: "mean" }).getByText("7.5").waitFor();
  await cardOf("weighs").getByRole("button", { name: "median" }).getByText("6.5").waitFor();
  await assertNoMarkup(page);
  await shots(session, page, "claims-reliability");
}

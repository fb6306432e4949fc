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
  await page.getByRole("link", { name: markup }).click();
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

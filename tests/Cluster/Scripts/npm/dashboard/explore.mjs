// What the tests of the data views share.
import assert from "node:assert/strict";

/** Has no slash, space or comma, so that it also fits a segment of a subject and a name in line protocol. */
export const markup = `<img><b>"'&amp;#?%2F`;

/** An option of `session.open`, so that a busy machine does not look like a shard that is down. */
export const patient = { extraHTTPHeaders: { "X-Request-Timeout": "60" } };

export const cells = (page, table) =>
  page.getByRole("table", { name: table, exact: true }).first().locator("tbody tr")
    .evaluateAll((rows) => rows.map((row) => [...row.cells].map((cell) => cell.textContent.trim())));

export async function assertNoMarkup(page) {
  assert.equal(await page.locator("main img").count(), 0);
}

export async function search(page, label, text, key = "Enter") {
  await page.getByLabel(label, { exact: true }).fill(text);
  await page.keyboard.press(key);
}

/** Takes the screenshots of both themes, if they are wanted. */
export async function shots(session, page, name) {
  for (const colorScheme of process.env.DASHBOARD_SHOTS ? ["dark", "light"] : []) {
    await page.emulateMedia({ colorScheme });
    await page.locator(`html[data-theme=${colorScheme}]`).waitFor();
    await session.shot(page, `${name}-${colorScheme}`);
  }
}

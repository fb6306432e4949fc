import assert from "node:assert/strict";
import { patient, search, shots } from "./explore.mjs";

export async function dataViewsExplainRefusals(session) {
  session.allowError(/status of (403|503)/);
  const visitor = await session.user("visitor", "+@read", "~visitor:*", "claims:read:visitor");
  const page = await session.open("/ui#/keys", { ...visitor, ...patient });
  await page.getByText("No keys yet").waitFor();
  await page.getByLabel("Key pattern").fill("other");
  await page.getByRole("button", { name: "Open as a key" }).click();
  await page.getByRole("alert").getByText("lacks a pattern").waitFor();
  await shots(session, page, "keys-forbidden");

  await page.getByRole("link", { name: "Claims" }).click();
  await page.getByText("You may not list all subjects").waitFor();
  await search(page, "Subject", "other");
  await page.getByRole("alert").getByText("lacks the right claims:read").waitFor();
  await shots(session, page, "claims-forbidden");

  await page.getByRole("link", { name: "Time series" }).click();
  await page.getByText("No databases yet").waitFor();
  await search(page, "InfluxQL", "SELECT * FROM other..m", "Control+Enter");
  await page.getByRole("alert").getByText("requires READ on other").waitFor();
  await shots(session, page, "series-forbidden");

  // BrowsingRouteTests gets these two answers from real nodes.
  const unavailable = { firstSlot: 4000, lastSlot: 11999, reason: "UNREACHABLE 127.0.0.1:7002: Connection refused" };
  await page.route("**/v1/keys?*", (route) => route.fulfill({ json: { keys: [], unavailable } }));
  await page.route("**/query", (route) => route.fulfill({ status: 503, json: { error: "time series are off" } }));
  await page.getByRole("link", { name: "Keys" }).click();
  await page.getByRole("alert").getByText("Slots 4000–11999 cannot be read").waitFor();
  assert.equal(await page.getByText("No keys yet").count(), 0);
  await shots(session, page, "keys-incomplete");
  await page.getByRole("link", { name: "Time series" }).click();
  await page.getByRole("alert").getByText("time series are off").waitFor();
}

import assert from "node:assert/strict";

export async function showsASafeClusterAndItsLoad(session) {
  const page = await session.open();
  await page.getByRole("heading", { name: "Your data is safe" }).waitFor();
  await session.eventually(async () => {
    for (const name of ["Keys", "Claims", "Time series"]) {
      assert.match(await page.getByRole("group", { name }).innerText(), /3 of 3 copies/);
    }
    const cards = await page.getByRole("article").allInnerTexts();
    const counts = ["Alive", "Primary", "Replica", "Raft leader"].map((word) => cards.filter((card) => card.includes(word)).length);
    assert.deepEqual(counts, [3, 1, 2, 1]);
  });
  await page.getByText(/standalone mode · primary 127\.0\.0\.1:\d+/).waitFor();
  await page.getByRole("img", { name: "16,384 of 16,384 slots served" }).waitFor();

  const legend = (name) => page.locator("figure", { has: page.getByRole("img", { name }) }).innerText();
  await session.eventually(async () => {
    await session.redis("INCR", "overview:load");
    assert.match(await legend("Requests per second"), /Keys [1-9]/);
    assert.match(await legend("p99 latency"), /Keys [\d.]+ [µm]?s/);
  });
  await session.shot(page, "overview");

  const [first, second] = session.nodes.map((node) => node.address);
  await page.getByRole("button", { name: second }).press("Enter");
  await page.getByRole("button", { name: "All nodes" }).waitFor();
  const lag = await legend("Replication lag");
  assert.deepEqual([lag.includes(first), lag.includes(second)], [false, true]);

  await page.setViewportSize({ width: 360, height: 740 });
  await page.waitForFunction(() => document.documentElement.scrollWidth <= innerWidth);
}

export async function saysWhichRightIsMissing(session) {
  session.allowError(/status of 403/);
  const page = await session.open("/ui", await session.user("guest"));
  await page.getByText("You may not see the overview").waitFor();
  await session.shot(page, "forbidden");
}

export async function showsMarkupAsTextAndStaleDataAsUnknown(session) {
  const markup = "<img src=x onerror=alert(1)>";
  const overview = JSON.parse(await session.eventually(() => session.http("/v1/overview")));
  overview.cluster.name = overview.nodes[0].zone = markup;
  overview.events = [{ time: overview.time, severity: "error", node: null, text: markup }];
  overview.migrations = [{ model: "keys", from: "a:1", to: markup, what: "100 slots", phase: "copying", progress: 0.25 }];
  overview.nodes.forEach((node) => (node.api = null));

  let isSilent = false;
  const page = await session.open();
  await page.route("**/v1/overview/feed", (route) => isSilent || route.fulfill({ body: `data: ${JSON.stringify(overview)}\n\n` }));
  await page.reload();
  await page.getByText("copying · 25%").waitFor();
  assert.equal(await page.getByText(markup).count(), 4);
  assert.equal(await page.locator("main img").count(), 0);

  isSilent = true;
  await page.getByRole("alert").getByText("The data is stale").waitFor();
  await page.getByRole("heading", { name: "The current state is unknown" }).waitFor();
}

export async function showsTheRoleAndLagOfAStandby(session) {
  const page = await session.open();
  const role = page.getByRole("group", { name: "Role" });
  await page.getByRole("region", { name: "Verdict" }).waitFor();
  assert.equal(await role.count(), 0);

  const text = "The follower has stopped: <img src=x onerror=alert(1)>";
  const overview = JSON.parse(await session.eventually(() => session.http("/v1/overview")));
  Object.assign(overview.cluster, { role: "standby", lagSeconds: 185.2 });
  overview.safety.findings = [{ severity: "warning", code: "standby-stopped", text }];
  overview.nodes.forEach((node) => (node.api = null));
  await page.route("**/v1/overview/feed", (route) => route.fulfill({ body: `data: ${JSON.stringify(overview)}\n\n` }));
  await page.reload();
  await page.getByText(text).waitFor();
  assert.match(await role.innerText(), /Standby\s+This cluster is 3 min behind its source/);
  assert.equal(await page.locator("main img").count(), 0);
  await session.shot(page, "standby");
}

import assert from "node:assert/strict";

const exact = { exact: true };
const cardOf = (page, node) => page.getByRole("article", { name: node.address });

export async function thePrimaryIsKilledWhilePagesAreOpen(session) {
  const { address } = await session.eventually(async () => {
    const { safety, nodes } = JSON.parse(await session.http("/v1/overview"));
    assert.equal(safety.level, "safe");
    return nodes.find((node) => node.keyRole === "primary");
  });
  const primary = session.nodes.find((node) => node.address === address);
  const others = session.nodes.filter((node) => node !== primary);
  session.allowError(/ERR_CONNECTION|ERR_INCOMPLETE|ERR_EMPTY|status of 50[234]/);
  others.forEach((node) => session.allowOrigin(node.api));
  const pages = await Promise.all([primary.api, others[0].api, session.gateway].map(async (root) => {
    const page = await session.open("/ui#/overview?minutes=1", { root });
    await cardOf(page, primary).getByText("Alive", exact).waitFor();
    return page;
  }));
  const [onPrimary, onOther, onGateway] = pages;

  // The page moves on only to a member that answers, so it stays for as long as these requests fail.
  await onPrimary.route("**/healthz", (route) => route.abort("connectionrefused"));
  process.kill(primary.pid, "SIGKILL");
  await onPrimary.getByRole("alert").getByText("The data is stale").waitFor();
  await session.shot(onPrimary, "stale");
  await onPrimary.unroute("**/healthz");
  await onPrimary.waitForURL((url) => others.some((node) => url.href === `${node.api}/ui#/overview?minutes=1`));

  for (const page of pages) {
    await cardOf(page, primary).getByText("Dead", exact).waitFor();
    await cardOf(page, others[0]).or(cardOf(page, others[1])).getByText("Primary", exact).waitFor();
    await page.getByRole("heading", { name: "Your data is available, but less protected" }).waitFor();
    await page.getByRole("group", { name: "Keys" }).getByText("2 of 3").waitFor();
    await page.getByRole("alert").waitFor({ state: "hidden" });
  }
  assert.equal(new URL(onGateway.url()).origin, session.gateway);
  const failures = onOther.getByRole("list", { name: "Events" }).getByRole("listitem");
  await failures.filter({ has: onOther.getByRole("img", { name: /error|warning/ }), hasText: address }).first().waitFor();
  await session.shot(onOther, "failover");
}

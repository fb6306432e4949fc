// Run by MachineViewTests.cs, on three nodes with `--shards auto`.
import assert from "node:assert/strict";

export async function showsMachinesFirst(session) {
  const page = await session.open();
  await page.getByRole("heading", { name: /3 nodes\s*3 shards/ }).waitFor();
  await page.getByRole("img", { name: "16,384 of 16,384 slots served" }).waitFor();
  await session.eventually(async () => {
    const lists = await page.getByRole("article").getByRole("list", { name: "Shards" }).allInnerTexts();
    const copies = lists.map((text) => text.match(/Shard \d (primary|replica)/g).sort().join(", ")).sort();
    assert.deepEqual(copies, [
      "Shard 1 primary, Shard 2 replica, Shard 3 replica",
      "Shard 1 replica, Shard 2 primary, Shard 3 replica",
      "Shard 1 replica, Shard 2 replica, Shard 3 primary",
    ]);
  });
  await session.shot(page, "machines");

  await page.setViewportSize({ width: 360, height: 740 });
  await page.waitForFunction(() => document.documentElement.scrollWidth <= innerWidth);
}

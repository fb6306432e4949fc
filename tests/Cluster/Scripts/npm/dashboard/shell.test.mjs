import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { createServer, request } from "node:http";

const background = (page) => page.evaluate(() => getComputedStyle(document.body).backgroundColor);
const showsView = (page, name) => page.locator("nav [aria-current=page]", { hasText: name }).waitFor();

export async function keyboardAndThemes(session) {
  const page = await session.open("/", { colorScheme: "dark" });
  await showsView(page, "Overview");
  const dark = await background(page);

  await page.keyboard.press("Tab");
  assert.equal(await page.innerText(":focus"), "Skip to content");
  await page.keyboard.press("Enter");
  await page.locator("main:focus").waitFor();

  await page.keyboard.press("?");
  await page.getByRole("dialog", { name: "Keyboard shortcuts" }).waitFor();
  await session.shot(page, "help");
  await page.keyboard.press("Enter");
  await page.getByRole("dialog").waitFor({ state: "hidden" });

  await page.keyboard.press("t");
  const light = await background(page);
  assert.deepEqual([dark, light], ["rgb(14, 18, 25)", "rgb(244, 246, 249)"]);
  await page.keyboard.press("3");
  await showsView(page, "Claims");
  await page.reload();
  await showsView(page, "Claims");
  assert.equal(await background(page), light);
}

export async function loginByTokenThroughAGateway(session) {
  for (const root of [session.nodes[0].api, session.gateway]) {
    assert.equal((await fetch(`${root}/ui`)).status, 401);
    const other = await fetch(`${root}/`, { headers: { Authorization: `Bearer ${session.password}` } });
    assert.equal(other.status, 404, "only browsers are redirected");
  }

  const token = `tfl_${"0123".repeat(12)}`;
  await session.user("watcher", "metrics", `token:browser:${createHash("sha256").update(token).digest("hex")}`);
  const page = await session.open("/ui/", { root: session.gateway, httpCredentials: { username: "", password: token } });
  await showsView(page, "Overview");
}

export async function postsBelowAProxysPathPrefix(session) {
  const proxy = createServer((asked, answer) => {
    if (!asked.url.startsWith("/db/")) return answer.writeHead(404).end();
    const { method, headers } = asked;
    const passed = request(session.gateway + asked.url.slice("/db".length), { method, headers }, (reply) => {
      reply.pipe(answer.writeHead(reply.statusCode, reply.headers));
    });
    asked.pipe(passed).on("error", () => answer.destroy());
    answer.on("close", () => passed.destroy());
  });
  await once(proxy.listen(0, "127.0.0.1").unref(), "listening");

  const page = await session.open("/db/", { root: `http://proxy.test:${proxy.address().port}` });
  await showsView(page, "Overview");
  assert.equal(new URL(page.url()).pathname, "/db/ui");
  const claim = { subject: "proxy/test", predicate: "is", object: { Text: "here" }, confidence: 1 };
  const post = async (body) => (await fetch("v1/assertions", { method: "POST", body })).status;
  session.allowError(/status of 50[34]/);
  await session.eventually(async () => assert.match(`${await page.evaluate(post, JSON.stringify(claim))}`, /^20[01]$/));
}

// Drives one Chromium for BrowserCluster.cs. It reads "FILE FUNCTION" lines, and answers each with why it failed, or "".
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { createInterface } from "node:readline";
import { setInterval } from "node:timers/promises";
import Redis from "ioredis";
import { chromium } from "playwright-core";

const cluster = JSON.parse(process.argv[2]);
const deadline = 60_000;

const browser = await chromium.launch({
  executablePath: process.env.PATH.split(delimiter).map((folder) => join(folder, "chromium")).find(existsSync),
  args: [
    "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--no-proxy-server",
    "--disable-component-update", "--disable-sync",
    // Unlike a loopback address, proxy.test is not a secure context: requests to it have no Sec-Fetch-Site.
    "--host-resolver-rules=MAP proxy.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
  ],
});

/** What one test works with. */
class Session {
  /** Each has `address`, `api`, `influx` and `pid`. */
  nodes = cluster.nodes;
  gateway = cluster.gateway;
  password = cluster.password;
  #contexts = [];
  #problems = [];
  #expected = [/status of 50[34].*\/v1\/overview\/feed/]; // On a busy machine. The page reconnects.
  #origins = new Set();
  #redis;

  /** Opens `path` below `root`, such as "/ui#/keys", as the default user. Other options go to Playwright's newContext. */
  async open(path = "/ui", { root = this.nodes[0].api, ...options } = {}) {
    const httpCredentials = { username: "default", password: this.password };
    const context = await browser.newContext({ httpCredentials, viewport: { width: 1280, height: 860 }, ...options });
    this.#contexts.push(context);
    this.allowOrigin(root);
    context.setDefaultTimeout(deadline);
    const page = await context.newPage();
    page.on("pageerror", (error) => this.#problems.push(`uncaught ${error.stack}`));
    page.on("console", (line) => line.type() === "error" && this.#problems.push(`${line.text()} ${line.location().url}`));
    page.on("request", (request) => {
      if (!this.#origins.has(new URL(request.url()).origin)) this.#problems.push(`a request to ${request.url()}`);
    });
    await page.goto(root + path);
    return page;
  }

  /** Console errors that match do not fail the test. Chromium logs one for each response of 400 or more. */
  allowError(pattern) {
    this.#expected.push(pattern);
  }

  allowOrigin(url) {
    this.#origins.add(new URL(url).origin);
  }

  /** One command through the gateway, as the default user. */
  redis(...command) {
    this.#redis ??= new Redis({ host: "127.0.0.1", port: cluster.gatewayResp, password: this.password, enableReadyCheck: false });
    return this.#redis.call(...command);
  }

  /** A request through the gateway, as the default user; a POST if it has a body. Returns the text of a 2xx response. */
  async http(path, body) {
    const headers = { Authorization: `Bearer ${this.password}` };
    const response = await fetch(this.gateway + path, { method: body === undefined ? "GET" : "POST", body, headers });
    const text = await response.text();
    assert(response.ok, `${path}: ${response.status} ${text}`);
    return text;
  }

  /** Creates a user, waits until every node has it, and returns the options for `open`. */
  async user(username, ...rules) {
    const password = `${username}-pw`;
    const node = new Redis(`redis://:${this.password}@${this.nodes[0].address}`);
    await node.call("ACL", "SETUSER", username, "on", `>${password}`, ...rules).finally(() => node.disconnect());
    await this.onEveryNode(`SHOW GRANTS FOR ${username}`, /privilege/);
    return { httpCredentials: { username, password } };
  }

  /** Waits until every node answers an InfluxQL statement like this. */
  async onEveryNode(statement, pattern) {
    for (const node of this.nodes) {
      const url = `${node.influx}/query?u=default&p=${this.password}&q=${encodeURIComponent(statement)}`;
      await this.eventually(async () => assert.match(await (await fetch(url)).text(), pattern));
    }
  }

  /** Calls `check` until it does not throw, and returns its result. */
  async eventually(check) {
    for await (const end of setInterval(100, Date.now() + deadline)) {
      try {
        return await check();
      } catch (error) {
        if (Date.now() > end) throw error;
      }
    }
  }

  async shot(page, name) {
    const folder = process.env.DASHBOARD_SHOTS;
    if (folder) await page.screenshot({ path: join(folder, `${name}.png`), fullPage: true });
  }

  async run(test) {
    try {
      await test(this);
      assert.deepEqual(this.#problems.filter((text) => !this.#expected.some((pattern) => pattern.test(text))), []);
      return "";
    } catch (error) {
      const pages = this.#contexts.flatMap((context) => context.pages());
      const texts = await Promise.all(pages.map((page) => page.innerText("body", { timeout: 5000 }).catch(String)));
      return [error.stack, ...this.#problems, ...pages.map((page, i) => `--- ${page.url()}\n${texts[i]}`)].join("\n");
    } finally {
      this.#redis?.disconnect();
      await Promise.all(this.#contexts.map((context) => context.close()));
    }
  }
}

async function awaitCluster(session) {
  for (const url of [...session.nodes.flatMap((node) => [`${node.api}/readyz`, `${node.influx}/ping`]), `${session.gateway}/readyz`]) {
    await session.eventually(async () => assert((await fetch(url)).ok, `${url} is not ready`));
  }
  await session.eventually(async () => assert.equal(JSON.parse(await session.http("/v1/overview")).safety.level, "safe"));
}

assert.equal(await new Session().run(awaitCluster), "");
for await (const line of createInterface({ input: process.stdin })) {
  const [file, name] = line.split(" ");
  const tests = await import(`./${file}`);
  process.stdout.write(`${JSON.stringify(await new Session().run(tests[name]))}\n`);
}
await browser.close();
process.exit();

import { setTimeout as sleep } from "node:timers/promises";

/** A node refused a request with a stable `code`. If none answered, `status` is 0 and `code` is "unreachable". */
export class ClaimError extends Error {
  override name = "ClaimError";

  constructor(readonly status: number, readonly code: string, message: string, options?: ErrorOptions) {
    super(message, options);
  }
}

export function problem(status: number, body: string, where: string): ClaimError {
  try {
    const { code, field, detail } = JSON.parse(body) as { code?: string; field?: string; detail?: string };
    if (code) return new ClaimError(status, code, `${where}: ${code}${field ? ` (${field})` : ""}: ${detail}`);
  } catch {
    // A proxy's error page.
  }
  const hint = status === 414
    ? "the URL is too long: name fewer agents in trust, or raise the limit of a proxy on the way"
    : "is it the api_port of a Trefoil node?";
  return new ClaimError(status, "", `${where}: status ${status}; ${hint}`);
}

/** A session token is milliseconds-counter-node. */
export function parseToken(token: string | undefined): { ms: number; counter: number; node?: string } {
  const [ms = 0, counter = 0, node] = token?.split("-") ?? [];
  return { ms: Number(ms), counter: Number(counter), node };
}

export interface Call<T> {
  target: string;
  /** Makes it a POST. */
  body?: string;
  signal?: AbortSignal;
  /** May throw a ClaimError. `abort` ends the response. */
  read: (response: Response, abort: () => void) => Promise<T> | T;
}

/** A host without a scheme speaks HTTP, on the default port if it names none. */
function urlOf(typed: string): string {
  const address = typed.replace(/\/+$/, "");
  if (address.includes("://")) return address;
  const hasPort = address.lastIndexOf(":") > address.lastIndexOf("]");
  return hasPort ? `http://${address}` : `http://${address}:18180`;
}

/** Sends a request to the address that answered last, and after a failure to the next. */
export class NodeLink {
  session?: string;
  readRule: "quorum" | "stale" | "" = "";
  #current = 0;

  constructor(
    private readonly addresses: readonly string[],
    private readonly headers: Record<string, string>,
    private readonly timeout: number,
    private readonly send: typeof fetch,
  ) {
    if (!Array.isArray(addresses) || addresses.length === 0
      || !addresses.every((each) => typeof each === "string" && /^https?:\/\/[^@:][^@]*$/.test(urlOf(each)))) {
      throw new RangeError("addresses must be an array of hosts or URLs without a login, such as ['localhost:18180']");
    }
    if (!(timeout > 0)) throw new RangeError(`timeout must be a positive number of milliseconds, not ${timeout}`);
  }

  /** Tries the addresses in turn. After each round it waits longer, up to a second. */
  async call<T>(call: Call<T>): Promise<T> {
    const [deadline, first, { length }] = [performance.now() + this.timeout, this.#current, this.addresses];
    for (let count = 1; ; count++) {
      const index = (first + count - 1) % length;
      try {
        const result = await this.#attempt(urlOf(this.addresses[index]!), call);
        this.#current = index;
        return result;
      } catch (error) {
        const isTransient = error instanceof ClaimError
          && ([0, 421, 502, 503, 504].includes(error.status) || error.code === "rate_limited");
        if (!isTransient || performance.now() >= deadline) throw error;
      }
      if (count % length === 0) await sleep(Math.min(1000, 25 * 2 ** (count / length)), null, { signal: call.signal });
    }
  }

  async #attempt<T>(root: string, { target, body, signal, read }: Call<T>): Promise<T> {
    const [sent, ended, limit] = [this.session, new AbortController(), Math.ceil(this.timeout / 3)];
    const timer = setTimeout(() => ended.abort(new Error(`no response within ${limit} ms`)), limit);
    const send = this.send;
    const rule = this.readRule && body === undefined ? `${target.includes("?") ? "&" : "?"}${this.readRule}=true` : "";
    try {
      const response = await send(root + target + rule, {
        method: body === undefined ? "GET" : "POST",
        headers: { ...this.headers, ...(sent && { "X-Trefoil-Min-Hlc": sent }) },
        body,
        redirect: "manual",
        signal: signal ? AbortSignal.any([signal, ended.signal]) : ended.signal,
      });
      const warning = response.headers.get("X-Trefoil-Warning");
      if (warning && response.status < 500) process.emitWarning(warning, "TrefoilWarning");
      if (!response.ok) throw problem(response.status, await response.text(), root);
      this.#update(sent, response.headers.get("X-Trefoil-Hlc"), body !== undefined);
      return await read(response, () => ended.abort());
    } catch (error) {
      if (error instanceof ClaimError || signal?.aborted) throw error;
      const { message } = ((error as Error).cause ?? error) as Error;
      throw new ClaimError(0, "unreachable", `${root}: ${message}`, { cause: error });
    } finally {
      clearTimeout(timer);
    }
  }

  /** A request that ended earlier may have brought a newer token. */
  #update(sent: string | undefined, received: string | null, isWrite: boolean): void {
    if (received === null) return;
    const [now, next] = [parseToken(this.session), parseToken(received)];
    const isNewer = (next.ms - now.ms || next.counter - now.counter) > 0;
    if (now.node === next.node ? isNewer : isWrite || sent === this.session) this.session = received;
  }
}

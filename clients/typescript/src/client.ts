import { setTimeout as sleep } from "node:timers/promises";
import { millionths, name, states, toJson } from "./claim.js";
import type { Claim, SigningKey, SourceClass, State } from "./claim.js";
import { follow } from "./feed.js";
import { ClaimError, NodeLink, parseToken, problem } from "./link.js";
import { parse, readAnswer, readStored } from "./results.js";
import type { Answer, FeedEvent, Receipt, StoredClaim, WireAnswer, WireStored } from "./results.js";

export type Lens =
  | "recency" | "all" | "confidence" | "vote" | "authority" | "consensus" | "skeptic" | "layered" | "reliability"
  | "mean" | "median";

export interface ClientOptions {
  /** Signs votes, reviews, retractions, and the claims that name its agent or none. */
  key?: SigningKey;
  user?: string;
  /** The user's password, or a token. */
  password?: string;
  /** The copies that a claim needs. The default is quorum. */
  ack?: "local" | "one" | "quorum" | "all";
  /** Makes a read that no majority of the owners confirms emit a process warning, instead of failing. */
  stale?: boolean;
  /** Makes such a read fail even on a node with `stale_reads`. */
  quorum?: boolean;
  /** For how many milliseconds a request is retried. One attempt may take a third of it. The default is 30 000. */
  timeout?: number;
  /** Replaces the global fetch, for instance to trust your own CA. */
  fetch?: typeof fetch;
}

/** Without `subject` and `prefix`, everything. Times are Unix milliseconds. */
export interface Query {
  subject?: string;
  prefix?: string;
  predicate?: string;
  lens?: Lens;
  asOf?: number;
  /** The default is `asOf`, or now. With "any", claims of all periods count. */
  validAt?: number | "any";
  minTier?: SourceClass;
  lifecycle?: State[];
  decay?: boolean;
  /** The trust in agents, from 0 to 1. */
  trust?: Record<string, number>;
  explain?: boolean;
  /** Texts are equal if they differ only in Unicode form, case or white space, and numbers if only in type. */
  normalize?: boolean;
  /** Claims that their authors have replaced count too. */
  history?: boolean;
}

type WireReceipt = { id: string; status?: number; created?: boolean; retracted?: boolean; replaced?: boolean };

const batchLines = 1000;
const batchChars = 1 << 20;
const signingAttempts = 4;

function target(route: string, parameters: object): string {
  const given = Object.entries(parameters).filter(([, value]) => value !== undefined);
  return route + given.map(([key, value], at) => `${at === 0 ? "?" : "&"}${key}=${encodeURIComponent(value)}`).join("");
}

function checked(id: string): string {
  if (!/^[0-9a-f]{64}$/i.test(id)) throw new RangeError(`a claim's id is 64 hex digits, not '${id}'`);
  return id.toLowerCase();
}

function json<T>(text: string): T {
  try {
    return parse<T>(text);
  } catch {
    throw problem(200, text, "the response is not JSON");
  }
}

const receipt = ({ id, status, created = status === 201, retracted = false, replaced }: WireReceipt): Receipt =>
  ({ id, created, retracted, ...(replaced && { replaced }) });

/** All clients of a process share it, because the clock has only milliseconds. */
let lastSetAt = 0;
let acceptedSetAt = 0;

async function* resolved(answers: AsyncIterable<Answer>): AsyncGenerator<Answer, void> {
  let first: ClaimError | undefined;
  for await (const answer of answers) {
    if (answer.json["tooManyClaims"]) {
      const message = `${answer.subject} has too many claims under ${answer.predicate}: use the recency lens`;
      first ??= new ClaimError(422, "too_many_claims", message);
    } else if (answer.json["noModel"]) {
      first ??= new ClaimError(404, "no_model", `no model applies to ${answer.subject}: run 'trefoil assert learn'`);
    } else {
      yield answer;
    }
  }
  if (first) throw first;
}

/**
 * Writes and reads claims through any of several nodes, and reads its own writes.
 * Calls reject with a ClaimError, or a RangeError for a malformed claim.
 */
export class ClaimClient {
  readonly #link: NodeLink;
  readonly #options: ClientOptions;

  /** @param addresses URLs of nodes or gateways, such as http://localhost:18180. */
  constructor(addresses: readonly string[], options: ClientOptions = {}) {
    const { user = "", password, timeout = 30_000 } = options;
    if (user && password === undefined) throw new RangeError("user needs a password");
    if (options.quorum && options.stale) throw new RangeError("quorum and stale exclude each other");
    const login = `Basic ${Buffer.from(`${user}:${password}`).toString("base64")}`;
    this.#link =
      new NodeLink(addresses, password === undefined ? {} : { Authorization: login }, timeout, options.fetch ?? fetch);
    this.#link.readRule = options.quorum ? "quorum" : options.stale ? "stale" : "";
    this.#options = options;
  }

  /** Covers this client's writes. Give it to another client, which then reads them too. */
  get session(): string | undefined {
    return this.#link.session;
  }

  set session(token: string | undefined) {
    this.#link.session = token;
  }

  async put(claim: Claim): Promise<Receipt> {
    return receipt(await this.#ask(target("/v1/assertions", { ack: this.#options.ack }), this.#write(claim)));
  }

  /**
   * Stores a claim that replaces this agent's earlier ones about its subject and predicate. It needs a key, and warns
   * if the claim is not valid now.
   */
  async set(claim: Claim): Promise<Receipt> {
    const now = Date.now();
    if (now < (claim.validFrom ?? -Infinity) || now >= (claim.validTo ?? Infinity)) {
      process.emitWarning("this update is not valid now, but replaces all that its author said before; "
        + "to keep today's value, retract it and use put", "TrefoilWarning");
    }
    lastSetAt = Math.max(lastSetAt + 1, Date.now() * 1000, parseToken(this.session).ms * 1000);
    const setAt = lastSetAt;
    try {
      const stored = await this.put({ ...claim, setAt });
      acceptedSetAt = Math.max(acceptedSetAt, setAt);
      return stored;
    } catch (error) {
      // Otherwise the wrong time would outlast the clock's correction.
      if (String(error).includes("time_out_of_range (/setAt)")) lastSetAt = acceptedSetAt;
      throw error;
    }
  }

  /** Stores claims in batches. If one is refused it rejects, and others may be stored. */
  async putAll(claims: Iterable<Claim>): Promise<Receipt[]> {
    const receipts: Receipt[] = [];
    let [body, lines] = ["", 0];
    for (const claim of claims) {
      body += `${this.#write(claim)}\n`;
      if (++lines === batchLines || body.length >= batchChars) {
        receipts.push(...await this.#putBatch(body, receipts.length));
        [body, lines] = ["", 0];
      }
    }
    return lines === 0 ? receipts : receipts.concat(await this.#putBatch(body, receipts.length));
  }

  /** Reads a claim with its signature; undefined if it is unknown. */
  async get(id: string): Promise<StoredClaim | undefined> {
    try {
      return readStored(await this.#ask<WireStored>(`/v1/assertions/${checked(id)}?state=true`));
    } catch (error) {
      if (error instanceof ClaimError && error.code === "unknown_assertion") return undefined;
      throw error;
    }
  }

  /** Resolves one subject and predicate; undefined if there is no claim. */
  async ask(subject: string, predicate: string, lens?: Lens): Promise<Answer | undefined> {
    return (await this.query({ subject, predicate, lens }).next()).value ?? undefined;
  }

  /**
   * Resolves each subject and predicate, and fetches pages as they are needed.
   * If the node cannot resolve some of them, it rejects after the last of the others.
   */
  query({ trust = {}, ...query }: Query = {}): AsyncGenerator<Answer, void> {
    return resolved(this.#pages("/v1/query", {
      ...query,
      prefix: query.prefix ?? (query.subject === undefined ? "" : undefined),
      trust: Object.entries(trust).map(([agent, share]) => `${agent}:${share.toFixed(6)}`).join() || undefined,
    }));
  }

  /** The contested subjects and predicates under a prefix, the most conflicting first. */
  contested(prefix?: string, predicate?: string): AsyncGenerator<Answer, void> {
    return this.#pages("/v1/contested", { prefix, predicate });
  }

  /** From -1 to 1. An agent's last vote counts. */
  async vote(id: string, value: number): Promise<void> {
    const ppm = millionths(value, -1, "a vote");
    await this.#act("/v1/votes", "vote", checked(id), { value: ppm / 1e6 }, [ppm]);
  }

  async review(id: string, state: State): Promise<void> {
    name(state, states, "state");
    await this.#act("/v1/lifecycle", "review", checked(id), { state }, [state]);
  }

  /** Retracts one of this agent's claims, for ever. */
  async retract(id: string): Promise<void> {
    await this.#act("/v1/retractions", "retraction", checked(id), {}, []);
  }

  /** Follows the change feed from "now", "start" or an event's position. After a failover, events may repeat. */
  follow(options: { prefix?: string; position?: string; signal?: AbortSignal } = {}): AsyncGenerator<FeedEvent, void> {
    const { prefix, position = "now", signal } = options;
    return follow(this.#link, (at) => target("/v1/feed", { position: at, prefix }), position, signal);
  }

  #ask<T>(target: string, body?: string): Promise<T> {
    return this.#link.call({ target, body, read: async (response) => json<T>(await response.text()) });
  }

  #write(claim: Claim): string {
    const { key } = this.#options;
    return toJson(key && (claim.agent ?? key.agent) === key.agent ? key.sign(claim) : claim);
  }

  /** A line that may succeed later has the whole batch retried. */
  #putBatch(body: string, first: number): Promise<Receipt[]> {
    return this.#link.call({
      target: target("/v1/assertions:batch", { ack: this.#options.ack }),
      body,
      read: async (response) => (await response.text()).trimEnd().split("\n").map((line, index) => {
        const stored = json<WireReceipt & { status: number }>(line);
        if (stored.status >= 300) throw problem(stored.status, line, `claims[${first + index}]`);
        return receipt(stored);
      }),
    });
  }

  async *#pages(route: string, parameters: object): AsyncGenerator<Answer, void> {
    let cursor: string | undefined;
    do {
      const page = await this.#ask<{ answers: WireAnswer[]; next?: string }>(target(route, { ...parameters, cursor }));
      yield* page.answers.map(readAnswer);
      cursor = page.next;
    } while (cursor !== undefined);
  }

  /** An act that was signed before the stored one was accepted is signed again. */
  async #act(route: string, kind: string, id: string, members: object, detail: (string | number)[]): Promise<unknown> {
    for (let attempt = 1; ; attempt++) {
      const signed =
        this.#options.key?.signAct(kind, id, detail, Math.max(Date.now(), parseToken(this.session).ms + 1));
      try {
        return await this.#ask(route, JSON.stringify({ id, ...members, ...signed }));
      } catch (error) {
        if (!(error instanceof ClaimError) || error.code !== "superseded" || attempt === signingAttempts) throw error;
      }
      await sleep(100 * attempt);
    }
  }
}

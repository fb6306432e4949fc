import { ApiError, json, request } from "../api";
import { parseExact } from "../exactJson";

export const lenses = [
  "recency", "confidence", "vote", "authority", "consensus", "skeptic", "layered", "reliability", "mean", "median",
] as const;
export type Lens = (typeof lenses)[number];
export type Verdict = "Unanimous" | "Agreed" | "Contested";

export interface Value {
  type: string;
  value: string | number | bigint | boolean;
}

export interface Claim {
  assertion: { id: string; object: Value; agent?: string; sourceUri?: string };
  ingested: { ms: number; counter: number };
  tier: string;
  state: string;
  confidence: number;
  votes: { sum: number; count: number };
  signed: boolean;
}

export interface Decision {
  about: "claim" | "value" | "tier";
  within?: string;
  because: string;
  /** The winner, then the runner-up. */
  ids: string[];
  scores?: number[];
}

export interface Weight {
  id: string;
  weight: number;
  /** Of the claim's agent, by the model. */
  accuracy?: number;
}

export interface Answer {
  predicate: string;
  winner: Claim | null;
  tooManyClaims?: boolean;
  noModel?: boolean;
  model?: { prefix: string; version: number };
  /** The mean or median, where numbers are averaged. */
  estimate?: number | bigint;
  conflict?: number;
  verdict?: Verdict;
  claims?: Claim[];
  groups?: { share: number; agents: number; posterior?: number; ids: string[] }[];
  explain?: { decisions: Decision[]; excluded: { id: string; reason: string }[]; weights?: Weight[] };
}

/** `excluded` is why no lens counts it. */
export type Competitor = Claim & { excluded?: string };

export interface Predicate {
  all: Answer;
  /** Newest first. */
  claims: Competitor[];
  /** Excluded claims that are not among `claims`. */
  omitted: number;
  answers: Partial<Record<Lens, Answer>>;
}

export interface Question {
  subject: string;
  asOf: string | null;
  limit: number;
  history?: boolean;
  validAt?: "any";
}

/** A text is quoted, so that "1" and 1 differ. */
export const textOf = ({ type, value }: Value): string =>
  type === "Text" ? `“${value}”` : type === "Reference" ? `→ ${value}` : String(value);

/** Equal numbers agree, whatever their type. */
export const identityOf = ({ type, value }: Value): string => `${type === "Integer" ? "Number" : type} ${value}`;

async function get<T>(path: string, query: Record<string, string | number | boolean | null>, signal: AbortSignal) {
  return parseExact<T>(await (await request(path, { query, signal })).text());
}

const ask = (question: Question, lens: Lens | "all", signal: AbortSignal) =>
  get<{ answers: Answer[]; next?: string }>("v1/query", { ...question, lens, explain: true }, signal);

/** An answer has only the ids of excluded claims, and each costs a request. */
const maxExcluded = 20;

async function withExcluded(answers: Answer[], signal: AbortSignal): Promise<Omit<Predicate, "answers">[]> {
  let budget = maxExcluded;
  const fetchOne = ({ id, reason }: { id: string; reason: string }): Promise<Competitor[]> =>
    get<Claim>(`v1/assertions/${encodeURIComponent(id)}`, { state: true }, signal).then(
      (claim) => [{ ...claim, excluded: reason }],
      (error: unknown) => (error instanceof ApiError && error.status === 410 ? [] : Promise.reject(error)),
    );
  return Promise.all(answers.map(async (all) => {
    const excluded = all.explain?.excluded ?? [];
    const wanted = excluded.slice(0, budget);
    budget -= wanted.length;
    const fetched = (await Promise.all(wanted.map(fetchOne))).flat();
    const claims = [...(all.claims ?? []), ...fetched].sort(
      ({ ingested: left }, { ingested: right }) => right.ms - left.ms || right.counter - left.counter,
    );
    return { all, claims, omitted: excluded.length - fetched.length };
  }));
}

export async function loadPredicates(question: Question, signal: AbortSignal) {
  const [all, ...pages] = await Promise.all([
    ask(question, "all", signal),
    ...lenses.map((lens) => ask(question, lens, signal)),
  ]);
  const predicates = (await withExcluded(all.answers, signal)).map((found): Predicate => ({
    ...found,
    answers: Object.fromEntries(lenses.map((lens, at) => [
      lens,
      pages[at]?.answers.find(({ predicate }) => predicate === found.all.predicate),
    ])),
  }));
  return {
    predicates: predicates.filter(({ all, claims, omitted }) => all.tooManyClaims || claims.length + omitted > 0),
    hasMore: all.next !== undefined,
  };
}

/** When the subject's claims were accepted, ascending. */
export async function loadHistory(subject: string, limit: number, signal: AbortSignal): Promise<number[]> {
  const question = { subject, asOf: null, limit, history: true };
  // During a rolling upgrade, a node of release 0.5.0 refuses validAt=any. It counts all periods without it.
  const askPlainly = (error: unknown) =>
    error instanceof ApiError && error.status === 400 ? ask(question, "all", signal) : Promise.reject(error);
  const { answers } = await ask({ ...question, validAt: "any" }, "all", signal).catch(askPlainly);
  const claims = (await withExcluded(answers, signal)).flatMap((found) => found.claims);
  return [...new Set(claims.map((claim) => claim.ingested.ms))].sort((left, right) => left - right);
}

export interface Contested {
  subject: string;
  predicate: string;
  conflict: number;
  groups?: { object: Value; share: number }[];
}

export const loadContested = (prefix: string, cursor: string | undefined, signal: AbortSignal) =>
  get<{ answers: Contested[]; next?: string }>("v1/contested", { prefix, limit: 20, cursor: cursor ?? null }, signal);

export interface Concept {
  path: string;
  hasChildren: boolean;
  claims: number;
  moreClaims?: boolean;
  verdict?: Verdict;
}

export function loadConcepts(path: string, cursor: string | undefined, signal: AbortSignal) {
  // A URL drops the segments "." and "..". With a slash they name the same children.
  const route = path === "" ? "v1/concepts" : `v1/concepts/${encodeURIComponent(path.replace(/^\.\.?$/, "$&/"))}`;
  return json<{ children: Concept[]; next?: string }>(route, { query: { cursor }, signal });
}

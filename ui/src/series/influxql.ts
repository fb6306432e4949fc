import { ApiError, request } from "../api";
import { parseExact } from "../exactJson";

export type Cell = string | number | bigint | boolean | null;

export interface Series {
  name?: string;
  tags?: Record<string, string>;
  columns: string[];
  values?: Cell[][];
}

export interface Result {
  series: Series[];
  error?: string;
}

export interface Results {
  /** One for each statement. */
  results: Result[];
  /** The query was stopped at a limit of this page. */
  isCut: boolean;
}

interface Chunk {
  error?: string;
  results?: (Partial<Result> & { statement_id?: number })[];
}

const maxRows = 20_000;
const maxCharacters = 8 << 20;

export const quoted = (name: string): string => `"${name.replace(/["\\]/g, "\\$&").replaceAll("\n", "\\n")}"`;

/**
 * True only if the text surely changes nothing. Quoted parts are skipped only up to the first thing that may begin a
 * comment or a regular expression, since quotes mean nothing in those.
 */
export function onlyReads(text: string): boolean {
  const code = text.replace(/("(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*')|(?:["'/]|--)[^]*/g, (all, name) => (name ? " ? " : all));
  const statements = code.toUpperCase().split(";");
  return statements.every((each) => /^\s*($|(SELECT|SHOW)\b)/.test(each) && !/(?<![A-Z_])INTO\b/.test(each));
}

/** Tells a change from a typing error. Unlike `onlyReads`, it is not a safeguard. */
export const looksLikeChange = (text: string): boolean =>
  !onlyReads(text) && /\b(ALTER|CREATE|DELETE|DROP|GRANT|INTO|KILL|REVOKE|SET)\b/i.test(text);

/** Joins the chunks of each series, and returns how many rows this one added. */
function merge(chunk: Chunk, statements: Result[]): number {
  if (chunk.error) throw new ApiError(200, "The query failed", chunk.error);
  let rows = 0;
  for (const { statement_id: id = 0, series = [], error } of chunk.results ?? []) {
    const result = (statements[id] ??= { series: [] });
    result.error ??= error;
    for (const part of series) {
      const last = result.series.at(-1);
      const identity = ({ name, tags, columns }: Series) => JSON.stringify([name, tags, columns]);
      if (last?.values && identity(last) === identity(part)) last.values.push(...(part.values ?? []));
      else result.series.push(part);
      rows += part.values?.length ?? 1;
    }
  }
  return rows;
}

/** Reads the answer as it comes, and stops the query when it has more than a page should hold. */
export async function run(db: string, q: string, signal: AbortSignal): Promise<Results> {
  const body = new URLSearchParams({ db, q, chunked: "true", chunk_size: "1000" });
  const response = await request("query", { body, signal }).catch((error: unknown) => {
    if (!(error instanceof ApiError) || !error.title.startsWith("HTTP")) throw error;
    throw new ApiError(error.status, error.status < 500 ? "The query was refused" : "The query failed", error.message || error.title);
  });
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  const results: Result[] = [];
  let [rest, rows, characters] = ["", 0, 0];
  for (;;) {
    const { done, value = "\n" } = await reader.read();
    const lines = (rest + value).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) rows += line.trim() ? merge(parseExact<Chunk>(line), results) : 0;
    characters += value.length;
    if (done || rows > maxRows || characters > maxCharacters) {
      await reader.cancel();
      return { results: results.filter(Boolean), isCut: !done };
    }
  }
}

/** The first column of a SHOW statement, and the second if there is one. */
export async function show(db: string, q: string, signal: AbortSignal): Promise<[string, string][]> {
  const [result] = (await run(db, q, signal)).results;
  if (result?.error) throw new ApiError(200, "The query failed", result.error);
  const rows = result?.series.flatMap((series) => series.values ?? []) ?? [];
  return rows.map(([name, detail]) => [`${name}`, `${detail ?? ""}`]);
}

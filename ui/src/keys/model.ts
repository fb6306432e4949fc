import { json } from "../api";
import { bytes, duration, plural } from "../format";

/** Keys and values come escaped: `\\`, `\n`, `\r`, `\t` and `\xNN`. A `...Bytes` member marks one that is truncated. */
export interface Key {
  key: string;
  keyBytes?: number;
  ref?: string;
  type?: "string" | "hash" | "list" | "set" | "zset";
  ttlMs?: number;
  size?: number;
}

export interface Gap {
  firstSlot: number;
  lastSlot: number;
  reason: string;
}

export interface Item {
  field?: string;
  fieldBytes?: number;
  value: string;
  valueBytes?: number;
  score?: string;
}

export interface ValuePage extends Key {
  value?: string;
  items?: Item[];
  next?: string;
}

export interface Found {
  keys: Key[];
  gaps: Gap[];
  databases: number;
  next?: string;
}

interface Listing {
  keys: Key[];
  unavailable?: Gap;
  databases: number;
  next?: string;
}

/** What a list shows. `db` is null for database 0. */
export interface Search {
  match: string;
  db: string | null;
}

const pageSize = 100;
const maxRequests = 10;

/** Asks until it has a page of keys, since each request examines only a part of a large cluster. */
export async function findKeys({ match, db }: Search, from: string | undefined, signal: AbortSignal): Promise<Found> {
  const found: Found = { keys: [], gaps: [], databases: 1, next: from ?? "0" };
  for (let requests = 0; found.next && found.keys.length < pageSize && requests < maxRequests; requests++) {
    const query = { pattern: match || "*", db, cursor: found.next, limit: pageSize - found.keys.length };
    const page = await json<Listing>("v1/keys", { query, signal });
    found.keys.push(...page.keys);
    if (page.unavailable) found.gaps.push(page.unavailable);
    found.databases = page.databases;
    found.next = page.next;
  }
  return found;
}

const nouns = { hash: "field", list: "element", set: "member", zset: "member" };

export const sizeOf = ({ type, size }: Key): string =>
  type === undefined || size === undefined ? "" : type === "string" ? bytes(size) : plural(size, nouns[type]);

export const ttlOf = ({ ttlMs }: Key): string => (ttlMs === undefined ? "" : ttlMs < 0 ? "none" : duration(ttlMs / 1e3));

const escapes: Record<string, string> = { n: "\n", r: "\r", t: "\t", "\\": "\\" };

/** The text without its escapes; null if it has binary data. */
export function plainText(escaped: string): string | null {
  let isBinary = false;
  const text = escaped.replace(/\\(.)/g, (_, letter: string) => {
    isBinary ||= letter === "x";
    return escapes[letter] ?? "";
  });
  return isBinary ? null : text;
}

const maxIndent = 20;

/** Indents a JSON object or array and keeps its numbers and strings as written; null for other text. */
export function prettyJson(text: string): string | null {
  if (!/^\s*[[{]/.test(text)) return null;
  try {
    JSON.parse(text);
  } catch {
    return null;
  }
  let depth = 0;
  const line = (step: number) => `\n${"  ".repeat(Math.min((depth += step), maxIndent))}`;
  return text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, (token) => {
    if (token === "{" || token === "[") return token + line(1);
    if (token === "}" || token === "]") return line(-1) + token;
    return token === "," ? `,${line(0)}` : token === ":" ? ": " : token.trim();
  });
}

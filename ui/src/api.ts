import { useEffect, useState } from "preact/hooks";

/** A refused or failed request. Status 0: no answer came. */
export class ApiError extends Error {
  constructor(
    readonly status: number,
    readonly title: string,
    detail = "",
  ) {
    super(detail);
  }
}

export interface Call {
  query?: Record<string, string | number | boolean | null | undefined>;
  /** Sent as JSON, or URLSearchParams as a form. The request is then a POST unless `method` says otherwise. */
  body?: unknown;
  method?: string;
  signal?: AbortSignal;
}

/** The page is at `<prefix>/ui`, so "v1/query" is `<prefix>/v1/query`. fetch refuses a URL with a password in it. */
function urlOf(path: string, query: Call["query"] = {}): URL {
  const url = new URL(path, location.origin + location.pathname);
  for (const [name, value] of Object.entries(query)) {
    if (value != null) url.searchParams.set(name, String(value));
  }
  return url;
}

async function errorOf(response: Response): Promise<ApiError> {
  // A proxy's error page is not JSON, and InfluxDB's errors have only "error".
  const body = (await response.json().catch(() => null)) as Record<string, unknown> | null;
  const text = (name: string) => (typeof body?.[name] === "string" ? body[name] : undefined);
  const title = text("title") ?? `HTTP ${response.status} ${response.statusText}`.trim();
  return new ApiError(response.status, title, text("detail") ?? text("error"));
}

/**
 * Throws an ApiError unless the status is 2xx. `path` has no leading slash. If a read is refused as unconfirmed, it
 * asks for the marked answer, which MarkedBanner then announces.
 */
export async function request(path: string, call: Call = {}): Promise<Response> {
  return send(path, call).catch((error: unknown) => {
    const offersStale = error instanceof ApiError && error.status === 503 && error.message.includes("stale=true");
    if (!offersStale) throw error;
    return send(path, { ...call, query: { ...call.query, stale: true } });
  });
}

async function send(path: string, { query, body, method, signal }: Call): Promise<Response> {
  const init: RequestInit = { method: method ?? (body === undefined ? "GET" : "POST"), signal, cache: "no-store" };
  if (body instanceof URLSearchParams) {
    init.body = body;
  } else if (body !== undefined) {
    init.body = JSON.stringify(body);
    init.headers = { "Content-Type": "application/json" };
  }
  const response = await fetch(urlOf(path, query), init).catch((error: unknown) => {
    throw signal?.aborted ? error : new ApiError(0, "No answer", `${location.host} cannot be reached.`);
  });
  const warning = response.headers.get("X-Trefoil-Warning");
  if (warning) dispatchEvent(new CustomEvent("marked-answer", { detail: warning }));
  if (!response.ok) throw await errorOf(response);
  return response;
}

export async function json<T>(path: string, call?: Call): Promise<T> {
  return (await (await request(path, call)).json()) as T;
}

export interface Loaded<T> {
  /** While loading, the result before. */
  data?: T;
  error?: unknown;
  loading: boolean;
  reload: () => void;
}

/** Runs `load` whenever `inputs` change and aborts the run before. Null loads nothing. */
export function useLoad<T>(load: ((signal: AbortSignal) => Promise<T>) | null, inputs: unknown[]): Loaded<T> {
  const [state, setState] = useState<Omit<Loaded<T>, "reload">>({ loading: load !== null });
  const [run, setRun] = useState(0);
  useEffect(() => {
    const abort = new AbortController();
    const finish = (result: { data?: T; error?: unknown }) => {
      if (!abort.signal.aborted) setState({ ...result, loading: false });
    };
    setState(({ data }) => (load ? { data, loading: true } : { loading: false }));
    load?.(abort.signal).then(
      (data) => finish({ data }),
      (error: unknown) => finish({ error }),
    );
    return () => abort.abort();
  }, [...inputs, run]);
  return { ...state, reload: () => setRun((count) => count + 1) };
}

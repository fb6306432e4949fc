import { useEffect, useState } from "preact/hooks";
import { ApiError, request } from "../api";
import { isUp, type ClusterNode, type Overview } from "./types";

export interface Feed {
  /** The last one received, with the samples of the ten minutes before it. */
  overview?: Overview;
  /** Why nothing newer comes; absent while the feed is live. */
  error?: ApiError;
  /** When the overview came, by the browser's clock. */
  receivedAt: number;
}

const historyMs = 600_000;
const staleMs = 4_000;
const silenceMs = 8_000;
const retryMs = 1_000;

export const isRefusal = (error?: ApiError): boolean => error?.status === 401 || error?.status === 403;

/** A node's samples outlive the node, and the connection on which they came. */
function merge(before: Overview | undefined, next: Overview): Overview {
  const nodes = next.nodes.map((node) => {
    const first = node.samples[0]?.time ?? Infinity;
    const known = before?.nodes.find(({ id }) => id === node.id)?.samples ?? [];
    const samples = [...known.filter(({ time }) => time < first && time > next.time - historyMs), ...node.samples];
    return { ...node, samples };
  });
  return { ...next, nodes: nodes.sort((a, b) => a.address.localeCompare(b.address, "en", { numeric: true })) };
}

/** Not EventSource, which hides the status of a refusal. */
async function* eventsOf(response: Response): AsyncGenerator<Overview> {
  const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    const lines = (rest + part.value).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) if (line.startsWith("data:")) yield JSON.parse(line.slice(5)) as Overview;
  }
}

/** The other members that were up, if the page was opened on a member and not through a gateway or proxy. */
export function otherMembers({ nodes, self }: Overview): ClusterNode[] {
  const own = nodes.find(({ id }) => id === self)?.api;
  const isDirect = own && new URL(own).port === location.port && location.pathname === "/ui";
  return isDirect ? nodes.filter((node) => node.id !== self && node.api && isUp(node)) : [];
}

export const sameViewOn = (node: ClusterNode): string => `${node.api}/ui${location.hash}`;

async function ask(api: string | null): Promise<void> {
  await fetch(`${api}/healthz`, { mode: "no-cors", cache: "no-store", signal: AbortSignal.timeout(2_000) });
}

/** Only to a member that answers: if it is the browser's own network that is down, the page must stay. */
async function moveOn(overview: Overview, error: ApiError): Promise<void> {
  const others = otherMembers(overview);
  if (others.length === 0) return;
  const isGone = error.status === 0 ? await ask(location.origin).then(() => false, () => true) : error.status === 503;
  const member = isGone && (await Promise.any(others.map((node) => ask(node.api).then(() => node))).catch(() => null));
  if (member) location.replace(sameViewOn(member));
}

/** Keeps one connection open, and opens the next when it ends or goes silent. */
class Follower {
  private feed: Feed = { receivedAt: 0 };
  private staleTimer = 0;

  constructor(private readonly show: (feed: Feed) => void) {}

  async run(stop: AbortSignal): Promise<void> {
    stop.addEventListener("abort", () => clearTimeout(this.staleTimer));
    this.expectEvent();
    for (let failures = 0; !stop.aborted; ) {
      const before = this.feed.overview;
      const error = await this.listen(stop);
      if (stop.aborted) return;
      // A stream that ends is not yet a failure: behind a gateway the next one comes at once.
      failures = this.feed.overview === before ? failures + 1 : 0;
      if (failures > 0) this.update({ ...this.feed, error });
      if (isRefusal(error)) return;
      const { overview, receivedAt } = this.feed;
      if (overview && this.feed.error && Date.now() - receivedAt > staleMs) await moveOn(overview, error);
      await new Promise((resolve) => setTimeout(resolve, Math.min(5, Math.max(0.2, failures / 2)) * retryMs));
    }
  }

  /** Returns why the connection ended. */
  private async listen(stop: AbortSignal): Promise<ApiError> {
    const abort = new AbortController();
    const end = () => abort.abort();
    let silence = setTimeout(end, silenceMs);
    stop.addEventListener("abort", end);
    try {
      for await (const next of eventsOf(await request("v1/overview/feed", { signal: abort.signal }))) {
        clearTimeout(silence);
        silence = setTimeout(end, silenceMs);
        this.update({ overview: merge(this.feed.overview, next), receivedAt: Date.now() });
        this.expectEvent();
      }
    } catch (error) {
      if (error instanceof ApiError) return error;
    } finally {
      clearTimeout(silence);
      stop.removeEventListener("abort", end);
      end();
    }
    return noAnswer();
  }

  private expectEvent(): void {
    clearTimeout(this.staleTimer);
    this.staleTimer = setTimeout(() => this.update({ error: noAnswer(), ...this.feed }), staleMs);
  }

  private update(feed: Feed): void {
    this.feed = feed;
    this.show(feed);
  }
}

const noAnswer = () => new ApiError(0, "No answer", `${location.host} does not answer.`);

/** A hidden tab closes its feed: a browser has only six connections to a host for all its tabs. */
export function useFeed(): Feed {
  const [feed, setFeed] = useState<Feed>({ receivedAt: 0 });
  useEffect(() => {
    const follower = new Follower(setFeed);
    let stop = new AbortController();
    const restart = () => {
      stop.abort();
      stop = new AbortController();
      if (!document.hidden) void follower.run(stop.signal);
    };
    restart();
    document.addEventListener("visibilitychange", restart);
    return () => {
      stop.abort();
      document.removeEventListener("visibilitychange", restart);
    };
  }, []);
  return feed;
}

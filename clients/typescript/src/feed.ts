import { setTimeout as sleep } from "node:timers/promises";
import type { NodeLink } from "./link.js";
import { parse, readEvent, type FeedEvent, type WireEvent } from "./results.js";

/** A node sends something every 15 seconds. */
const silenceMs = 35_000;

/** Reads the feed, and reopens it at its last position when it breaks or falls silent. */
export async function* follow(
  link: NodeLink, targetAt: (position: string) => string, position: string, signal?: AbortSignal,
): AsyncGenerator<FeedEvent, void> {
  for (;;) {
    const { reader, abort } = await link.call({
      target: targetAt(position),
      signal,
      read: (response, abort) => ({ reader: response.body!.pipeThrough(new TextDecoderStream()).getReader(), abort }),
    });
    try {
      for (let rest = ""; ;) {
        const silent = setTimeout(abort, silenceMs);
        const { value } = await reader.read().catch(() => ({ value: undefined })).finally(() => clearTimeout(silent));
        if (value === undefined) break;
        const events = (rest + value).split("\n\n");
        rest = events.pop()!;
        for (const event of events) {
          const [, id, kind, data] = /^id: (\S+)\nevent: (\w+)\ndata: (.*)$/s.exec(event) ?? [];
          position = id ?? position;
          if (data && kind !== "idle") yield readEvent(position, kind as FeedEvent["kind"], parse<WireEvent>(data));
        }
      }
    } finally {
      abort();
    }
    await sleep(100, null, { signal });
  }
}

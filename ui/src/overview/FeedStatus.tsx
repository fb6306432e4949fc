import { Badge, Mark } from "../components";
import { clock } from "../format";
import { href } from "../router";
import { isRefusal, otherMembers, sameViewOn, type Feed } from "./feed";
import { levels } from "./Verdict";

/** The verdict in one word, for the top of every view. */
export function FeedBadge({ feed: { overview, error } }: { feed: Feed }) {
  if (!overview) return null;
  const { tone, word } = error ? ({ tone: "neutral", word: "Stale" } as const) : levels[overview.safety.level];
  return (
    <a href={href("overview")} aria-live="polite">
      <Badge tone={tone}><Mark tone={tone} />{word}</Badge>
    </a>
  );
}

export function StaleBanner({ feed: { overview, error, receivedAt } }: { feed: Feed }) {
  if (!overview || !error) return null;
  const others = isRefusal(error) ? [] : otherMembers(overview).slice(0, 4);
  return (
    <div class="banner warning" role="alert">
      <Mark tone="warning" />
      <p>
        <strong>The data is stale: the last update was at {clock(receivedAt)}.</strong>{" "}
        {error.status === 0 ? error.message : `${error.title}: ${error.message}.`}{" "}
        {isRefusal(error) ? "Reload the page to log in." : "Reconnecting…"}
        {others.length > 0 && " Other members:"}
        {others.map((node) => <> <a href={sameViewOn(node)}>{node.address}</a></>)}
      </p>
    </div>
  );
}

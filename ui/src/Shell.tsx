import type { FunctionComponent } from "preact";
import { useEffect, useErrorBoundary, useMemo, useRef } from "preact/hooks";
import { ClaimsView } from "./claims/ClaimsView";
import { ErrorNote, Empty } from "./components";
import { KeysView } from "./keys/KeysView";
import { MarkedBanner } from "./MarkedBanner";
import { useFeed, type Feed } from "./overview/feed";
import { FeedBadge, StaleBanner } from "./overview/FeedStatus";
import { OverviewView } from "./overview/OverviewView";
import { href, useRoute } from "./router";
import { SeriesView } from "./series/SeriesView";
import "./shell.css";
import { toggleTheme, useTheme } from "./theme";

const views: { name: string; title: string; View: FunctionComponent<{ feed: Feed }> }[] = [
  { name: "overview", title: "Overview", View: OverviewView },
  { name: "keys", title: "Keys", View: KeysView },
  { name: "claims", title: "Claims", View: ClaimsView },
  { name: "series", title: "Time series", View: SeriesView },
];

const focus = (selector: string) => document.querySelector<HTMLElement>(selector)?.focus();
const showHelp = () => document.querySelector<HTMLDialogElement>("#help")?.showModal();

const shortcuts = [
  ...views.map(({ name, title }, index) => ({ key: `${index + 1}`, title, run: () => location.assign(href(name)) })),
  { key: "/", title: "Go to the search or query field", run: () => focus("main [data-search]") },
  { key: "t", title: "Light or dark", run: toggleTheme },
  { key: "?", title: "This help", run: showHelp },
];

function onKey(event: KeyboardEvent): void {
  const field = (event.target as Element).closest<HTMLElement>("input, textarea, select");
  if (field && event.key === "Escape") field.blur();
  if (field || event.ctrlKey || event.metaKey || event.altKey || document.querySelector("dialog[open]")) return;
  const shortcut = shortcuts.find(({ key }) => key === event.key);
  if (shortcut) {
    event.preventDefault();
    shortcut.run();
  }
}

function Help() {
  return (
    <dialog id="help" aria-labelledby="help-title">
      <form method="dialog" class="stack">
        <h2 id="help-title">Keyboard shortcuts</h2>
        <dl>
          {[...shortcuts, { key: "Esc", title: "Leave a field, or close this" }].map(({ key, title }) => (
            <>
              <dt><kbd>{key}</kbd></dt>
              <dd>{title}</dd>
            </>
          ))}
        </dl>
        <button>Close</button>
      </form>
    </dialog>
  );
}

function Tools() {
  const label = `Switch to the ${useTheme() === "dark" ? "light" : "dark"} theme`;
  return (
    <>
      <button type="button" aria-label={label} title={label} onClick={toggleTheme}>
        <svg viewBox="0 0 16 16" aria-hidden>
          <circle cx="8" cy="8" r="7" fill="none" stroke="currentColor" stroke-width="1.5" />
          <path d="M8 1a7 7 0 0 1 0 14z" fill="currentColor" />
        </svg>
      </button>
      <button type="button" aria-label="Keyboard shortcuts" title="Keyboard shortcuts" onClick={showHelp}>?</button>
    </>
  );
}

/** A view that throws shows the error, and the other views go on working. */
function Guarded({ view, feed }: { view: (typeof views)[number]; feed: Feed }) {
  const [error, retry] = useErrorBoundary() as [unknown, () => void];
  // Only the overview is drawn again with each event of the feed.
  const content = useMemo(() => <view.View feed={feed} />, [view.View === OverviewView && feed, error]);
  return error ? <ErrorNote error={error} retry={retry} /> : content;
}

export function Shell() {
  const route = useRoute();
  const view = views.find(({ name }) => name === route.view);
  const feed = useFeed();
  const main = useRef<HTMLElement>(null);
  useEffect(() => {
    document.title = `${view?.title ?? "Not found"} · Trefoil`;
  }, [view]);
  return (
    <>
      <button type="button" class="skip" onClick={() => main.current?.focus()}>Skip to content</button>
      <header class="top">
        <div>
          <span class="brand"><img src="ui/icon.svg" alt="" width="24" height="24" />Trefoil</span>
          <nav aria-label="Views">
            {views.map(({ name, title }) => (
              <a href={href(name)} aria-current={name === view?.name ? "page" : undefined}>{title}</a>
            ))}
          </nav>
          <div class="tools row"><FeedBadge feed={feed} /><Tools /></div>
        </div>
      </header>
      <main ref={main} tabIndex={-1} class="stack">
        <h1 class="unseen">{view?.title}</h1>
        <StaleBanner feed={feed} />
        <MarkedBanner key={`marked-${route.view}`} />
        {view ? <Guarded key={view.name} view={view} feed={feed} /> : <Empty title="There is no such view" />}
      </main>
      <Help />
    </>
  );
}

addEventListener("keydown", onKey);

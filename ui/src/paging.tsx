import { useEffect, useState } from "preact/hooks";
import { useLoad } from "./api";
import { ErrorNote, Loading } from "./components";

export interface Paged<Page> {
  pages: Page[];
  error?: unknown;
  loading: boolean;
  /** Absent after the last page. */
  more?: () => void;
  retry: () => void;
}

/** Collects the pages of a route with a `next` cursor. To start again, give the component another `key`. */
export function usePages<Page extends { next?: string }>(
  load: (cursor: string | undefined, signal: AbortSignal) => Promise<Page>,
): Paged<Page> {
  const [pages, setPages] = useState<Page[]>([]);
  const [wanted, setWanted] = useState(1);
  const next = pages.at(-1)?.next;
  const { data, error, loading, reload } = useLoad((signal) => load(next, signal), [wanted]);
  useEffect(() => data && setPages((before) => [...before, data]), [data]);
  return {
    pages,
    error,
    loading: loading || (!error && pages.length < wanted),
    more: next === undefined ? undefined : () => setWanted(pages.length + 1),
    retry: reload,
  };
}

/** What follows the pages: an error, progress, or a button for the next. The button keeps the focus while it loads. */
export function More({ paged, label = "Load more" }: { paged: Paged<unknown>; label?: string }) {
  const { error, loading, more, retry } = paged;
  if (error) return <div class="card-body"><ErrorNote error={error} retry={retry} /></div>;
  if (!more) return loading ? <Loading /> : null;
  return (
    <div class="card-body">
      <button type="button" aria-busy={loading} onClick={more}>{loading ? "Loading…" : label}</button>
    </div>
  );
}

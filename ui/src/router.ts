import { useEffect, useState } from "preact/hooks";

/** `#/keys?match=user:*` is the view "keys" with one parameter. */
export interface Route {
  view: string;
  params: URLSearchParams;
}

/** Null and "" remove a parameter. */
export type Params = Record<string, string | null>;

function current(): Route {
  const [, view = "", query = ""] = /^#?\/?([^?]*)\??(.*)$/.exec(location.hash) ?? [];
  return { view: view || "overview", params: new URLSearchParams(query) };
}

export function href(view: string, params: Params = {}): string {
  const query = new URLSearchParams(Object.entries(params).filter((pair): pair is [string, string] => !!pair[1]));
  return `#/${view}${query.size > 0 ? `?${query}` : ""}`;
}

/** Changes some parameters of the current view. With `replace`, Back skips the state before. */
export function setParams(changes: Params, { replace = false } = {}): void {
  const { view, params } = current();
  const target = href(view, { ...Object.fromEntries(params), ...changes });
  if (replace) {
    history.replaceState(null, "", target);
    dispatchEvent(new HashChangeEvent("hashchange"));
  } else {
    location.hash = target;
  }
}

export function useRoute(): Route {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const update = () => setHash(location.hash);
    if (hash !== location.hash) update();
    addEventListener("hashchange", update);
    return () => removeEventListener("hashchange", update);
  }, []);
  return current();
}

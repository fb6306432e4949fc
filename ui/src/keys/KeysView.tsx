import { useLayoutEffect, useState } from "preact/hooks";
import { Card, Empty } from "../components";
import { setParams, useRoute } from "../router";
import { KeyList } from "./KeyList";
import "./keys.css";
import { ValuePane } from "./ValuePane";

function Databases({ count, db }: { count: number; db: string | null }) {
  const choose = (value: string) => setParams({ db: value, key: null, ref: null, empty: null });
  return (
    <select aria-label="Database" value={db ?? ""} onChange={(event) => choose(event.currentTarget.value)}>
      {Array.from({ length: count }, (_, index) => <option value={index === 0 ? "" : index}>Database {index}</option>)}
    </select>
  );
}

export function KeysView() {
  const { params } = useRoute();
  const match = params.get("match") ?? "";
  const db = params.get("db");
  const ref = params.get("ref");
  const key = params.has("empty") ? "" : params.get("key");
  const name = ref !== null ? { ref } : key !== null ? { key } : null;
  const [draft, setDraft] = useState(match);
  const [searches, setSearches] = useState(0);
  const [databases, setDatabases] = useState(1);
  useLayoutEffect(() => setDraft(match), [match]);
  function search(event: Event): void {
    event.preventDefault();
    if (draft === match) setSearches(searches + 1);
    else setParams({ match: draft });
  }
  return (
    <>
      <form class="row" role="search" onSubmit={search}>
        {(databases > 1 || db !== null) && <Databases count={databases} db={db} />}
        <input
          class="grow mono"
          data-search
          aria-label="Key pattern"
          placeholder="A pattern, such as user:* or cart:[0-9]?"
          spellcheck={false}
          value={draft}
          onInput={(event) => setDraft(event.currentTarget.value)}
        />
        <button class="primary">Search</button>
        <button type="button" disabled={!draft} onClick={() => setParams({ key: draft, ref: null, empty: null })}>
          Open as a key
        </button>
      </form>
      <div class="keys">
        <KeyList
          key={`${searches} ${db} ${match}`}
          match={match}
          db={db}
          onDatabases={setDatabases}
          isOpen={(listed) => (listed.ref ? listed.ref === ref : listed.key === key)}
        />
        {name ? (
          <ValuePane key={JSON.stringify([searches, db, name])} name={name} db={db} />
        ) : (
          <Card class="key-none"><Empty title="No key is open">Choose one to see its value.</Empty></Card>
        )}
      </div>
    </>
  );
}

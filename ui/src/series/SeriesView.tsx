import { useEffect, useState } from "preact/hooks";
import { useLoad } from "../api";
import { Card, Empty, ErrorNote, Loading } from "../components";
import { setParams, useRoute } from "../router";
import { show } from "./influxql";
import { Query } from "./Query";
import { Schema } from "./Schema";
import "./series.css";

export function SeriesView() {
  const { params } = useRoute();
  const [changes, setChanges] = useState(0);
  const { data, error, reload } = useLoad((signal) => show("", "SHOW DATABASES", signal), [changes]);
  const names = data?.map(([name]) => name);

  // The default stays when a statement creates or drops a database, so that its result stays too.
  const [first, setFirst] = useState<string>();
  useEffect(() => setFirst((chosen) => chosen ?? (names && (names[0] ?? ""))), [data]);
  if (first === undefined) return error ? <ErrorNote error={error} retry={reload} /> : <Loading />;
  const db = params.get("db") ?? first;
  return (
    <div class="series">
      <Card class="schema" title="Database">
        <div class="stack">
          {error !== undefined && <ErrorNote error={error} retry={reload} />}
          {names?.length === 0 ? (
            <Empty title="No databases yet">
              Try <code>CREATE DATABASE metrics</code>. Databases that you have no right on are not listed.
            </Empty>
          ) : (
            <select aria-label="Database" value={db} onChange={(event) => setParams({ db: event.currentTarget.value })}>
              {!names?.includes(db) && <option value={db} disabled>{db || "Choose one"}</option>}
              {names?.map((name) => <option value={name}>{name}</option>)}
            </select>
          )}
          {names?.includes(db) && <Schema key={`${changes} ${db}`} db={db} />}
        </div>
      </Card>
      <Query db={db} q={params.get("q") ?? ""} changed={() => setChanges((count) => count + 1)} />
    </div>
  );
}

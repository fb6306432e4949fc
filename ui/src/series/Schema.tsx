import { useState } from "preact/hooks";
import { useLoad } from "../api";
import { Empty, ErrorNote, Loading } from "../components";
import { href } from "../router";
import { quoted, show } from "./influxql";

const maxNames = 500;

/** The newest points, however old they are. */
const startOf = (db: string, measurement: string, fields: string) =>
  href("series", { db, q: `SELECT ${fields} FROM ${quoted(measurement)} GROUP BY * ORDER BY time DESC LIMIT 500 SLIMIT 16` });

function Fields({ db, measurement }: { db: string; measurement: string }) {
  const q = `SHOW FIELD KEYS FROM ${quoted(measurement)} LIMIT ${maxNames}`;
  const { data, error, reload } = useLoad((signal) => show(db, q, signal), []);
  if (error) return <ErrorNote error={error} retry={reload} />;
  if (!data) return <Loading />;
  return (
    <ul>
      {data.map(([field, type]) => (
        <li><a href={startOf(db, measurement, quoted(field))}>{field}</a> <small class="muted">{type}</small></li>
      ))}
      {data.length > 1 && <li><a href={startOf(db, measurement, "*")}><i>all fields</i></a></li>}
    </ul>
  );
}

function Measurement({ db, name, isFirst }: { db: string; name: string; isFirst: boolean }) {
  const [isOpen, setOpen] = useState(isFirst);
  return (
    <details open={isOpen} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{name}</summary>
      {isOpen && <Fields db={db} measurement={name} />}
    </details>
  );
}

export function Schema({ db }: { db: string }) {
  const { data, error, reload } = useLoad((signal) => show(db, `SHOW MEASUREMENTS LIMIT ${maxNames}`, signal), []);
  if (error) return <ErrorNote error={error} retry={reload} />;
  if (!data) return <Loading />;
  if (data.length === 0) return <Empty title="No points yet">Write some with <code>trefoil ts write</code></Empty>;
  return (
    <div>
      {data.map(([name], at) => <Measurement key={name} db={db} name={name} isFirst={at === 0} />)}
      {data.length === maxNames && <p class="muted">These are the first {maxNames}. SHOW MEASUREMENTS lists all.</p>}
    </div>
  );
}

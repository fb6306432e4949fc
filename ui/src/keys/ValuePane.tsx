import { useState } from "preact/hooks";
import { json } from "../api";
import { Badge, Card, Table, type Column } from "../components";
import { More, usePages } from "../paging";
import { Escaped } from "./Escaped";
import { plainText, prettyJson, sizeOf, ttlOf, type Item, type Key, type ValuePage } from "./model";

function Text({ escaped }: { escaped: string }) {
  const [isRaw, setRaw] = useState(false);
  const text = plainText(escaped);
  const pretty = text === null ? null : prettyJson(text);
  return (
    <div class="card-body stack">
      {text === null && <p class="muted">Binary data. Bytes that are not printable are shown as \xNN.</p>}
      {pretty !== null && (
        <div class="row">
          <button type="button" aria-pressed={!isRaw} onClick={() => setRaw(false)}>JSON</button>
          <button type="button" aria-pressed={isRaw} onClick={() => setRaw(true)}>Raw</button>
        </div>
      )}
      <pre class="key-text" tabIndex={0} role="group" aria-label="Value">
        {escaped === "" ? <i class="muted">empty</i> : ((isRaw ? null : pretty) ?? text ?? escaped)}
      </pre>
    </div>
  );
}

type Row = Item & { index: number };

const value = (title: string): Column<Row> => ({
  title,
  cell: (row) => <Escaped text={row.value} whole={row.valueBytes} />,
});
const index = (title: string): Column<Row> => ({ title, cell: (row) => <span class="muted">{row.index}</span> });

const columns: Record<Exclude<Key["type"], "string" | undefined>, Column<Row>[]> = {
  hash: [{ title: "Field", cell: (row) => <Escaped text={row.field ?? ""} whole={row.fieldBytes} /> }, value("Value")],
  list: [index("Index"), value("Element")],
  set: [value("Member")],
  zset: [index("Rank"), value("Member"), { title: "Score", cell: (row) => row.score, numeric: true }],
};

/** `name` is the query that names the key. */
export function ValuePane({ name, db }: { name: { key: string } | { ref: string }; db: string | null }) {
  const paged = usePages((cursor, signal) =>
    json<ValuePage>("v1/keys/value", { query: { ...name, db, cursor }, signal }));
  const head = paged.pages[0];
  const rows = paged.pages.flatMap((page) => page.items ?? []).map((item, at) => ({ ...item, index: at }));
  const key = head?.key ?? ("key" in name ? name.key : undefined);
  const facts = head && (
    <>
      <Badge tone="accent">{head.type}</Badge>
      <span class="muted">{sizeOf(head)}</span>
      {(head.ttlMs ?? -1) >= 0 && <Badge tone="warning">expires in {ttlOf(head)}</Badge>}
    </>
  );
  return (
    <Card
      class={`key-value ${head?.type ?? ""}`}
      title={key === undefined ? "Value" : <Escaped text={key} whole={head?.keyBytes} />}
      actions={facts}
      flush
    >
      {head?.type === "string" && <Text escaped={paged.pages.map((page) => page.value).join("")} />}
      {head?.type && head.type !== "string" && <Table label="Value" columns={columns[head.type]} rows={rows} />}
      <More paged={paged} />
    </Card>
  );
}

import { useEffect } from "preact/hooks";
import { Badge, Card, Empty, Mark, Table, type Column } from "../components";
import { plural } from "../format";
import { More, usePages } from "../paging";
import { href, type Params } from "../router";
import { Escaped } from "./Escaped";
import { findKeys, sizeOf, ttlOf, type Gap, type Key, type Search } from "./model";

const order = new Intl.Collator("en", { numeric: true });

/** The router drops empty parameters, so the empty key has its own. */
const paramsOf = ({ key, ref }: Key): Params => (ref ? { ref } : key ? { key } : { empty: "1" });

function Gaps({ gaps }: { gaps: Gap[] }) {
  return (
    <div class="card-body">
      <div class="error-note warning" role="alert">
        <Mark tone="warning" />
        <div>
          <strong>This list is incomplete</strong>
          {gaps.map((gap) => <div>Slots {gap.firstSlot}–{gap.lastSlot} cannot be read: {gap.reason}</div>)}
        </div>
      </div>
    </div>
  );
}

function Nothing({ match, db }: Search) {
  if (match === "" || match === "*") {
    return (
      <Empty title="No keys yet">
        Try <code>trefoil kv {db && `--db ${db} `}set greeting hello</code>. Keys that you may not read are not listed.
      </Empty>
    );
  }
  const wider = `*${match}*`;
  return (
    <Empty title="No key matches">
      {!match.includes("*") && (
        <>A pattern matches whole keys. Try <a href={href("keys", { match: wider, db })}>{wider}</a></>
      )}
    </Empty>
  );
}

interface KeyListProps extends Search {
  isOpen: (key: Key) => boolean;
  /** Told how many databases the cluster has. */
  onDatabases: (count: number) => void;
}

export function KeyList({ match, db, isOpen, onDatabases }: KeyListProps) {
  const paged = usePages((cursor, signal) => findKeys({ match, db }, cursor, signal));
  const databases = paged.pages[0]?.databases;
  useEffect(() => {
    if (databases) onDatabases(databases);
  }, [databases, onDatabases]);
  const keys = paged.pages.flatMap((page) => page.keys).sort((left, right) => order.compare(left.key, right.key));
  const gaps = paged.pages.flatMap((page) => page.gaps);
  const isWhole = paged.pages.length > 0 && !paged.more && gaps.length === 0;
  const columns: Column<Key>[] = [
    {
      title: "Key",
      cell: (key) => (
        <a href={href("keys", { match, db, ...paramsOf(key) })}><Escaped text={key.key} whole={key.keyBytes} /></a>
      ),
    },
    { title: "Type", cell: ({ type }) => type && <Badge>{type}</Badge> },
    { title: "TTL", cell: (key) => <span class={key.ttlMs === -1 ? "muted" : ""}>{ttlOf(key)}</span>, numeric: true },
    { title: "Size", cell: sizeOf, numeric: true },
  ];
  const title = paged.pages.length === 0 ? "Keys" : `${plural(keys.length, "key")}${isWhole ? "" : " so far"}`;
  return (
    <Card class="key-list" title={title} flush>
      {gaps.length > 0 && <Gaps gaps={gaps} />}
      {keys.length > 0 && <Table label="Keys" columns={columns} rows={keys} selected={isOpen} />}
      {keys.length === 0 && isWhole && <Nothing match={match} db={db} />}
      <More paged={paged} label={keys.length > 0 ? "Load more" : "Search further"} />
    </Card>
  );
}

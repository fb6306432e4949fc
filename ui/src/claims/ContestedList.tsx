import { ApiError } from "../api";
import { Card, Empty, Table, type Column } from "../components";
import { More, usePages } from "../paging";
import { href } from "../router";
import { loadContested, textOf, type Contested } from "./model";

const shownValues = 3;

function Values({ groups = [] }: Contested) {
  return (
    <>
      {groups.length === 0 && <span class="muted">Too many claims</span>}
      {groups.slice(0, shownValues).map(({ object, share }) => (
        <div class="claim-value">{textOf(object)} <small class="muted">({Math.round(share * 100)} %)</small></div>
      ))}
      {groups.length > shownValues && <small class="muted">and {groups.length - shownValues} more</small>}
    </>
  );
}

const columns: Column<Contested>[] = [
  { title: "Subject", cell: ({ subject }) => <a href={href("claims", { subject, lens: "skeptic" })}>{subject}</a> },
  { title: "Predicate", cell: ({ predicate }) => predicate },
  { title: "Values", cell: (row) => <Values {...row} /> },
  { title: "Conflict", cell: ({ conflict }) => conflict.toFixed(2), numeric: true },
];

export function ContestedList({ prefix }: { prefix: string }) {
  const paged = usePages((cursor, signal) => loadContested(prefix, cursor, signal));
  const rows = paged.pages.flatMap((page) => page.answers);

  // The user may not read all of it, or the cluster has not been upgraded.
  if (paged.error instanceof ApiError && [403, 404, 409].includes(paged.error.status)) {
    return <Card><Empty title="No subject is open">Choose one to compare its claims through each lens.</Empty></Card>;
  }
  return (
    <Card class="contested" title={prefix === "" ? "Most contested" : `Most contested in ${prefix}`} flush>
      {rows.length > 0 && <Table label="Contested subjects" columns={columns} rows={rows} />}
      {paged.pages.length > 0 && rows.length === 0 && !paged.more && (
        <Empty title="Nothing is contested">Choose a subject to compare its claims through each lens.</Empty>
      )}
      <More paged={paged} />
    </Card>
  );
}

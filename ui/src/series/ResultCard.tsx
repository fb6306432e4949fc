import { useMemo, useState } from "preact/hooks";
import { ApiError } from "../api";
import { Card, Chart, Empty, ErrorNote, Table, type Column, type Line } from "../components";
import { dateTime, exact, plural } from "../format";
import type { Cell, Result, Series } from "./influxql";

const maxLines = 16;
const maxColumns = 100;
const pageSize = 100;

const figures = new Intl.NumberFormat("en", { maximumSignificantDigits: 6 });
const large = new Intl.NumberFormat("en", { maximumSignificantDigits: 6, notation: "compact" });
const format = (value: number) => (Math.abs(value) < 1e6 ? figures : large).format(value);
const isNumber = (cell: Cell | undefined) => typeof cell === "number" || typeof cell === "bigint";

/** One line for each numeric column of each tag set. */
function plotOf(all: Series[]): { times: number[]; lines: Line[]; omitted: number } {
  const timed = all.filter((series) => series.columns[0] === "time");
  const hasManyNames = timed.some((series) => series.name !== timed[0]?.name);
  const found = timed.flatMap(({ name, tags = {}, columns, values = [] }) => {
    const tagSet = Object.entries(tags).filter(([, value]) => value).map((pair) => pair.join("=")).join(", ");
    const labelOf = (column: string) => [hasManyNames && name, column, tagSet].filter(Boolean).join(" ");
    return columns.flatMap((column, at) =>
      values.some((row) => isNumber(row[at])) ? [{ label: labelOf(column), values, at }] : [],
    );
  });
  const drawn = found.slice(0, maxLines).map(({ label, values, at }) => ({
    label,
    points: new Map(values.map((row) => [Date.parse(`${row[0]}`), isNumber(row[at]) ? Number(row[at]) : null])),
  }));
  const times = [...new Set(drawn.flatMap(({ points }) => [...points.keys()]))].sort((left, right) => left - right);
  const lines = drawn.map(({ label, points }) => ({ label, values: times.map((time) => points.get(time)) }));
  return { times, lines, omitted: found.length - drawn.length };
}

type Row = { series: Series; cells: Cell[] };

/** All series in one table, whose first columns are the measurement and the tags. */
function tableOf(all: Series[]): { columns: Column<Row>[]; rows: Row[] } {
  const rows = all.flatMap((series) => (series.values ?? []).map((cells) => ({ series, cells })));
  const names = (of: (series: Series) => string[]) => [...new Set(all.flatMap(of))];
  const cellOf = ({ series, cells }: Row, column: string) => cells[series.columns.indexOf(column)];
  const tagOf = ({ series: { tags = {} } }: Row, tag: string) => (Object.hasOwn(tags, tag) ? tags[tag] : "");
  const columns: Column<Row>[] = [
    ...(names((series) => [series.name ?? ""]).length > 1 ? [{ title: "name", cell: (row: Row) => row.series.name }] : []),
    ...names((series) => Object.keys(series.tags ?? {})).map((tag) => ({ title: tag, cell: (row: Row) => tagOf(row, tag) })),
    ...names((series) => series.columns).map((column, at) => ({
      title: column,
      cell: (row: Row) => `${cellOf(row, column) ?? ""}`,
      numeric: at < maxColumns && rows.slice(0, pageSize).some((row) => isNumber(cellOf(row, column))),
    })),
  ];
  return { columns, rows };
}

export function ResultCard({ result: { series, error }, changes }: { result: Result; changes: boolean }) {
  const [shown, setShown] = useState(pageSize);
  const { times, lines, omitted } = useMemo(() => plotOf(series), [series]);
  const { columns, rows } = useMemo(() => tableOf(series), [series]);
  const failure = error && <ErrorNote error={new ApiError(200, "The statement failed", error)} />;
  if (rows.length === 0) {
    const hint = !changes && "Check the database, the names and the time range.";
    return failure || <Card><Empty title={changes ? "Done" : "No rows"}>{hint}</Empty></Card>;
  }
  return (
    <>
      {failure}
      {times.length > 1 && (
        <Card
          title={[...new Set(series.map(({ name }) => name))].slice(0, maxLines).join(", ")}
          actions={
            <span class="muted">
              {dateTime(times[0]!)} to {dateTime(times.at(-1)!)}
              {omitted > 0 && `; ${plural(omitted, "more line")} not drawn`}
            </span>
          }
        >
          <Chart label="The result over time" times={times} lines={lines} format={format} height={280} />
        </Card>
      )}
      <Card
        class="result"
        title={plural(rows.length, "row")}
        actions={columns.length > maxColumns && <span class="muted">first {maxColumns} columns</span>}
        flush
      >
        <Table label="Result" columns={columns.slice(0, maxColumns)} rows={rows.slice(0, shown)} />
        {rows.length > shown && (
          <div class="card-body row">
            <button type="button" onClick={() => setShown(shown * 2)}>Show more</button>
            <span class="muted">The first {exact(shown)} are shown.</span>
          </div>
        )}
      </Card>
    </>
  );
}

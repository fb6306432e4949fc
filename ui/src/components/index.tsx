import type { ComponentChildren } from "preact";
import { ApiError } from "../api";
import "./components.css";

export { Chart, type Line } from "./Chart";

export type Tone = "neutral" | "good" | "warning" | "bad" | "accent";

interface CardProps {
  title?: ComponentChildren;
  /** Shown at the right of the title. */
  actions?: ComponentChildren;
  /** No padding, for a table that runs from edge to edge. */
  flush?: boolean;
  class?: string;
  children: ComponentChildren;
}

export function Card({ title, actions, flush, class: extra = "", children }: CardProps) {
  return (
    <section class={`card ${extra}`}>
      {(title || actions) && (
        <header>
          <h2>{title}</h2>
          {actions && <div class="row">{actions}</div>}
        </header>
      )}
      <div class={flush ? "card-body flush" : "card-body"}>{children}</div>
    </section>
  );
}

export interface Column<Row> {
  title: string;
  cell: (row: Row) => ComponentChildren;
  numeric?: boolean;
}

interface TableProps<Row> {
  label: string;
  columns: Column<Row>[];
  rows: readonly Row[];
  rowKey?: (row: Row) => string;
  selected?: (row: Row) => boolean;
}

/** For a row that leads somewhere, put a link into a cell: the keyboard reaches that. */
export function Table<Row>({ label, columns, rows, rowKey, selected }: TableProps<Row>) {
  const align = (column: Column<Row>) => (column.numeric ? "numeric" : undefined);
  return (
    <div class="table-scroll">
      <table aria-label={label}>
        <thead>
          <tr>{columns.map((column) => <th scope="col" class={align(column)}>{column.title}</th>)}</tr>
        </thead>
        <tbody>
          {rows.map((row, index) => (
            <tr key={rowKey?.(row) ?? index} aria-current={selected?.(row) || undefined}>
              {columns.map((column) => <td class={align(column)}>{column.cell(row)}</td>)}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export function Badge(props: { tone?: Tone; title?: string; children: ComponentChildren }) {
  return <span class={`badge ${props.tone ?? "neutral"}`} title={props.title}>{props.children}</span>;
}

const marks: Record<Tone, string> = {
  good: "M8 1.5a6.5 6.5 0 1 0 0 13 6.5 6.5 0 0 0 0-13M5.2 8.2l2 2 3.6-4",
  warning: "M8 2 1.5 13.5h13zM8 6.5v3M8 11.5v.1",
  bad: "M5.3 1.5h5.4l3.8 3.8v5.4l-3.8 3.8H5.3l-3.8-3.8V5.3zM5.8 5.8l4.4 4.4M10.2 5.8l-4.4 4.4",
  accent: "M8 1.5a6.5 6.5 0 1 0 0 13 6.5 6.5 0 0 0 0-13M8 7.5V11M8 5v.1",
  neutral: "M8 1.5a6.5 6.5 0 1 0 0 13 6.5 6.5 0 0 0 0-13M8 7.5V11M8 5v.1",
};

/** A shape for each tone, so that no state is told by colour alone. */
export function Mark({ tone, label }: { tone: Tone; label?: string }) {
  return (
    <svg class={`mark ${tone}`} viewBox="0 0 16 16" role="img" aria-label={label} aria-hidden={!label}>
      <path d={marks[tone]} />
    </svg>
  );
}

export function Empty({ title, children }: { title: string; children?: ComponentChildren }) {
  return (
    <div class="empty">
      <strong>{title}</strong>
      {children && <div>{children}</div>}
    </div>
  );
}

const remedies: Record<number, string> = {
  401: "Reload the page to log in.",
  403: "Log in as a user who has this right, or ask an administrator for it.",
};

export function ErrorNote({ error, retry }: { error: unknown; retry?: () => void }) {
  const known = error instanceof ApiError ? error : undefined;
  return (
    <div class="error-note bad" role="alert">
      <Mark tone="bad" />
      <div>
        <strong>{known?.title ?? "Something went wrong"}</strong>
        <div>{error instanceof Error ? error.message : String(error)}</div>
        {known && <div class="muted">{remedies[known.status]}</div>}
      </div>
      {retry && <button type="button" onClick={retry}>Try again</button>}
    </div>
  );
}

export function Loading({ children = "Loading…" }: { children?: ComponentChildren }) {
  return <div class="loading" role="status">{children}</div>;
}

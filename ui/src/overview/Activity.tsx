import { Card, Empty, Mark } from "../components";
import { clock, dateTime } from "../format";
import { modelNames, type ClusterEvent, type Migration } from "./types";
import { Prose, severities } from "./Verdict";

export function Migrations({ migrations }: { migrations: Migration[] }) {
  return (
    <Card title="Migrations" flush>
      {migrations.length === 0 ? (
        <Empty title="No data is moving">Copies of slots and ranges show here.</Empty>
      ) : (
        <ul class="list migrations" tabIndex={0} aria-label="Migrations">
          {migrations.map(({ model, from, to, what, phase, progress }) => (
            <li>
              <div class="row">
                <strong class="grow">{modelNames[model]}: {what}</strong>
                <span class="muted">{phase}{progress !== null && ` · ${Math.floor(progress * 100)}%`}</span>
              </div>
              {progress !== null && <progress aria-label={what} value={progress} />}
              <small>{from && `from ${from} `}to {to}</small>
            </li>
          ))}
        </ul>
      )}
    </Card>
  );
}

export function Timeline({ events, now }: { events: ClusterEvent[]; now: number }) {
  const today = new Date(now).toDateString();
  return (
    <Card title="Events" flush>
      {events.length === 0 ? (
        <Empty title="No events yet">Joins, failures, elections and failovers show here.</Empty>
      ) : (
        <ol class="list events" tabIndex={0} aria-label="Events">
          {events.map(({ time, severity, node, text }) => (
            <li>
              <time title={dateTime(time)}>{(new Date(time).toDateString() === today ? clock : dateTime)(time)}</time>
              <Mark tone={severities[severity]} label={severity} />
              <p>
                <Prose text={text} />
                {node && !text.includes(node) && <span class="muted"> {node}</span>}
              </p>
            </li>
          ))}
        </ol>
      )}
    </Card>
  );
}

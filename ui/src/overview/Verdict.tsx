import type { ComponentChildren } from "preact";
import { Mark, type Tone } from "../components";
import { plural } from "../format";
import { Role } from "./Role";
import { isUp, modelNames, type Copies, type Finding, type Overview } from "./types";

export const levels = {
  safe: { tone: "good", word: "Safe", headline: "Your data is safe" },
  degraded: { tone: "warning", word: "Degraded", headline: "Your data is available, but less protected" },
  unavailable: { tone: "bad", word: "Unavailable", headline: "Some data is unavailable" },
} as const;

export const severities = { error: "bad", warning: "warning", note: "neutral", info: "neutral" } as const;

const mostFindings = 4;

/** Commands in the node's sentences are between backticks. */
export function Prose({ text }: { text: string }) {
  return <>{text.split("`").map((part, index) => (index % 2 === 1 ? <code>{part}</code> : part))}</>;
}

interface TileProps {
  name: string;
  tone: Tone;
  /** So many dots are filled, of so many. */
  dots?: [number, number];
  value: string;
  unit?: string;
  children: ComponentChildren;
}

function Tile({ name, tone, dots: [filled, all] = [0, 0], value, unit, children }: TileProps) {
  return (
    <div class={`tile ${tone}`} role="group" aria-label={name}>
      <div>
        {name}
        {all <= 7 && (
          <span class="dots">{Array.from({ length: all }, (_, i) => <i class={i < filled ? "filled" : ""} />)}</span>
        )}
      </div>
      <div><b>{value}</b> {unit}</div>
      <small>{children}</small>
    </div>
  );
}

function CopiesTile({ copies }: { copies: Copies }) {
  const { model, ranges, unavailable, unwritable, underReplicated, fewestCopies, copiesWanted } = copies;
  const name = modelNames[model];
  if (!copies.enabled) return <Tile name={name} tone="neutral" value="Off">on all nodes</Tile>;
  const all = plural(ranges, model === "keys" ? "shard" : "range");
  const [tone, note]: [Tone, string] =
    unavailable > 0 ? ["bad", `${unavailable} of ${all} unavailable`]
    : unwritable > 0 ? ["bad", `${unwritable} of ${all} read-only`]
    : underReplicated > 0 ? ["warning", `${underReplicated} of ${all} degraded`]
    : [ranges > 0 ? "good" : "neutral", all];
  const value = `${fewestCopies} of ${copiesWanted}`;
  const unit = copiesWanted === 1 ? "copy" : "copies";
  return <Tile name={name} tone={tone} dots={[fewestCopies, copiesWanted]} value={value} unit={unit}>{note}</Tile>;
}

function Findings({ findings }: { findings: Finding[] }) {
  return (
    <ul class="findings">
      {findings.map(({ severity, text, advice }) => (
        <li>
          <Mark tone={severities[severity]} label={severity} />
          <p>
            <Prose text={text} />
            {advice && <span class="muted"> <Prose text={advice} /></span>}
          </p>
        </li>
      ))}
    </ul>
  );
}

function factsOf({ cluster, nodes }: Overview): string[] {
  const primary = nodes.find(({ keyRole }) => keyRole === "primary");
  const keys = cluster.standalone ? ["standalone mode", primary ? `primary ${primary.address}` : "no primary"]
    : [cluster.sharded ? "sharded" : "Redis Cluster mode"];
  return [cluster.name, `${cluster.mode} cluster`, `${cluster.replication} replication`, ...keys];
}

export function Verdict({ overview, isStale }: { overview: Overview; isStale: boolean }) {
  const { safety, models } = overview;
  const { tone, headline } = isStale
    ? ({ tone: "neutral", headline: "The current state is unknown" } as const)
    : levels[safety.level];
  const members = overview.nodes.filter(({ state }) => state !== "left");
  const up = members.filter(isUp).length;
  const order = Object.keys(severities);
  const findings = safety.findings.toSorted((a, b) => order.indexOf(a.severity) - order.indexOf(b.severity));
  return (
    <section class={`card verdict ${tone}`} aria-label="Verdict">
      <div class="summary">
        <div class="headline">
          <span class="emblem"><Mark tone={tone} /></span>
          <div>
            <h2>{headline}</h2>
            <p>{isStale && "Last known: "}<Prose text={safety.summary} /></p>
            <Role cluster={overview.cluster} />
            <small>{factsOf(overview).filter(Boolean).join(" · ")}</small>
          </div>
        </div>
        <div class="tiles">
          <Tile
            name="Nodes" tone={up === members.length ? "good" : "warning"} dots={[up, members.length]}
            value={`${up} of ${members.length}`} unit="up"
          >
            {up === members.length ? "all answer" : `${members.length - up} not answering`}
          </Tile>
          {models.map((copies) => <CopiesTile copies={copies} />)}
        </div>
      </div>
      {findings.length > 0 && <Findings findings={findings.slice(0, mostFindings)} />}
      {findings.length > mostFindings && (
        <details>
          <summary>{plural(findings.length - mostFindings, "more finding")}</summary>
          <Findings findings={findings.slice(mostFindings)} />
        </details>
      )}
    </section>
  );
}

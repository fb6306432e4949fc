import { Badge, Card, Mark, type Tone } from "../components";
import { bytes, count, duration, exact, plural } from "../format";
import { setParams } from "../router";
import { isUp, type ClusterNode, type KeyMember, type Overview } from "./types";

const allSlots = 16_384;
/** With more nodes than this, only the chosen one shows all its facts. */
const mostInFull = 6;

/** The nodes that hold the same slots. Those that hold none come last, as one group. */
interface Shard {
  name: string;
  colour: string;
  slots: [number, number][];
  size: number;
  nodes: ClusterNode[];
  isServed: boolean;
}

const firstSlot = (member: KeyMember) => member.slots[0]?.[0] ?? allSlots;

function shardsOf(nodes: ClusterNode[]): Shard[] {
  const all = nodes.flatMap((node) => (node.members ?? [node]).map((member) => ({ node, member })));
  return [...new Set(all.map(({ member }) => firstSlot(member)))].sort((a, b) => a - b).map((first, index) => {
    const copies = all.filter(({ member }) => firstSlot(member) === first);
    const slots = copies[0]?.member.slots ?? [];
    return {
      name: slots.length > 0 ? `Shard ${index + 1}` : "Without slots",
      colour: `var(--series-${(index % 7) + 1})`,
      slots,
      size: slots.reduce((sum, [from, to]) => sum + to - from + 1, 0),
      nodes: copies.map(({ node }) => node),
      isServed: slots.length === 0 || copies.some(({ node, member }) => member.keyRole === "primary" && isUp(node)),
    };
  });
}

function pointOf(slot: number, radius: number): [number, number] {
  const angle = (slot / allSlots) * 2 * Math.PI;
  return [80 + radius * Math.sin(angle), 80 - radius * Math.cos(angle)];
}

/** In two halves, since one SVG arc cannot be a whole circle. */
function arcOf([first, last]: [number, number]): string {
  const gap = last - first + 1 === allSlots ? 0 : Math.min(45, (last - first) / 4);
  const at = (slot: number) => pointOf(slot, 66).map((value) => value.toFixed(1)).join(" ");
  return `M${at(first + gap)}A66 66 0 0 1 ${at((first + last) / 2)}A66 66 0 0 1 ${at(last + 1 - gap)}`;
}

function SlotRing({ shards }: { shards: Shard[] }) {
  const served = shards.reduce((sum, shard) => sum + (shard.isServed ? shard.size : 0), 0);
  return (
    <svg class="ring" viewBox="0 0 160 160" role="img" aria-label={`${exact(served)} of ${exact(allSlots)} slots served`}>
      <circle cx="80" cy="80" r="66" />
      {shards.map((shard, index) => {
        const [first, last] = shard.slots.reduce((a, b) => (b[1] - b[0] > a[1] - a[0] ? b : a), [0, 0]);
        const [x, y] = pointOf((first + last) / 2, 66);
        const isNumbered = last - first > 600 && shard.size < allSlots;
        return (
          <g class={shard.isServed ? "" : "unserved"}>
            <title>{shard.name}: {plural(shard.size, "slot")}</title>
            <path d={shard.slots.map(arcOf).join("")} style={shard.isServed ? { stroke: shard.colour } : {}} />
            {isNumbered && shard.isServed && <text class="number" x={x} y={y}>{index + 1}</text>}
          </g>
        );
      })}
      <text class="total" x="80" y="74">{exact(served)}</text>
      <text x="80" y="94">{served === allSlots ? "slots served" : `of ${exact(allSlots)} served`}</text>
    </svg>
  );
}

function stateOf(node: ClusterNode): [Tone, string] {
  if (node.state === "left") return ["neutral", "Left"];
  if (node.state === "dead") return ["bad", "Dead"];
  if (node.state === "suspect") return ["warning", "Suspect"];
  if (!node.reachable) return ["warning", "No answer"];
  return node.ready ? ["good", "Alive"] : ["warning", "Not ready"];
}

function factsOf(node: ClusterNode): [string, string][] {
  const now = node.reachable ? node.samples.at(-1) : undefined;
  const show = (value: number | null | undefined, format: (value: number) => string) =>
    value == null ? "–" : format(value);
  const rate = now && Math.round(now.keys.perSecond + now.assertions.perSecond + now.timeseries.perSecond);
  return [
    ["Requests", show(rate, (value) => `${count(value)}/s`)],
    ["Keys", show(node.keys, count)],
    ["Claims", show(node.claims, count)],
    ["CPU", show(now?.cpu, (cores) => `${Math.round(cores * 100)}%`)],
    ["Memory", show(now?.memoryBytes, bytes)],
    ["Disk free", show(now?.diskFreeBytes, bytes)],
  ];
}

function Copies({ members, shards }: { members: KeyMember[]; shards: Shard[] }) {
  return (
    <ul class="copies" aria-label="Shards">
      {members.filter(({ keyRole }) => keyRole !== "none").map((member) => {
        const shard = shards.find(({ slots }) => (slots[0]?.[0] ?? allSlots) === firstSlot(member));
        return (
          <li title={shard && slotsText(shard)}>
            <i style={{ background: shard?.colour }} />
            {shard?.size ? shard.name : "New shard"} {member.keyRole}
            <span class="muted">port {member.address.split(":").at(-1)}</span>
            {shard?.isServed === false && <Badge tone="bad">No primary</Badge>}
          </li>
        );
      })}
    </ul>
  );
}

interface NodeCardProps {
  node: ClusterNode;
  shards: Shard[];
  isSelf: boolean;
  isChosen: boolean;
}

function NodeCard({ node, shards, isSelf, isChosen }: NodeCardProps) {
  const [tone, state] = stateOf(node);
  const about = [
    node.zone && `zone ${node.zone}`,
    node.version && `v${node.version}${node.commit ? ` (${node.commit})` : ""}`,
    node.maxFeatureLevel && `levels up to ${node.maxFeatureLevel}`,
    node.uptimeSeconds !== null && `up ${duration(node.uptimeSeconds)}`,
    isSelf && "this node",
  ];
  return (
    <article class={`node ${tone}`} aria-label={node.address}>
      <header>
        <button
          type="button" aria-pressed={isChosen} title={`Chart only this node (${node.id})`}
          onClick={() => setParams({ node: isChosen ? null : node.address }, { replace: true })}
        >
          {node.address}
        </button>
        <span class="state"><Mark tone={tone} /> {state}</span>
      </header>
      <div class="row">
        {node.keyRole === "primary" && <Badge tone="accent">Primary</Badge>}
        {node.keyRole === "replica" && <Badge>Replica</Badge>}
        {node.raft !== "none" && <Badge tone={node.raft === "leader" ? "accent" : "neutral"}>Raft {node.raft}</Badge>}
      </div>
      {node.members && <Copies members={node.members} shards={shards} />}
      <dl>{factsOf(node).map(([name, value]) => <div><dt>{name}</dt><dd>{value}</dd></div>)}</dl>
      {node.reachable && node.notReady.map((reason) => <p class="state">{reason}</p>)}
      <small>
        {plural(node.assertionRanges, "claim range")} · {plural(node.timeseriesRanges, "series range")}
        <div>{about.filter(Boolean).join(" · ")}</div>
      </small>
    </article>
  );
}

function slotsText({ slots, size }: Shard): string {
  const runs = slots.map(([first, last]) => (first === last ? `${first}` : `${first}–${last}`));
  return `${plural(size, "slot")} (${runs.length > 3 ? `in ${runs.length} runs` : runs.join(", ")})`;
}

export function NodeMap({ overview, chosen }: { overview: Overview; chosen?: ClusterNode }) {
  const shards = shardsOf(overview.nodes);
  const isByMachine = overview.nodes.some(({ members }) => members);
  const cards = (nodes: ClusterNode[]) => nodes.map((node) => (
    <NodeCard key={node.id} node={node} shards={shards} isSelf={node.id === overview.self} isChosen={node === chosen} />
  ));
  return (
    <Card title="Nodes">
      <div class={overview.nodes.length > mostInFull ? "map dense" : "map"}>
        <SlotRing shards={shards} />
        <div class="shards">
          {isByMachine && (
            <section style={{ "--nodes": overview.nodes.length }}>
              <h3>
                {plural(overview.nodes.length, "node")}
                <span class="muted">{plural(shards.filter(({ size }) => size > 0).length, "shard")}</span>
              </h3>
              <div>{cards(overview.nodes)}</div>
            </section>
          )}
          {!isByMachine && shards.map((shard) => (
            <section key={shard.name} style={{ "--nodes": shard.nodes.length }}>
              <h3>
                {shard.size > 0 && <i style={{ background: shard.colour }} />}
                {shard.name}
                {shard.size > 0 && <span class="muted">{slotsText(shard)}</span>}
                {!shard.isServed && <Badge tone="bad">No primary</Badge>}
              </h3>
              <div>{cards(shard.nodes)}</div>
            </section>
          ))}
        </div>
      </div>
    </Card>
  );
}

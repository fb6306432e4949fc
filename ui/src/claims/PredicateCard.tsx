import { useState } from "preact/hooks";
import { Badge, Card, Empty, Mark, Table, type Column, type Tone } from "../components";
import { dateTime, plural } from "../format";
import { setParams } from "../router";
import { identityOf, lenses, textOf, type Competitor, type Lens, type Predicate, type Verdict } from "./model";
import { lossOf, percent, purposes, sentenceOf } from "./outcome";

const tones: Record<Verdict, Tone> = { Unanimous: "good", Agreed: "accent", Contested: "warning" };
const pageSize = 25;

interface Props {
  predicate: Predicate;
  /** The lens that is explained. */
  lens: Lens;
}

/** The lenses whose value is not the one that most lenses pick. */
function dissenters({ answers }: Predicate): Lens[] {
  const picks = lenses.map((lens) => answers[lens]?.winner).map((won) => won && identityOf(won.assertion.object));
  const backers = (pick: unknown) => picks.filter((other) => other === pick).length;
  const usual = picks.reduce((best, pick) => (backers(pick) > backers(best) ? pick : best));
  return lenses.filter((_, at) => picks[at] !== usual);
}

function Lenses({ predicate, lens: chosen }: Props) {
  const differing = dissenters(predicate);
  return (
    <div class="lenses" role="group" aria-label="Lenses">
      {lenses.map((lens) => {
        const winner = predicate.answers[lens]?.winner;
        return (
          <button
            type="button"
            class={differing.includes(lens) ? "differs" : undefined}
            aria-pressed={lens === chosen}
            title={purposes[lens]}
            onClick={() => setParams({ lens }, { replace: true })}
          >
            <small>{lens} {differing.includes(lens) && <Mark tone="warning" label="differs" />}</small>
            <b>{winner ? textOf(winner.assertion.object) : "no winner"}</b>
            <small>{winner && `${winner.confidence} · ${winner.tier}`}</small>
          </button>
        );
      })}
    </div>
  );
}

function Agent({ claim: { assertion, signed } }: { claim: Competitor }) {
  if (!assertion.agent) return <span class="muted">anonymous</span>;
  return <span title={assertion.agent}><code>{assertion.agent.slice(0, 8)}</code> {signed && <Badge>signed</Badge>}</span>;
}

function Competitors({ predicate: { claims, answers, omitted }, lens }: Props) {
  const [shown, setShown] = useState(pageSize);
  const wins = (claim: Competitor) => claim.assertion.id === answers[lens]?.winner?.assertion.id;
  const columns: Column<Competitor>[] = [
    {
      title: "Value",
      cell: ({ assertion, excluded }) => (
        <>
          <div class={excluded ? "claim-value excluded" : "claim-value"}>{textOf(assertion.object)}</div>
          <small class="muted"><code title={assertion.id}>{assertion.id.slice(0, 8)}</code> {assertion.sourceUri}</small>
        </>
      ),
    },
    { title: "Agent", cell: (claim) => <Agent claim={claim} /> },
    { title: "Tier", cell: (claim) => claim.tier },
    { title: "Confidence", cell: (claim) => claim.confidence, numeric: true },
    { title: "Votes", cell: ({ votes }) => (votes.count > 0 ? votes.sum : "–"), numeric: true },
    { title: "Accepted", cell: (claim) => dateTime(claim.ingested.ms), numeric: true },
    { title: "State", cell: (claim) => (claim.excluded === "retracted" ? "Retracted" : claim.state) },
    {
      title: `By ${lens}`,
      cell: (claim) =>
        wins(claim) ? <Badge tone="good">Wins</Badge> : <span class="muted">{lossOf(claim, answers[lens], lens)}</span>,
    },
  ];
  const rows = claims.filter((claim, at) => at < shown || wins(claim));
  return (
    <>
      <Table label="Claims" columns={columns} rows={rows} selected={wins} />
      {(rows.length < claims.length || omitted > 0) && (
        <div class="card-body row">
          {rows.length < claims.length && <button type="button" onClick={() => setShown(shown * 2)}>Show more</button>}
          {omitted > 0 && <span class="muted">Not shown: {plural(omitted, "more excluded claim")}.</span>}
        </div>
      )}
    </>
  );
}

export function PredicateCard({ predicate, lens }: Props) {
  const { all, answers } = predicate;
  if (all.tooManyClaims) {
    return <Card title={all.predicate}><Empty title="This predicate has too many claims to compare" /></Card>;
  }
  const badges = all.verdict && (
    <>
      {dissenters(predicate).length > 0 && <Badge tone="warning"><Mark tone="warning" />Lenses disagree</Badge>}
      <Badge tone={tones[all.verdict]}>{all.verdict}</Badge>
      <span class="muted">conflict {percent(all.conflict ?? 0)}</span>
    </>
  );
  return (
    <Card class="predicate" title={all.predicate} actions={badges} flush>
      <div class="card-body stack">
        <Lenses predicate={predicate} lens={lens} />
        <p class="why"><b>{purposes[lens]}</b> {answers[lens]?.explain?.decisions.map(sentenceOf).join(" ")}</p>
      </div>
      <Competitors predicate={predicate} lens={lens} />
    </Card>
  );
}

import { Card, Empty, ErrorNote, Loading } from "../components";
import { useRoute } from "../router";
import { Migrations, Timeline } from "./Activity";
import { isRefusal, type Feed } from "./feed";
import { LoadCharts } from "./LoadCharts";
import { NodeMap } from "./NodeMap";
import "./overview.css";
import { Verdict } from "./Verdict";

export function OverviewView({ feed: { overview, error } }: { feed: Feed }) {
  const address = useRoute().params.get("node");
  if (!overview && error?.status === 403) {
    return (
      <Card>
        <Empty title="You may not see the overview">
          It needs the right <code>metrics</code> or <code>admin</code>. The other views show the data that you may read.
        </Empty>
      </Card>
    );
  }
  if (!overview) {
    return (
      <>
        {error && <ErrorNote error={error} />}
        {!isRefusal(error) && <Card><Loading>{error ? "Trying again…" : "Asking the nodes…"}</Loading></Card>}
      </>
    );
  }
  const chosen = overview.nodes.find((node) => node.address === address);
  return (
    <div class={error ? "stack overview stale" : "stack overview"}>
      <Verdict overview={overview} isStale={error !== undefined} />
      <NodeMap overview={overview} chosen={chosen} />
      <LoadCharts overview={overview} chosen={chosen} />
      <div class="activity">
        <Timeline events={overview.events} now={overview.time} />
        <Migrations migrations={overview.migrations} />
      </div>
    </div>
  );
}

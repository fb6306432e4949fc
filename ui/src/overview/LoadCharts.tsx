import { Card, Chart, type Line } from "../components";
import { count, duration } from "../format";
import { setParams, useRoute } from "../router";
import { modelNames, type ClusterNode, type Overview, type Sample } from "./types";

const windows = [1, 5, 10];
const stepMs = 2_000;
const mostLagLines = 4;

/** The node's newest sample at each time. Nodes sample at different moments, so theirs cannot be added as they are. */
function align({ samples }: ClusterNode, times: number[]): (Sample | undefined)[] {
  let next = 0;
  return times.map((time) => {
    while ((samples[next]?.time ?? Infinity) <= time) next++;
    const sample = samples[next - 1];
    return sample && time - sample.time < 3 * stepMs ? sample : undefined;
  });
}

const sum = (values: number[]) => values.reduce((a, b) => a + b);
const highest = (values: number[]) => Math.max(...values);

function Controls({ minutes, chosen }: { minutes: number; chosen?: ClusterNode }) {
  return (
    <div class="row controls">
      <h2 class="grow">Load <span class="muted">{chosen?.address ?? "all nodes"}</span></h2>
      {chosen && <button type="button" onClick={() => setParams({ node: null }, { replace: true })}>All nodes</button>}
      {windows.map((each) => (
        <button
          type="button" aria-pressed={each === minutes}
          onClick={() => setParams({ minutes: `${each}` }, { replace: true })}
        >
          {each} min
        </button>
      ))}
    </div>
  );
}

export function LoadCharts({ overview, chosen }: { overview: Overview; chosen?: ClusterNode }) {
  const asked = Number(useRoute().params.get("minutes"));
  const minutes = windows.includes(asked) ? asked : 5;
  const nodes = chosen ? [chosen] : overview.nodes;
  const end = overview.time - (overview.time % stepMs);
  // A young cluster's samples fill the chart, instead of a sliver at its right.
  const oldest = Math.min(end - 60_000, ...nodes.map(({ samples }) => samples[0]?.time ?? end));
  const steps = Math.floor(Math.min(minutes * 60_000, end - oldest) / stepMs);
  const times = Array.from({ length: steps + 1 }, (_, index) => end - (steps - index) * stepMs);
  const aligned = nodes.map((node) => align(node, times));

  const line = (label: string, pick: (sample: Sample) => number | null, join: typeof sum, from = aligned): Line => ({
    label,
    values: times.map((_, at) => {
      const values = from.flatMap((samples) => (samples[at] && pick(samples[at])) ?? []);
      return values.length > 0 ? join(values) : null;
    }),
  });
  const models = overview.models.filter(({ enabled }) => enabled).map(({ model }) => model);
  const rates = models.map((model) => line(modelNames[model], (sample) => sample[model].perSecond, sum));
  const latencies = models.map((model) => line(modelNames[model], (sample) => sample[model].p99Seconds, highest));
  const lag = (sample: Sample) => sample.lagSeconds;
  const lags = nodes.length > mostLagLines
    ? [line("Highest of all nodes", lag, highest)]
    : nodes.map(({ address }, index) => line(address, lag, highest, aligned.slice(index, index + 1)));

  const chart = (title: string, lines: Line[], format: (value: number) => string, ceiling: number) => (
    <Card title={title}>
      <Chart
        label={title} times={times} lines={lines} format={format} ceiling={ceiling}
        span={[end - steps * stepMs, end]} height={150}
      />
    </Card>
  );
  return (
    <>
      <Controls minutes={minutes} chosen={chosen} />
      <div class="charts">
        {chart("Requests per second", rates, count, 10)}
        {chart(nodes.length > 1 ? "p99 latency, slowest node" : "p99 latency", latencies, duration, 0.001)}
        {chart("Replication lag", lags, duration, 0.1)}
      </div>
    </>
  );
}

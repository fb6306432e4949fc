import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import { count, dateTime } from "../format";
import { useTheme } from "../theme";

export interface Line {
  label: string;
  /** One for each time. Null is a gap; undefined is no reading, and the line goes on across it. */
  values: (number | null | undefined)[];
}

interface Props {
  label: string;
  /** Unix milliseconds, ascending. */
  times: number[];
  lines: Line[];
  format?: (value: number) => string;
  height?: number;
  /** The times shown; by default those of the data. */
  span?: [number, number];
  /** Starts the y axis at zero and takes it at least this high. */
  ceiling?: number;
}

const colours = 8;
const dashes = [[], [7, 3], [2, 3], [9, 3, 2, 3]];
const colourOf = (index: number) => `--series-${(index % colours) + 1}`;
const dashOf = (index: number) => dashes[(index + Math.floor(index / colours)) % dashes.length] ?? [];

// Per tick size in ms: the format, then a second line where the year, month, day, hour, minute or second changes.
const day = "\n{MMM} {D}";
const timeLabels = [
  [365 * 864e5, "{YYYY}", null, null, null, null, null, null, 1],
  [28 * 864e5, "{MMM}", "\n{YYYY}", null, null, null, null, null, 1],
  [864e5, "{MMM} {D}", "\n{YYYY}", null, null, null, null, null, 1],
  [36e5, "{HH}:{mm}", day, null, day, null, null, null, 1],
  [6e4, "{HH}:{mm}", null, null, null, null, null, null, 1],
  [1e3, "{HH}:{mm}:{ss}", null, null, null, null, null, null, 1],
  [1, "{mm}:{ss}.{fff}", null, null, null, null, null, null, 1],
];

/** Where there are too many values to mark each, those that no line touches are still marked. */
const lonePoints: uPlot.Series.Points.Filter = (plot, series, showsAll) => {
  const values = Array.from(plot.data[series] ?? []);
  const isLone = (at: number) => values[at] != null && values[at - 1] == null && values[at + 1] == null;
  return showsAll ? null : [...values.keys()].filter(isLone);
};

function optionsOf(props: () => Props, box: HTMLElement, onCursor: (index: number | null) => void): uPlot.Options {
  const style = getComputedStyle(box);
  const token = (name: string) => style.getPropertyValue(name);
  const grid = { stroke: token("--grid"), width: 1 };
  const axis = { stroke: token("--muted"), font: `11px ${style.fontFamily}`, ticks: { show: false }, grid };
  const yRange: uPlot.Range.Function = (_, min, max) => {
    const { ceiling } = props();
    return ceiling === undefined ? uPlot.rangeNum(min, max, 0.1, true) : [0, Math.max(ceiling, max * 1.1)];
  };
  const widest = (labels: string[] | null) => Math.max(4, ...(labels ?? []).map((label) => label.length));
  return {
    width: box.clientWidth,
    height: props().height ?? 220,
    ms: 1,
    padding: [8, 16, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false } },
    scales: {
      x: { range: (_, min, max) => props().span ?? (min === max ? [min - 6e4, max + 6e4] : [min, max]) },
      y: { range: yRange },
    },
    axes: [
      { ...axis, grid: { show: false }, size: props().span ? 22 : 36, space: 56, values: timeLabels },
      {
        ...axis,
        space: 30,
        size: (_, labels) => 12 + 6.5 * widest(labels),
        values: (_, ticks) => ticks.map((tick) => (props().format ?? count)(tick)),
      },
    ],
    series: [
      {},
      ...props().lines.map((_, index) => ({
        stroke: token(colourOf(index)),
        dash: dashOf(index).map((length) => length * devicePixelRatio),
        width: 1.5,
        points: { size: 4, fill: token(colourOf(index)), filter: lonePoints, ...(props().span && { show: false }) },
      })),
    ],
    hooks: { setCursor: [(plot) => onCursor(plot.cursor.idx ?? null)] },
  };
}

/** Lines over time. The legend shows the values under the pointer, or else the newest. */
export function Chart(props: Props) {
  const { label, times, lines, format = count } = props;
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | null>(null);
  const latest = useRef(props);
  latest.current = props;
  const [cursor, setCursor] = useState<number | null>(null);
  const data = () => [latest.current.times, ...latest.current.lines.map((line) => line.values)] as uPlot.AlignedData;
  useEffect(() => {
    const element = box.current!;
    const made = new uPlot(optionsOf(() => latest.current, element, setCursor), data(), element);
    const resize = new ResizeObserver(() => made.setSize({ width: element.clientWidth, height: made.height }));
    resize.observe(element);
    plot.current = made;
    return () => {
      resize.disconnect();
      made.destroy();
    };
  }, [useTheme(), lines.length, props.height]);
  useEffect(() => plot.current?.setData(data()), [times, lines]);
  const at = cursor === null ? undefined : times[cursor];
  return (
    <figure class="chart">
      <div ref={box} role="img" aria-label={label} style={{ height: `${props.height ?? 220}px` }} />
      {at !== undefined && <time>{dateTime(at)}</time>}
      <figcaption>
        {lines.map((line, index) => {
          const value = cursor === null ? line.values.findLast((each) => each !== undefined) : line.values[cursor];
          return (
            <span>
              <svg viewBox="0 0 18 4" aria-hidden style={{ stroke: `var(${colourOf(index)})` }}>
                <path d="M0 2h18" stroke-dasharray={dashOf(index).join(" ")} />
              </svg>
              {line.label} <b>{value == null ? "–" : format(value)}</b>
            </span>
          );
        })}
      </figcaption>
    </figure>
  );
}

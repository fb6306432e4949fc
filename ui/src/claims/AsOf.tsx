import { useEffect, useState } from "preact/hooks";
import { dateTime } from "../format";
import { setParams } from "../router";

/** While the slider is dragged, only a stop where it rests is loaded. */
const restMs = 150;

const choose = (ms: number | null) => setParams({ asOf: ms === null ? null : `${ms}` }, { replace: true });
const exactly = (ms: number) => `${dateTime(ms)}.${`${new Date(ms).getMilliseconds()}`.padStart(3, "0")}`;

/** The slider stops just before the first claim, at each time in `history`, and now. */
export function AsOf({ asOf, history }: { asOf: string | null; history: number[] }) {
  const given = asOf === null ? NaN : new Date(/^-?\d+$/.test(asOf) ? Number(asOf) : asOf).getTime();
  const stops = history[0] === undefined ? [] : [history[0] - 1, ...history];
  const [dragged, setDragged] = useState<number | null>(null);
  useEffect(() => {
    if (dragged === null) return undefined;
    const timer = setTimeout(() => {
      choose(stops[dragged] ?? null);
      setDragged(null);
    }, restMs);
    return () => clearTimeout(timer);
  }, [dragged]);
  const position = dragged ?? (asOf === null ? stops.length : Math.max(0, stops.findLastIndex((ms) => ms <= given)));
  const ms = dragged === null ? given : (stops[dragged] ?? NaN);
  const text = Number.isNaN(ms) ? "" : exactly(ms);
  return (
    <div class="row as-of">
      <label for="as-of">As of</label>
      <input
        id="as-of"
        class="grow"
        type="range"
        min={0}
        max={stops.length}
        value={position}
        disabled={stops.length === 0}
        aria-valuetext={text || "now"}
        onInput={(event) => setDragged(event.currentTarget.valueAsNumber)}
      />
      <input
        type="datetime-local"
        step="0.001"
        aria-label="Exact time"
        value={text.replace(" ", "T")}
        onChange={({ currentTarget: { value } }) => value && choose(new Date(value).getTime())}
      />
      <button type="button" aria-pressed={asOf === null} onClick={() => choose(null)}>Now</button>
    </div>
  );
}

import { useLayoutEffect, useState } from "preact/hooks";
import { useLoad } from "../api";
import { Card, Empty, ErrorNote, Loading, Mark } from "../components";
import { setParams } from "../router";
import { looksLikeChange, onlyReads, run } from "./influxql";
import { ResultCard } from "./ResultCard";

interface Job {
  db: string;
  q: string;
}

function Confirmation({ job, answer }: { job: Job; answer: (isApproved: boolean) => void }) {
  return (
    <div class="error-note warning" role="alert">
      <Mark tone="warning" />
      <div class="stack">
        <strong>This has not been run, because it may change data{job.db && ` (database: ${job.db})`}.</strong>
        <pre>{job.q}</pre>
        <div class="row">
          <button type="button" onClick={() => answer(true)}>Run and allow changes</button>
          <button type="button" onClick={() => answer(false)}>Cancel</button>
        </div>
      </div>
    </div>
  );
}

function Outcome({ job, changed, stop }: { job: Job; changed: () => void; stop: () => void }) {
  const changes = looksLikeChange(job.q);
  const { data, error, loading } = useLoad((signal) => run(job.db, job.q, signal).finally(changes ? changed : null), [job]);
  if (loading) return <Loading>Running… {!changes && <button type="button" onClick={stop}>Stop</button>}</Loading>;
  if (!data) return <ErrorNote error={error} />;
  return (
    <>
      {data.isCut && (
        <div class="error-note warning" role="status">
          <Mark tone="warning" />
          <div>The result is too large, so the query was stopped. Narrow it with WHERE, LIMIT or GROUP BY time().</div>
        </div>
      )}
      {data.results.map((result) => <ResultCard result={result} changes={changes} />)}
    </>
  );
}

/** `db` and `q` come from the URL. What may change data waits for a confirmation, and is never put into the URL. */
export function Query({ db, q, changed }: Job & { changed: () => void }) {
  const [draft, setDraft] = useState(q);
  const [state, setState] = useState<{ running?: Job; waiting?: Job }>({});
  const start = (text: string, mayRun: boolean) =>
    setState(text.trim() === "" ? {} : { [mayRun ? "running" : "waiting"]: { db, q: text } });
  useLayoutEffect(() => setDraft(q), [q]);
  useLayoutEffect(() => start(q, onlyReads(q)), [db, q]);
  function submit(event: Event): void {
    event.preventDefault();
    if (draft !== q && onlyReads(draft)) setParams({ db, q: draft });
    else start(draft, !looksLikeChange(draft));
  }
  const { running, waiting } = state;
  return (
    <div class="stack">
      <Card>
        <form class="stack influxql" onSubmit={submit}>
          <textarea
            class="mono"
            data-search
            aria-label="InfluxQL"
            placeholder="SELECT mean(value) FROM cpu WHERE time > now() - 1h GROUP BY time(1m), host"
            rows={3}
            spellcheck={false}
            value={draft}
            onInput={(event) => setDraft(event.currentTarget.value)}
            onKeyDown={(event) => event.key === "Enter" && (event.ctrlKey || event.metaKey) && submit(event)}
          />
          <div class="row">
            <button class="primary">Run</button>
            <span class="muted"><kbd>Ctrl</kbd> + <kbd>Enter</kbd></span>
          </div>
        </form>
      </Card>
      {waiting && <Confirmation job={waiting} answer={(isApproved) => setState(isApproved ? { running: waiting } : {})} />}
      {running && <Outcome job={running} changed={changed} stop={() => setState({})} />}
      {!running && !waiting && <Card><Empty title="No result yet">Choose a field, or write a query.</Empty></Card>}
    </div>
  );
}

import { useLayoutEffect, useState } from "preact/hooks";
import { useLoad } from "../api";
import { Card, Empty, ErrorNote, Loading } from "../components";
import { setParams, useRoute } from "../router";
import { AsOf } from "./AsOf";
import "./claims.css";
import { ConceptTree } from "./ConceptTree";
import { ContestedList } from "./ContestedList";
import { lenses, loadHistory, loadPredicates, type Lens } from "./model";
import { PredicateCard } from "./PredicateCard";

const firstLimit = 20;
const maxLimit = 1000;

function Subject({ subject, asOf, lens }: { subject: string; asOf: string | null; lens: Lens }) {
  const [limit, setLimit] = useState(firstLimit);
  const history = useLoad((signal) => loadHistory(subject, limit, signal), [limit]);
  const { data, error, loading, reload } = useLoad(
    (signal) => loadPredicates({ subject, asOf, limit }, signal),
    [asOf, limit],
  );
  const failure = error ?? history.error;
  function retry(): void {
    history.reload();
    reload();
  }
  return (
    <div class="stack">
      <Card title={subject}><AsOf asOf={asOf} history={history.data ?? []} /></Card>
      {failure !== undefined && <ErrorNote error={failure} retry={retry} />}
      {loading && !data && <Loading />}
      <div class="stack predicates" aria-busy={loading}>
        {data?.predicates.map((each) => <PredicateCard key={each.all.predicate} predicate={each} lens={lens} />)}
        {data?.predicates.length === 0 && (
          <Card><Empty title={asOf ? "No claims had been made by then" : "No claims about this subject"} /></Card>
        )}
        {data?.hasMore && (limit < maxLimit
          ? <button type="button" onClick={() => setLimit(Math.min(limit * 2, maxLimit))}>More predicates</button>
          : <p class="muted">Only the first {maxLimit} predicates are shown.</p>)}
      </div>
    </div>
  );
}

export function ClaimsView() {
  const { params } = useRoute();
  const subject = params.get("subject") ?? "";
  const lens = lenses.find((name) => name === params.get("lens")) ?? "recency";
  const [draft, setDraft] = useState(subject);
  const [searches, setSearches] = useState(0);
  useLayoutEffect(() => setDraft(subject), [subject]);
  function open(event: Event): void {
    event.preventDefault();
    if (draft === subject) setSearches(searches + 1);
    else setParams({ subject: draft });
  }
  return (
    <>
      <form class="row" role="search" onSubmit={open}>
        <input
          class="grow mono"
          data-search
          aria-label="Subject"
          placeholder="A subject, such as drug/aspirin, or drug/ for what is contested below it"
          spellcheck={false}
          value={draft}
          onInput={(event) => setDraft(event.currentTarget.value)}
        />
        <button class="primary">Open</button>
      </form>
      <div class="claims" key={searches}>
        <Card class="concepts" title="Concepts" flush><ConceptTree path="" subject={subject} /></Card>
        {subject === "" || subject.endsWith("/") ? (
          <ContestedList key={subject} prefix={subject} />
        ) : (
          <Subject key={subject} subject={subject} asOf={params.get("asOf")} lens={lens} />
        )}
      </div>
    </>
  );
}

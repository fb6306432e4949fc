import { useEffect, useState } from "preact/hooks";
import { ApiError } from "../api";
import { Empty, Mark } from "../components";
import { exact } from "../format";
import { More, usePages } from "../paging";
import { href } from "../router";
import { loadConcepts, type Concept } from "./model";

const prefixOf = (path: string) => (path === "" || path.endsWith("/") ? path : `${path}/`);

function Branch({ concept, parent, subject }: { concept: Concept; parent: string; subject: string }) {
  const { path, hasChildren } = concept;
  const leadsToSubject = prefixOf(subject).startsWith(prefixOf(path));
  const [isOpen, setOpen] = useState(leadsToSubject);
  useEffect(() => setOpen((was) => was || leadsToSubject), [subject]);
  const name = path.slice(prefixOf(parent).length);
  return (
    <li>
      <div aria-current={path === subject || undefined}>
        {hasChildren && (
          <button type="button" aria-label={`Below ${path}`} aria-expanded={isOpen} onClick={() => setOpen(!isOpen)} />
        )}
        <a class="grow" href={href("claims", { subject: path })}>{name}</a>
        {concept.verdict === "Contested" && <Mark tone="warning" label="contested" />}
        <small class="muted" title="Claims">{exact(concept.claims)}{concept.moreClaims && "+"}</small>
      </div>
      {hasChildren && isOpen && <ConceptTree path={path} subject={subject} />}
    </li>
  );
}

export function ConceptTree({ path, subject }: { path: string; subject: string }) {
  const paged = usePages((cursor, signal) => loadConcepts(path, cursor, signal));
  const concepts = paged.pages.flatMap((page) => page.children);
  if (paged.error instanceof ApiError && paged.error.status === 403) {
    return path !== "" ? null : (
      <>
        <Empty title="You may not list all subjects">Type one that you have the right to read.</Empty>
        {subject && <ConceptTree key={subject} path={subject} subject={subject} />}
      </>
    );
  }
  return (
    <>
      <ul class="tree">
        {concepts.map((concept) => <Branch key={concept.path} concept={concept} parent={path} subject={subject} />)}
      </ul>
      {path === "" && paged.pages.length > 0 && concepts.length === 0 && !paged.more && (
        <Empty title="No claims yet">
          Try <code>trefoil assert put --subject tea --predicate is --value hot --confidence 0.9</code>
        </Empty>
      )}
      <More paged={paged} />
    </>
  );
}

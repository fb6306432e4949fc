import { Badge } from "../components";
import { duration } from "../format";
import type { Overview } from "./types";

const roles = {
  sealed: { tone: "warning", word: "Sealed", note: "It serves reads and takes no writes." },
  copying: { tone: "warning", word: "Standby", note: "It is copying its source's backup, and serves no data yet." },
  standby: { tone: "neutral", word: "Standby", note: "It serves reads and takes no writes." },
} as const;

/** Shows nothing for an active cluster. */
export function Role({ cluster: { role, lagSeconds } }: { cluster: Overview["cluster"] }) {
  if (role === "active") return null;
  const { tone, word, note } = roles[role];
  return (
    <p role="group" aria-label="Role">
      <Badge tone={tone}>{word}</Badge>{" "}
      {lagSeconds !== undefined && `This cluster is ${duration(Math.round(lagSeconds))} behind its source. `}
      {note}
    </p>
  );
}

import { plural } from "../format";
import type { Answer, Claim, Competitor, Decision, Lens } from "./model";

export const percent = (share: number): string => `${Math.round(share * 100)}%`;

export const purposes: Record<Lens, string> = {
  recency: "The latest claim wins.",
  confidence: "The highest confidence wins.",
  vote: "The highest sum of votes wins.",
  authority: "The highest confidence × tier weight wins.",
  consensus: "The value with most authors and co-signers wins.",
  skeptic: "The value with the highest sum of confidences wins.",
  layered: "The highest confidence in the best tier wins.",
  reliability: "The most probable value wins, given how reliable each agent was found to be.",
  mean: "The mean of the numbers, weighted by confidence.",
  median: "The median of the numbers, weighted by confidence.",
};

export function sentenceOf({ about, within, because, scores }: Decision): string {
  const figures = scores?.length === 2 ? ` (${scores[0]} against ${scores[1]})` : "";
  return `The ${about}${within ? ` in the tier ${within}` : ""} wins because ${because}${figures}.`;
}

const compared = (name: string, own: number, best: number) =>
  own === best ? `Same ${name}, but accepted earlier` : `Lower ${name}: ${own} against ${best}`;

function lossOfValue(claim: Claim, winner: Claim, answer: Answer, lens: Lens): string {
  const [own, best] = [claim, winner].map((each) => answer.groups?.find(({ ids }) => ids.includes(each.assertion.id)));
  if (!own || !best) return "";
  if (own === best) return "Supports the winning value";
  if (own.posterior !== undefined) {
    return `Its value has a probability of ${percent(own.posterior)} against ${percent(best.posterior ?? 0)}`;
  }
  return lens === "consensus"
    ? `Its value has ${plural(own.agents, "agent")} against ${best.agents}`
    : `Its value has a share of ${percent(own.share)} against ${percent(best.share)}`;
}

/** Why a claim did not win. The server explains only the winner against the runner-up. */
export function lossOf(claim: Competitor, answer: Answer | undefined, lens: Lens): string {
  const winner = answer?.winner;
  if (claim.excluded === "validity") return "Does not count: not valid at this time";
  if (claim.excluded) return `Does not count: ${claim.excluded}`;
  if (!winner) return "";
  const reason = answer.explain?.excluded.find(({ id }) => id === claim.assertion.id)?.reason;
  if (reason) return `Does not count: ${reason.replaceAll("_", " ")}`;
  if (answer.estimate !== undefined) return "Counts towards the estimate";
  switch (lens) {
    case "recency":
      return "Accepted earlier";
    case "confidence":
      return compared("confidence", claim.confidence, winner.confidence);
    case "vote":
      return compared("sum of votes", claim.votes.sum, winner.votes.sum);
    case "authority": {
      const { ids = [], scores: [best = 0, own = 0] = [] } = answer.explain?.decisions[0] ?? {};
      return ids[1] === claim.assertion.id ? compared("authority", own, best) : "Ranks below the runner-up";
    }
    case "layered":
      return claim.tier === winner.tier
        ? compared("confidence", claim.confidence, winner.confidence)
        : `Its tier is below ${winner.tier}`;
    default:
      return lossOfValue(claim, winner, answer, lens);
  }
}

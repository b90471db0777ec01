// Pure
/** The problems that a limited token may see: those of its pipelines and sources, and the health of the cluster. */
import type {
  ListedProblem,
  ProblemReport,
} from "../../../proto/messages/router.ts";
import type { ProblemKind } from "../../core/monitoring/problems/kinds.ts";
import type { Reach } from "../../core/net/access/reach.ts";
import {
  shownProcess,
  shownRelated,
  shownSentence,
} from "../../core/net/access/shown_sentences.ts";

/** The kinds without a pipeline that name no source, service or caller. */
const healthKinds: readonly ProblemKind[] = [
  "no_leader",
  "other_history",
  "router_unreachable",
  "disk_slow",
  "room_short",
  "clients_refused",
  "http_unbounded",
  "no_news",
  "certificate",
  "overloaded",
];

/** Their detail lists the pipelines that hold the room. */
const roomKinds: readonly string[] = ["room_short", "source_starved"];

export function shownProblems(
  report: ProblemReport,
  reach: Reach | undefined,
): ProblemReport {
  if (reach === undefined || reach.patterns.matchesAll) return report;
  const shown = (problems: readonly ListedProblem[]) =>
    problems.filter((each) => isShown(each, reach)).map((each) =>
      shownProblem(each, reach)
    );
  return { ...report, open: shown(report.open), ended: shown(report.ended) };
}

function shownProblem(problem: ListedProblem, reach: Reach): ListedProblem {
  const { kind, text, detail, advice, places, related } = problem;
  return {
    ...problem,
    text: shownSentence(text, reach),
    detail: roomKinds.includes(kind) ? "" : shownSentence(detail, reach),
    advice: shownSentence(advice, reach),
    places: places.map((each) => shownProcess(each, reach)),
    related: shownRelated(related, reach),
  };
}

function isShown(problem: ListedProblem, reach: Reach): boolean {
  const { pipelineId, kind, subject, places } = problem;
  if (pipelineId !== "") return reach.has(pipelineId, "pipeline");
  if (kind === "pushed_without_pipeline") return reach.has(subject);
  const isOwn = (process: string) => reach.hasProcess(process);
  return healthKinds.includes(kind as ProblemKind) && isOwn(subject) &&
    places.some(isOwn);
}

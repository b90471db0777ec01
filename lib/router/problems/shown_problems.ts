// Pure
/** The problems that a limited token may see: those of its pipelines, and the health of the cluster. */
import type {
  ListedProblem,
  ProblemReport,
} from "../../../proto/messages/router.ts";
import type { ProblemKind } from "../../monitor/problems/kinds.ts";
import type { Reach } from "../../net/access/reach.ts";

/** The kinds without a pipeline that name no source, service or caller. */
const healthKinds: readonly ProblemKind[] = [
  "no_leader",
  "other_history",
  "router_unreachable",
  "disk_slow",
  "room_short",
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
      roomKinds.includes(each.kind) ? { ...each, detail: "" } : each
    );
  return { ...report, open: shown(report.open), ended: shown(report.ended) };
}

function isShown(problem: ListedProblem, reach: Reach): boolean {
  const { pipelineId, kind, subject, places } = problem;
  if (pipelineId !== "") return reach.has(pipelineId, "pipeline");
  const isOwn = (process: string) => reach.hasProcess(process);
  return healthKinds.includes(kind as ProblemKind) && isOwn(subject) &&
    places.some(isOwn);
}

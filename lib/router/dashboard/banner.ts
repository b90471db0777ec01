// Pure: no I/O, no clock, no randomness.
/** Turns the cluster's list of problems into the rows of the banner. The list alone decides what a problem is. */
import type {
  ListedProblem,
  ProblemReport,
} from "../../../proto/messages/router.ts";
import { msOf } from "../../base/wire_time.ts";
import { problemWithRelated } from "../../base/related.ts";
import { rowsMax } from "./limits.ts";
import type { Banner, ProblemRow, Rows, Severity } from "./types.ts";

/** The banner of one pipeline also has the problems of the cluster, as they can stop it or hide its own. */
export function bannerOf(
  report: ProblemReport,
  pipeline = "",
  serviceOf: (pipeline: string, stage: string) => string = () => "",
): Banner {
  const rowsOf = (
    all: readonly ListedProblem[],
    leftOut = 0,
  ): Rows<ProblemRow> => {
    const found = all.filter(({ pipelineId }) =>
      !pipeline || !pipelineId || pipelineId === pipeline
    );
    return {
      rows: found.slice(0, rowsMax).map((each) =>
        rowOf(
          each,
          each.endedAt ? "" : serviceOf(each.pipelineId, each.stageId),
        )
      ),
      total: found.length + leftOut,
    };
  };
  return {
    open: rowsOf(report.open, report.leftOut),
    ended: rowsOf(report.ended),
    isUndecided: report.undecidedMs > 0,
  };
}

/** Undefined if there is no problem. A severity of a later version counts as critical. */
export function worstOf(
  problems: readonly ListedProblem[] = [],
): Severity | undefined {
  if (problems.length === 0) return undefined;
  return problems.every(({ severity }) => severity === "warning")
    ? "warning"
    : "critical";
}

function rowOf(problem: ListedProblem, service: string): ProblemRow {
  const { kind, text, detail, advice, places } = problemWithRelated(problem);
  return {
    kind,
    severity: worstOf([problem])!,
    pipeline: problem.pipelineId,
    stage: problem.stageId,
    service,
    text,
    detail,
    advice,
    beganAtMs: msOf(problem.beganAt),
    endedAtMs: msOf(problem.endedAt),
    places,
  };
}

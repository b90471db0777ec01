/** Joins the sentences in the answers of a router with their related names, so that a program can print them. */
import type {
  PipelineConfig,
  PipelineStatus,
  ProblemReport,
  StageStatus,
} from "../proto/messages/router.ts";
import { ConveyorError } from "../lib/base/errors.ts";
import { problemWithRelated, withRelated } from "../lib/base/related.ts";

export function describedPipeline(
  config: PipelineConfig,
  status: PipelineStatus,
): { config: PipelineConfig; status: PipelineStatus } {
  const stageStatuses = readableStages(status.stageStatuses);
  const sidecarStatuses = readableStages(status.sidecarStatuses);
  return { config, status: { ...status, stageStatuses, sidecarStatuses } };
}

function readableStages(
  stages: Readonly<Record<string, StageStatus>>,
): Record<string, StageStatus> {
  return Object.fromEntries(
    Object.entries(stages).map((
      [id, stage],
    ) => [id, {
      ...stage,
      trouble: withRelated(stage.trouble, stage.related),
    }]),
  );
}

export function readableReport(report: ProblemReport): ProblemReport {
  return {
    ...report,
    open: report.open.map(problemWithRelated),
    ended: report.ended.map(problemWithRelated),
  };
}

export function throwReadable(error: unknown): never {
  if (!(error instanceof ConveyorError) || error.related.length === 0) {
    throw error;
  }
  const { code, message, related, problem } = error;
  const text = problem?.text && withRelated(problem.text, related);
  throw new ConveyorError(code, withRelated(message, related), {
    ...error,
    ...text && { problem: { ...problem, text } },
  });
}

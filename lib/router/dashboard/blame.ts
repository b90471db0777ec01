// Pure: no I/O, no clock, no randomness.
/**
 * Finds the stage that late records wait for: a stage that fails, or that limits the pipeline. A stage that hangs
 * reports no limit. The cause is then the last stage with a backlog.
 */
import { backlogCalls, stageQueueRecords } from "../../core/limits.ts";
import { lateRecordMs } from "../../core/monitoring/limits.ts";
import type { EdgeRow, StageRow } from "./types.ts";

export interface Queue extends
  Pick<
    StageRow,
    "id" | "type" | "waiting" | "rate" | "oldestMs" | "troubles" | "limits"
  > {
  /** 0 for the default. */
  readonly queueRecords: number;
  readonly callMs: number;
}

/** For each stage, the id of the stage that its late records wait for, or an empty text. */
export function causesOf(
  stages: readonly Queue[],
  edges: readonly Pick<EdgeRow, "from" | "to">[],
): readonly string[] {
  const byId = new Map(stages.map((stage) => [stage.id, stage]));
  const edgesFrom = Map.groupBy(edges, ({ from }) => from);
  /** A stage and all behind it, the nearest first. */
  const reachedFrom = (first: Queue): Queue[] => {
    const ids = new Set([first.id]);
    for (const id of ids) {
      for (const { to } of edgesFrom.get(id) ?? []) ids.add(to);
    }
    return [...ids].flatMap((id) => byId.get(id) ?? []);
  };
  const longest = Math.max(...stages.map(({ waiting }) => waiting));
  // Records are old after the limit, but they do not wait there.
  const afterLimit = new Set(
    stages.filter(({ limits }) => limits.length > 0).flatMap((stage) =>
      reachedFrom(stage).slice(1)
    ),
  );
  // Long calls make records old, also in a pipeline that keeps up.
  const usualMs = backlogCalls *
    stages.reduce((ms, { callMs }) => ms + callMs, 0);
  return stages.map((stage) => {
    if (stage.troubles.length > 0) return stage.id;
    if (stage.oldestMs < lateRecordMs) return "";
    const queues = reachedFrom(stage).filter(({ type, waiting }) =>
      type !== "source" && waiting > 0
    );
    const full = queues.filter((each) =>
      stage.oldestMs > usualMs && hasBacklog(each, longest) &&
      !afterLimit.has(each)
    );
    const cause = queues.find(({ troubles }) => troubles.length > 0) ??
      queues.find(({ limits }) => limits.length > 0) ??
      full.findLast((each) =>
        !reachedFrom(each).slice(1).some((later) => full.includes(later))
      );
    return cause?.id ?? "";
  });
}

/**
 * True with a second of work, half a queue, or half of the longest queue. Age would not show it: a fast
 * stage has old records too, while they pass.
 */
function hasBacklog(stage: Queue, longest: number): boolean {
  const room = stage.queueRecords || stageQueueRecords;
  return stage.waiting >= Math.min(stage.rate, room / 2, longest / 2);
}

// Pure: no I/O, no clock, no randomness.
/** Finds what the counts of a run do not show, such as what has filtered records. */
import { quote } from "../../../base/errors.ts";
import { conditionText } from "../../../pipelines/plan/condition_text.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import type { PlannedStage } from "../../../pipelines/plan/reading.ts";
import { writtenId } from "../../../pipelines/plan/replay_start.ts";
import type { StageReport } from "../../../core/flow/front/flow_report.ts";
import type { OnceCounts } from "../../../router/once/once_run.ts";
import {
  StageType,
  UnavailablePolicy,
} from "../../../../proto/messages/router.ts";

export interface RunFindings {
  readonly filters: readonly { stage: string; count: number; by: string }[];
  readonly warnings: readonly string[];
}

/** `isFirst` is true if no earlier run can have read the input. */
export function findingsOf(
  { running }: Plan,
  reports: ReadonlyMap<string, StageReport>,
  { read, written, filtered }: OnceCounts,
  isFirst: boolean,
): RunFindings {
  const stages = running.stages.flatMap((planned) => {
    const report = reports.get(planned.id);
    return report ? [{ planned, stage: writtenId(planned.id), ...report }] : [];
  });
  const filters = stages.flatMap(({ planned, stage, ...counts }) =>
    [
      { count: counts.unrouted, by: edgesText(running, planned) },
      { count: counts.filtered - counts.unrouted, by: workText(planned) },
      { count: counts.dropped, by: dropText(planned) },
    ].filter(({ count }) => count > 0).map((each) => ({ stage, ...each }))
  );
  const warnings: string[] = [];
  for (const { planned, stage, dropped, missed, processed } of stages) {
    if (dropped > 0 && dropsInOutage(planned)) {
      warnings.push(`Records dropped by ${dropText(planned)}: ${dropped}`);
    } else if (missed > dropped && missed >= processed) {
      warnings.push(
        `The lookup ${
          quote(stage)
        } found nothing for any record. Check its "key_fields" and its query`,
      );
    }
  }
  if (read === 0 && isFirst) warnings.push("The sources have no records");
  else if (written === 0 && filtered > 0) {
    const parts = filters.map(({ count, by }) => `${count} by ${by}`);
    warnings.push(`No record was written. Filtered: ${parts.join("; ")}`);
  }
  return { filters, warnings };
}

function edgesText(
  { config }: Plan,
  { id, config: stage }: PlannedStage,
): string {
  const from = quote(writtenId(id));
  const ways = stage.routingRules.length > 0
    ? stage.routingRules.map(({ condition, targetStages }) =>
      `${conditionText(condition)} to ${targetStages.map(quote).join(" and ")}`
    )
    : config.edges.filter(({ fromStage }) => fromStage === id)
      .map(({ condition, toStage }) =>
        `${conditionText(condition)} to ${quote(toStage)}`
      );
  return `the conditions behind ${from} (${ways.join(", ")})`;
}

function workText({ id, config }: PlannedStage): string {
  return config.dedupe
    ? `the dedupe stage ${quote(id)}, as duplicates`
    : `the function ${quote(id)}, which returned no record`;
}

function dropsInOutage({ config }: PlannedStage): boolean {
  return config.onUnavailable === UnavailablePolicy.Drop;
}

function dropText(stage: PlannedStage): string {
  const settings = [
    ...stage.config.stageType === StageType.Lookup ? ['"on_miss"'] : [],
    ...dropsInOutage(stage) ? ['"on_unavailable"'] : [],
  ];
  return `${settings.join(" or ")} of ${quote(stage.id)}`;
}

/** The records that sinks with `aggregate` did not count in a run. A repeat can be meant, so they cause no warning. */
import { quote } from "../../../base/errors.ts";
import type { ValueCounts } from "../../../router/hosting/stages/value_counts.ts";
import type { Plan } from "../../../pipelines/plan/plan.ts";
import { Ids } from "../../../pipelines/plan/shown_ids.ts";

export interface SkippedRecords {
  readonly stage: string;
  readonly count: number;
}

export function skippedRecords(
  { config, stages }: Plan,
  values: ValueCounts,
): SkippedRecords[] {
  const ids = Ids.showing(config);
  return stages.flatMap(({ id }) => {
    const count = values.repeats(config.id, id);
    return count > 0 ? [{ stage: ids.stage(id), count }] : [];
  });
}

export function skippedText({ stage, count }: SkippedRecords): string {
  const sink = quote(stage);
  return `Records skipped at ${sink}, because it has counted their ids before: ${count}`;
}

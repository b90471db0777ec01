/** Tells of the stored pipelines whose records wait for an edit. */
import type { Finding } from "../../core/monitoring/problems/finding.ts";
import type { NeededEdit } from "../../pipelines/plan/needed_edits.ts";

/** A source that may never find a cell has its problem when it refuses the first one. */
export function* outdatedPipelines(
  edits: ReadonlyMap<string, readonly NeededEdit[]>,
): Iterable<Finding> {
  for (const [pipeline, all] of edits) {
    for (const { stage, field, reason, edit, isCertain } of all) {
      if (!isCertain) continue;
      yield {
        kind: "edit_needed",
        pipeline,
        stage: stage.id,
        subject: field,
        text: `${reason}, so the records wait`,
        nextStep: `${edit}. Then apply the pipeline`,
      };
    }
  }
}

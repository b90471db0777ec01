/** The column TROUBLE of `status`. It shows what a stage reports at the moment, and decides nothing. */
import type { Form } from "../../../../clients/forms/write_form.ts";
import type { ListedProblem } from "../../../../proto/messages/router.ts";
import { fieldAt } from "../../output.ts";

export function troubleText(
  form: Form,
  open: readonly ListedProblem[],
): string {
  return [
    fieldAt(form, "trouble") ||
    lagTrouble(form) ||
    (fieldAt(form, "enabled") ? "" : "the pipeline is disabled"),
    fieldAt(form, "advice"),
    endedText(form),
    fieldAt(form, "gaps.summary"),
  ].filter(Boolean).join("; ") || criticalText(form, open);
}

/** A stage reports nothing if it hangs, or if it fails on another router. */
function criticalText(form: Form, open: readonly ListedProblem[]): string {
  const pipeline = fieldAt(form, "pipeline_id"),
    stage = fieldAt(form, "stage_id");
  const problem = open.find(({ severity, pipelineId, stageId }) =>
    severity === "critical" && pipelineId === pipeline && stageId === stage
  );
  return problem ? `see the problem ${problem.kind} below` : "";
}

function endedText(form: Form): string {
  const reason = fieldAt(form, "lag.ended");
  return reason ? `the source has ended: ${reason}` : "";
}

function lagTrouble(form: Form): string {
  const error = fieldAt(form, "lag.error");
  return error ? `cannot measure the lag: ${error}` : "";
}

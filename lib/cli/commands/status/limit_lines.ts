/** The lines of `status` that name the stages that limit their pipelines. */
import type { Form } from "../../../../clients/forms/write_form.ts";
import { limitText } from "../../../core/flow/limit/limit_reason.ts";
import { fieldAt } from "../../output.ts";

/** Each router finds its own limit. Routers that agree share a line, which lists them if `namesRouters`. */
export function limitLines(
  stages: readonly Form[],
  namesRouters: boolean,
): readonly string[] {
  const limiting = stages.filter((form) => fieldAt(form, "limit.kind"));
  return Array.from(Map.groupBy(limiting, lineOf), ([line, forms]) => {
    const routers = forms.map((form) => fieldAt(form, "router"));
    return namesRouters ? `${line} (${routers.join(", ")})` : line;
  });
}

function lineOf(form: Form): string {
  const text = (path: string) => `${fieldAt(form, path)}`;
  const limit = { reason: text("limit.reason"), advice: text("limit.advice") };
  return `${text("pipeline_id")}: ${limitText(text("stage_id"), limit)}`;
}

/** The last and the next run of sources with `every` or `cron`, for `status`. */
import { type Form, writeForm } from "../../../../clients/forms/write_form.ts";
import { schema } from "../../../../proto/schema.ts";
import type { PipelineDescription } from "../../../pipelines/apply/admin_client.ts";
import { fieldAt } from "../../output.ts";

const scheduleType = schema.lookupType("conveyor.router.SourceSchedule");

/** The field `schedule` of a stage's form, if the stage has one. */
export function scheduleField(
  { status }: PipelineDescription,
  id: string,
): object {
  const found = status.schedules?.find(({ stageId }) => stageId === id);
  if (found === undefined) return {};
  return {
    schedule: writeForm(scheduleType, { ...found, stageId: "" }, false),
  };
}

/** One line for each source, although each router reports it. */
export function scheduleLines(forms: readonly Form[], nowMs: number): string[] {
  const lines = new Map<string, string>();
  for (const form of forms.filter((each) => fieldAt(each, "schedule"))) {
    const name = `${fieldAt(form, "pipeline_id")}/${fieldAt(form, "stage_id")}`;
    lines.set(name, `${name}: ${runsText(form, nowMs)}`);
  }
  return [...lines.values()];
}

function runsText(form: Form, nowMs: number): string {
  const [last, next] = ["schedule.last_run", "schedule.next_run"]
    .map((path) => `${fieldAt(form, path) ?? ""}`.replace(/\.\d+/, ""));
  const within = fieldAt(form, "schedule.next_within");
  if (!last) return "no run is stored yet";
  if (within) return `last run ${last} or later, next run within ${within}`;
  if (!next) return `last run ${last}, no next run while disabled`;
  const due = Date.parse(next) <= nowMs ? "due since " : "";
  return `last run ${last}, next run ${due}${next}`;
}

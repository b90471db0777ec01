/** The command `outdated`. It judges the pipelines itself, so the router can have an earlier version. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { neededEdits } from "../../../pipelines/plan/needed_edits.ts";
import { Plan } from "../../../pipelines/plan/plan.ts";
import type { Call } from "../../command.ts";

export async function outdated(call: Call): Promise<void> {
  await using admin = await call.session.admin();
  const forms = (await admin.listPipelines(true)).flatMap((config) =>
    neededEdits(new Plan(config)).map(({ stage, reason, edit, isCertain }) => ({
      pipeline: config.id,
      stage: stage.id,
      waits: isCertain ? "always" : "at CSV or a sheet",
      reason,
      edit,
    }))
  );
  call.show({
    forms,
    table: () => [
      ["PIPELINE", "STAGE", "WAITS", "EDIT"],
      ...forms.map(({ pipeline, stage, waits, reason, edit }) => [
        pipeline,
        stage,
        waits,
        `${reason}. ${edit}`,
      ]),
    ],
  });
  const waiting = forms.filter(({ waits }) => waits === "always");
  const ids = new Set(waiting.map(({ pipeline }) => pipeline));
  if (ids.size === 0) return;
  const text = `Pipelines that wait for an edit in this version: ${ids.size}`;
  call.fail(new ConveyorError(Code.Unknown, text));
}

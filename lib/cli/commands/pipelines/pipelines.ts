/** The commands for existing pipelines. */
import { asConveyorError, Code, ConveyorError } from "../../../base/errors.ts";
import { answers } from "../../../base/released_texts.ts";
import type {
  PendingRecords,
  PipelineConfig,
} from "../../../../proto/messages/router.ts";
import type {
  AdminClient,
  GetPipelineOptions,
  PipelineDescription,
} from "../../../pipelines/apply/admin_client.ts";
import { writeForm } from "../../../../clients/forms/write_form.ts";
import type { ChangePipelineOptions } from "../../../../clients/pipeline_init.ts";
import { confirmedKey } from "../../../core/net/confirmed.ts";
import type { Call } from "../../command.ts";
import {
  pipelineType,
  saysAll,
} from "../../../pipelines/files/pipeline_file.ts";
import { noteEffects } from "./preview.ts";
import { shellWord } from "../../../base/option_words.ts";

export async function list(call: Call): Promise<void> {
  await using admin = await call.session.admin();
  showPipelines(call, await admin.listPipelines(true), true);
}

export async function get(call: Call): Promise<void> {
  await using admin = await call.session.admin();
  const { config } = await existing(admin, call.words[0]!);
  showPipelines(call, [config], false);
}

export async function remove(call: Call): Promise<void> {
  const ids = call.words as readonly string[];
  const force = call.flags.isSet("force");
  await using admin = await call.session.admin();
  await using joint = await call.session.joint();
  await joint.prepareDeletion(ids, force, changeOptions(call));
  for (const id of ids) {
    try {
      await found(id, admin.deletePipeline(id, force, changeOptions(call)));
      call.say(`pipeline "${id}" deleted`);
    } catch (thrown) {
      const { code, message } = asConveyorError(thrown);
      if (!message.includes(answers.isEnabled)) throw thrown;
      await noteEffects(call, [{ pipelineId: id }]);
      const left = ids.slice(ids.indexOf(id)).map((each) => shellWord(each));
      throw new ConveyorError(
        code,
        `Cannot delete pipeline "${id}": it is enabled. First run "conveyor disable ${
          left.join(" ")
        } --drain --leave", or add --force`,
      );
    }
  }
}

/** Connectors ask their servers during a change, which takes time and can give warnings. */
export function changeOptions(
  { session, note, flags }: Call,
): ChangePipelineOptions {
  return {
    ...session.patient,
    ...flags.isSet("yes") && { metadata: { [confirmedKey]: "true" } },
    onWarning: (warning) => note(`Warning: ${warning}`),
  };
}

export async function enable(call: Call): Promise<void> {
  const ids = call.words as readonly string[];
  await using joint = await call.session.joint();
  await joint.enableAll(ids, changeOptions(call));
  for (const id of ids) call.say(`pipeline "${id}" enabled`);
}

export async function disable(call: Call): Promise<void> {
  const ids = call.words as readonly string[];
  const drains = call.flags.isSet("drain");
  const leave = call.flags.isSet("leave");
  await using joint = await call.session.joint();
  const { timeoutMs: _, ...hasty } = changeOptions(call);
  const options = drains ? changeOptions(call) : hasty;
  const disabling = joint.disableAll(ids, drains, { ...options, leave });
  const results =
    await (ids.length > 1 ? disabling : found(ids[0]!, disabling));
  for (const [at, { pending, pendingRecords }] of results.entries()) {
    const id = ids[at]!;
    const rest = pendingRecords === 0n
      ? ""
      : `: ${pendingRecords} records still in flight; --drain waits for them`;
    if (drains && pending.length > 0) call.fail(notDrained(id, pending));
    else call.say(`pipeline "${id}" disabled${rest}`);
  }
}

/** Disables a pipeline for its deletion. If records are still in flight when the time is up, the error lists them. */
export async function drain(
  { session }: Call,
  admin: AdminClient,
  id: string,
): Promise<void> {
  const options = { ...session.patient, leave: true };
  const pending = await found(id, admin.drainPipeline(id, options));
  if (pending.length > 0) throw notDrained(id, pending);
}

function notDrained(
  id: string,
  pending: readonly PendingRecords[],
): ConveyorError {
  const lines = pending.map(({ place, records, error }) =>
    `  ${place}: ${error || `${records} records in flight`}`
  );
  return new ConveyorError(
    Code.Unavailable,
    [
      `Pipeline "${id}" is disabled, but its sinks may still get records:`,
      ...lines,
      "Run the command again to continue waiting; --timeout-ms sets how long",
    ].join("\n"),
  );
}

function showPipelines(
  { show, note }: Call,
  pipelines: readonly PipelineConfig[],
  several: boolean,
): void {
  for (const { id } of pipelines.filter((config) => !saysAll(config))) {
    note(
      `The output for pipeline "${id}" lacks fields that this version does not know: ` +
        "do not apply it",
    );
  }
  const forms = pipelines.map((config) => writeForm(pipelineType, config));
  show({
    forms: several ? forms : forms[0]!,
    table: () => [
      ["ID", "ENABLED", "STAGES", "EDGES", "NAME"],
      ...pipelines.map(({ id, enabled, stages, edges, name }) => [
        id,
        enabled ? "yes" : "no",
        `${stages.length}`,
        `${edges.length}`,
        name,
      ]),
    ],
  });
}

/** Loads a pipeline. NotFound if there is none with that id. */
export async function existing(
  admin: AdminClient,
  id: string,
  options?: GetPipelineOptions,
): Promise<PipelineDescription> {
  const pipeline = await admin.getPipeline(id, options);
  if (pipeline !== undefined) return pipeline;
  throw noPipeline(id);
}

/** Awaits a change of a pipeline. If there is no such pipeline, the error says so. */
export async function found<T>(id: string, change: Promise<T>): Promise<T> {
  try {
    return await change;
  } catch (error) {
    const { code } = asConveyorError(error);
    throw code === Code.NotFound ? noPipeline(id) : error;
  }
}

function noPipeline(id: string): ConveyorError {
  return new ConveyorError(Code.NotFound, `There is no pipeline "${id}"`);
}

/** The command `copy`: prints its pipeline, or runs it as `once` does. Only Deno can import this file. */
import { stringify } from "yaml";
import { notAccepted } from "../../../base/errors.ts";
import { optionStyle } from "../../../base/option_words.ts";
import { inScope } from "../../../base/scope.ts";
import type { ConnectorWorkers } from "../../../router/hosting/stages/connector_workers.ts";
import { prepareWorkers } from "../../../router/once/prepare_workers.ts";
import type { Call } from "../../command.ts";
import { load } from "../../load.ts";
import { clearLine } from "../once/progress_line.ts";
import { loadGiven } from "../../../pipelines/files/pipeline_file.ts";
import { copyError } from "./copy_error.ts";
import { formOf, planCopy } from "./copy_plan.ts";
import { optionsOf } from "./given_options.ts";

export async function copyCommand(
  call: Call,
  workers: ConnectorWorkers,
): Promise<void> {
  const { flags, words: [from, to], note, session } = call;
  if (flags.texts("data-dir").length > 0) {
    const reason = "copy keeps no state. Give the file of --print to once";
    throw notAccepted("--data-dir", reason);
  }
  const plan = await planCopy(
    [from!, to!],
    optionsOf(flags),
    ([text, label]) => {
      clearLine();
      note(label ? `${label}: ${text}` : text);
    },
  );
  const fail = (error: unknown) => call.fail(copyError(error, plan));
  const form = formOf(plan.copy), timeoutMs = session.patient.timeoutMs!;
  try {
    const pipeline = await loadGiven(form);
    if (flags.isSet("print")) {
      const notes = plan.variables.keys().map((name) =>
        `# Set the variable ${name}, which has a secret.\n`
      );
      const text = stringify(form, { lineWidth: 0 });
      return void call.print("stdout", [...notes, text].join(""));
    }
    prepareWorkers(workers, pipeline.plan);
    const { onceCommand } = await load("./commands/once/once_command");
    const { runCopy } = await load("./commands/copy/copy_job");
    const needsServers = flags.text("wait") === undefined;
    await inScope(
      optionStyle(),
      () =>
        runCopy(
          plan,
          pipeline,
          timeoutMs,
          (pipeline, manner) =>
            onceCommand({ ...call, fail }, pipeline, workers, {
              ...manner,
              needsServers,
            }),
        ),
    );
  } catch (error) {
    fail(error);
  }
}

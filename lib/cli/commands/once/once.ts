/** The start of `once` and `copy`. Their Workers load their modules on other cores while this thread loads the router. */
import { notAccepted } from "../../../base/errors.ts";
import { localWorkers } from "../../../router/once/local_workers.ts";
import type { Call } from "../../command.ts";
import { load } from "../../load.ts";

/** One for a source, and one for a sink. */
const usualWorkers = 2;

export async function once(call: Call): Promise<void> {
  requireReplay(call);
  const workers = localWorkers();
  try {
    workers.startSpares(usualWorkers);
    const { chosenPipeline } = await load(
      "./commands/pipeline_file/chosen_pipeline",
    );
    const { prepareWorkers } = await load(
      "../router/once/prepare_workers",
    );
    const pipeline = await chosenPipeline(call);
    prepareWorkers(workers, pipeline.plan);
    const { onceCommand } = await load("./commands/once/once_command");
    await onceCommand(call, pipeline, workers, { notesProgress: true });
  } finally {
    workers.close();
  }
}

export async function copy(call: Call): Promise<void> {
  requireReplay(call);
  const workers = localWorkers();
  try {
    if (!call.flags.isSet("print")) workers.startSpares(usualWorkers);
    const { copyCommand } = await load("./commands/copy/copy_command");
    await copyCommand(call, workers);
  } finally {
    workers.close();
  }
}

function requireReplay({ flags }: Call): void {
  const flag = ["from-source", "force"].find((name) => flags.isSet(name));
  if (flag && flags.text("replay") === undefined) {
    throw notAccepted(`--${flag}`, "it needs --replay");
  }
}

/** The start of `once`. Its Workers load their modules on other cores while this thread loads the router. */
import { localWorkers } from "../../../lib/router/local/local_workers.ts";
import type { Call } from "../command.ts";

/** One for a source, and one for a sink. */
const usualWorkers = 2;

export async function once(call: Call): Promise<void> {
  const workers = localWorkers();
  try {
    workers.startSpares(usualWorkers);
    const { onceCommand } = await import("./once_command.ts");
    await onceCommand(call, workers);
  } finally {
    workers.close();
  }
}

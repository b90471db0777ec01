/** The work of `once --replay`. */
import { timestampOf } from "../../../base/wire_time.ts";
import type { LocalRouter } from "../../../router/once/local_router.ts";
import { addServices } from "../../../router/once/local_services.ts";
import { ReplayStatus } from "../../../../proto/messages/dead_letters.ts";
import { DeadLetterClient } from "../../../../clients/dead_letter_client.ts";
import type { RunWarnings } from "./run_warnings.ts";

/** Replays the dead letters that were loaded from `sinceMs` on. The report lists the letters that stay. */
export async function replay(
  fromSource: boolean,
  router: LocalRouter,
  pipelineId: string,
  sinceMs: number,
  warnings: RunWarnings,
): Promise<void> {
  const { transport, records } = router;
  await addServices(router);
  // A replay has too few records in flight to fill a batch.
  records.flow.endLingering();
  const results = new DeadLetterClient(transport).replay(
    { pipelineId, failedFrom: timestampOf(sinceMs) },
    // The file has been checked before it was loaded.
    { fromSource, force: true },
  );
  for await (const { status, errorMessage } of results) {
    if (status === ReplayStatus.Refused) warnings.add(errorMessage);
  }
}

/** Counts the new outcomes of a source's batch, and logs the records that can never be accepted. */
import { type InboundBatch, Outcome } from "../acks/inbound_batch.ts";
import { isLasting, rejectionMessage } from "../acks/rejection.ts";
import type { FlowContext } from "../flow_context.ts";
import { measureSettled } from "./settlement_latency.ts";

/** `refused` gets the place of each rejected record that can be sent again. */
export function countOutcomes(
  context: FlowContext,
  batch: InboundBatch,
  pulledFrom: string | undefined,
  refused: (place: number) => void,
): void {
  const { ids, fresh, freshCount, outcomes, reasons } = batch;
  const { counters, deadLetterLog } = context;
  let accepted = 0;
  for (let n = 0; n < freshCount; n++) {
    const place = fresh[n]!;
    const outcome = outcomes[place]!;
    if (outcome === Outcome.Accepted) accepted++;
    else if (outcome === Outcome.Duplicate) counters.duplicates++;
    else {
      counters.rejected++;
      if (isLasting(reasons[place]!)) {
        counters.neverTaken++;
        deadLetterLog.noteRejected(
          pulledFrom ?? ids.sourceIds[place]!,
          `${ids.partitions[place]}/${ids.sequence(place)}`,
          rejectionMessage(reasons[place]!),
        );
      } else refused(place);
    }
  }
  counters.accepted += accepted;
  measureSettled(context, batch, accepted);
}

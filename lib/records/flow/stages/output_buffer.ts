/** Counts the outputs of a call against the budget until no stage reads them. */
import type { MadeRecords } from "../calls/stage_call.ts";
import type { FlowContext } from "../flow_context.ts";
import { RecordBuffer } from "../record_buffer.ts";

export function outputBuffer(
  { budget, ports }: FlowContext,
  { view, slots, lineage, recycle }: NonNullable<MadeRecords["outputs"]>,
): RecordBuffer {
  const { bytes } = view;
  budget.addDerived(bytes.length);
  const bufferReleased = (): void => {
    budget.removeDerived(bytes.length);
    ports.release(bytes);
    recycle();
  };
  return new RecordBuffer({ bufferReleased }, view, slots, lineage);
}

/** The idempotency keys of a source whose cursor does not identify a record. */
import { Buffer } from "node:buffer";
import type { StageName } from "../contract.ts";

/**
 * The key names the stage, as a key made from a cursor does. Two stages can read the same data for
 * different transforms, and a shared sink must not drop the second result as a repeat.
 */
export function sourceKey(
  { pipelineId, stageId }: StageName,
  name: string,
): Uint8Array {
  return Buffer.from(`${pipelineId}/${stageId}/${name}`);
}

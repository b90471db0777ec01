/** The idempotency keys of sources. Sinks store them, so their form never changes. */
import { Buffer } from "node:buffer";
import type { StageName } from "../contract/contract.ts";

/**
 * A key, or the start of many keys. It names the stage, because two stages can read the same data for
 * different transforms, and a shared sink must not drop the second result as a repeat. If a cursor
 * identifies its record, `name` is `PARTITION/CURSOR`.
 */
export function sourceKey(
  { pipelineId, stageId }: StageName,
  name: string,
): Uint8Array {
  return Buffer.from(`${pipelineId}/${stageId}/${name}`);
}

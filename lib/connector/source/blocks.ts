/** Tells a source whether to send its rows as blocks. */
import type { StageContext } from "../contract.ts";

/** A source with the fact `sendsBlocks` asks at the start of a read. Records are right in any case. */
export async function wantsBlocks(
  { sinksBehind }: Pick<StageContext, "sinksBehind">,
): Promise<boolean> {
  return (await sinksBehind?.().catch(() => {}))?.takeBlocks ?? false;
}

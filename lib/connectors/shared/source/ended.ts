import type { ReadEvent } from "../contract/contract.ts";

/** The rest of a read without `until`, if the source will read nothing more. The status shows `reason`. */
export async function* ended(
  reason: string,
  signal: AbortSignal,
): AsyncGenerator<ReadEvent> {
  if (signal.aborted) return;
  yield { kind: "idle", ended: reason };
  if (signal.aborted) return;
  // If the read returned, the host would start it again.
  await new Promise((resolve) => signal.addEventListener("abort", resolve));
}

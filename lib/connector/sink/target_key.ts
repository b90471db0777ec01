/** Lets a sink say what only its server knows: by which parts of a record the target replaces an earlier one. */
import type { StageContext } from "../contract.ts";

/** The name of the text in the memory of the stage. Each router reads it there. */
export const targetKeyName = "target key";

/**
 * `parts` are names such as `json.id`, and none if a late write replaces nothing. They take the place of the fact
 * `replacesBy`. It never rejects: without a majority, the cluster keeps what it knew.
 */
export async function noteTargetKey(
  { memory, log }: Pick<StageContext, "memory" | "log">,
  parts: readonly string[],
): Promise<void> {
  const text = JSON.stringify(parts);
  try {
    if (await memory?.load(targetKeyName) === text) return;
    await memory?.save(targetKeyName, text);
  } catch (reason) {
    log.debug("Cannot store the key of a target", { reason });
  }
}

/** Why the sources of one process cannot be pulled now. */
import { type Failure, failureOf } from "../flow/failure.ts";
import type { LocalSource } from "./local_source.ts";
import type { SourcePull } from "./source_pull.ts";

/** By source id. */
export function pullTroubles(
  pulls: Iterable<SourcePull>,
  sources: Iterable<LocalSource> = [],
): ReadonlyMap<string, Failure> {
  const troubles = new Map<string, Failure>();
  for (const each of [...pulls, ...sources]) {
    if (each.trouble === undefined) continue;
    const { sourceId } = "target" in each ? each.target : each;
    const { code, message, related } = failureOf(each.trouble);
    troubles.set(sourceId, { code, message, ...related && { related } });
  }
  return troubles;
}

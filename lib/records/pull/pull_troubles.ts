/** Why the sources of one process cannot be pulled now. */
import { codeName, type Failure } from "../flow/failure.ts";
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
    const { code, message } = each.trouble;
    troubles.set(sourceId, { code: codeName(code), message });
  }
  return troubles;
}

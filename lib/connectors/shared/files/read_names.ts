/**
 * Refuses a run of `once` that would add the rows of a file a second time. A cursor names no paths, so the stage's
 * memory notes which version each name had.
 *
 *   night   orders.csv                      the note   result
 *   1       is file 812                     812        read
 *   2       is file 812, and has grown      812        the new rows are read
 *   3       was renamed over, and is 907    812        refused, because the cursor has rows of 812
 */
import { Code, type ConveyorError, quote } from "../../../base/errors.ts";
import { errorWith, hasRows } from "../../../base/problem.ts";
import type { StageContext } from "../contract/contract.ts";
import { digest } from "../contract/digest.ts";
import type { AppendingSink } from "../contract/facts.ts";

/** In the memory of a source: pairs of a name's digest and its version, as JSON. */
const noteName = "read-names";
/** The note has the newest names. A file with an older name counts as new if it is replaced. */
const notedNamesMax = 4_000;

export interface NamedVersion {
  readonly name: string;
  readonly version: string;
}

/** Notes the files that a run is about to read. `wasRead` is true if a version was read, and the new one repeats it. */
export async function requireNewNames(
  { memory }: Pick<StageContext, "memory">,
  sink: AppendingSink,
  files: readonly NamedVersion[],
  wasRead: (earlier: string, version: string) => boolean | Promise<boolean>,
): Promise<void> {
  const stored = await memory?.load(noteName) ?? "[]";
  const versions = new Map<string, string>(JSON.parse(stored));
  for (const { name, version } of files) {
    const key = digest([name]).slice(0, 14), earlier = versions.get(key);
    if (earlier === version) continue;
    if (earlier && !sink.isEmpty && await wasRead(earlier, version)) {
      throw secondReadRefusal(name, sink);
    }
    versions.delete(key);
    versions.set(key, version);
  }
  const text = JSON.stringify([...versions].slice(-notedNamesMax));
  if (text !== stored) await memory?.save(noteName, text);
}

export function secondReadRefusal(
  file: string,
  { name }: AppendingSink,
): ConveyorError {
  return errorWith(Code.FailedPrecondition, {
    ...hasRows,
    text: `The file ${quote(file)} was written again, and stage ${
      quote(name)
    } has its earlier rows, so rows could be there twice`,
  });
}

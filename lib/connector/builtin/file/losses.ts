/** Describes the files that a source has lost as one gap. */
import { quote } from "../../../base/errors.ts";
import type { ReadGap } from "../../contract.ts";
import { digest } from "../../parts/digest.ts";
import type { Trace } from "./rotation.ts";

/** A cursor has no names, so after a restart a deleted file has only its time. */
export function gapOf(losses: readonly Trace[], path: string): ReadGap {
  const { file, bookmark: { byte, modifiedMs } } = losses[0]!;
  const time = modifiedMs ? ` from ${new Date(modifiedMs).toJSON()}` : "";
  const name = file
    ? `The file ${JSON.stringify(file.path)}`
    : `A file of ${quote(path)}${time}`;
  const others = losses.length > 1
    ? `. Further such files: ${losses.length - 1}`
    : "";
  const ids = losses.map(({ bookmark: { id, generation } }) =>
    `${id}:${generation}`
  );
  return {
    kind: "gap",
    id: digest(ids.sort()),
    what: `${name} was deleted, truncated or overwritten, ` +
      `so lines after byte ${byte} may be missing${others}`,
    wayOut:
      'If a backup has the lines, put them into a file that matches "path"',
  };
}

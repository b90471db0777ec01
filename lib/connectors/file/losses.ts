/** Describes the files that a source has lost as gaps. */
import { quote } from "../../base/errors.ts";
import type { ReadGap } from "../shared/contract/contract.ts";
import { digest } from "../shared/contract/digest.ts";
import type { SourceFile } from "./open_binary_file.ts";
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

/** The rotations have already deleted the file that the source read last, and perhaps its successors. */
export function overrunGapOf({ found, bookmark }: SourceFile): ReadGap {
  return {
    kind: "gap",
    id: digest(["overrun", `${found.id}:${bookmark.generation}`]),
    what: `The file ${JSON.stringify(found.path)} was rotated so often ` +
      "that rotated files may have been deleted unread",
    wayOut: "Let the rotation keep more files, or larger ones",
  };
}

/** The source still reads these files, but it could not find them again after a restart. */
export function lateGapOf(files: readonly SourceFile[]): ReadGap {
  const { found, size } = files[0]!;
  const others = files.length > 1
    ? `. Further such files: ${files.length - 1}`
    : "";
  return {
    kind: "gap",
    id: digest(["late", ...files.map(({ found }) => found.id).sort()]),
    what: `The file ${JSON.stringify(found.path)} grew after "when_done" ` +
      `had removed it, so lines after byte ${size} may be missing${others}`,
    wayOut:
      'Let the writer rename each file into the folder when it is complete, or raise "when_done.after"',
  };
}

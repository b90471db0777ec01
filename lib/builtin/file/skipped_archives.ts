/** Notes the compressed files that `follow` skips as an omission, unless the source has read their content. */
import type { Log } from "../../base/log.ts";
import { endOmission, noteOmission } from "../../base/omission.ts";
import type { FileFinder } from "./file_finder.ts";
import {
  emptyFingerprint,
  fingerprintOf,
  unpackedFingerprint,
} from "./fingerprint.ts";
import { fileQuietMs } from "./limits.ts";
import { inTurns } from "./listing.ts";
import type { SourceFile } from "./open_binary_file.ts";

export class SkippedArchives {
  readonly #log: Log;
  /** The archives whose content no other file has. */
  readonly #unread = new WeakSet<SourceFile>();
  #isNoted = false;

  constructor(log: Log) {
    this.#log = log;
  }

  /** Must come before the read, which closes deleted files. */
  async look(
    { open, matching, isCrowded }: FileFinder,
    nowMs: number,
  ): Promise<void> {
    const archives = open.values().filter((file) =>
      file.isSkipped && file.mayBeUnread && matching.has(file.found.id)
    ).toArray();
    let read: ReadonlySet<string | undefined> | undefined;
    for (const file of archives.filter((each) => !this.#unread.has(each))) {
      const fingerprint = await unpackedFingerprint(file.handle);
      if (fingerprint === undefined) {
        // The archive may still be written.
        const isQuiet = file.size > 0 && file.quietMs(nowMs) >= fileQuietMs;
        if (isQuiet) this.#unread.add(file);
        continue;
      }
      // A deleted file stays open for a while. But a crowded source closes files, and knows their content no more.
      read ??= await fingerprintsOf(isCrowded ? [] : open.values());
      if (isCrowded || read.has(fingerprint)) file.mayBeUnread = false;
      else this.#unread.add(file);
    }
    const unread = archives.filter((each) => this.#unread.has(each));
    if (unread.length > 0) {
      noteOmission(this.#log, "compressed_file", {
        file: matching.get(unread[0]!.found.id)!.path,
        count: unread.length,
      });
    } else if (this.#isNoted) endOmission(this.#log, "compressed_file");
    this.#isNoted = unread.length > 0;
  }
}

async function fingerprintsOf(
  files: Iterable<SourceFile>,
): Promise<Set<string | undefined>> {
  const all = new Set<string | undefined>([emptyFingerprint]);
  for await (const { handle } of inTurns(files)) all.add(fingerprintOf(handle));
  return all;
}

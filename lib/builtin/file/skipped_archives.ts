/** Notes the compressed files that `follow` skips as an omission, unless the source has read their content. */
import type { Log } from "../../base/log.ts";
import { endOmission, noteOmission } from "../../base/omission.ts";
import type { FileFinder } from "./file_finder.ts";
import {
  emptyFingerprint,
  fingerprintOf,
  unpackedFingerprint,
} from "./fingerprint.ts";
import { fileQuietMs, unreadArchivesKeptMax } from "./limits.ts";
import { inTurns } from "./listing.ts";
import type { SourceFile } from "./open_binary_file.ts";

export class SkippedArchives implements Disposable {
  readonly #log: Log;
  /** The archives whose content no other file has. */
  readonly #unread = new WeakSet<SourceFile>();
  /** The first of them that are still there. They must stay open, because the source forgets a closed one. */
  kept: ReadonlySet<SourceFile> = new Set();
  /** The files of the first cursor, by identity. An earlier read has judged the archives among them. */
  readonly #resumed: ReadonlySet<string>;

  constructor(log: Log, resumed: Iterable<string>) {
    this.#resumed = new Set(resumed);
    this.#log = log;
  }

  /** Must come before the read, which closes deleted files. */
  async look(
    { open, closed, matching, isCrowded }: FileFinder,
    nowMs: number,
  ): Promise<void> {
    const archives = open.values().filter((file) =>
      file.isSkipped && file.mayBeUnread && matching.has(file.found.id)
    ).toArray();
    // A crowded source closes files, and then knows their content no more.
    const hasForgotten = isCrowded && closed.text !== "";
    let read: ReadonlySet<string | undefined> | undefined;
    for (const file of archives.filter((each) => !this.#unread.has(each))) {
      const fingerprint = await unpackedFingerprint(file.handle);
      if (fingerprint === undefined) {
        // The archive may still be written.
        const isQuiet = file.size > 0 && file.quietMs(nowMs) >= fileQuietMs;
        if (isQuiet) this.#unread.add(file);
        continue;
      }
      if (hasForgotten && !this.#resumed.has(file.found.id)) {
        file.mayBeUnread = false;
        continue;
      }
      // A deleted file stays open for a while.
      read ??= await fingerprintsOf(open.values());
      if (read.has(fingerprint)) file.mayBeUnread = false;
      else this.#unread.add(file);
    }
    const unread = archives.filter((each) => this.#unread.has(each));
    if (unread.length === 0) return this.#end();
    this.kept = new Set(unread.slice(0, unreadArchivesKeptMax));
    noteOmission(this.#log, "compressed_file", {
      file: matching.get(unread[0]!.found.id)!.path,
      count: unread.length,
    });
  }

  /** The next read notes the archives again, maybe on another router. */
  [Symbol.dispose](): void {
    this.#end();
  }

  #end(): void {
    if (this.kept.size === 0) return;
    this.kept = new Set();
    endOmission(this.#log, "compressed_file");
  }
}

async function fingerprintsOf(
  files: Iterable<SourceFile>,
): Promise<Set<string | undefined>> {
  const all = new Set<string | undefined>([emptyFingerprint]);
  for await (const { handle } of inTurns(files)) all.add(fingerprintOf(handle));
  return all;
}

/**
 * Keeps the files that `when_done` has removed open for a while. A writer that the router cannot see can
 * still append to them, and only an open handle then leads to these lines.
 */
import type { ReadGap } from "../shared/contract/contract.ts";
import {
  removedBytesMax,
  removedFilesMax,
  removedFileWatchMs,
} from "./limits.ts";
import { lateGapOf } from "./losses.ts";
import type { SourceFile } from "./open_binary_file.ts";

export class RemovedFiles implements Disposable {
  /** The files that have grown after their removal. */
  readonly late = new WeakSet<SourceFile>();
  /** With the time of each removal, the oldest first. */
  readonly #sinceMs = new Map<SourceFile, number>();

  get count(): number {
    return this.#sinceMs.size;
  }

  get hasGrown(): boolean {
    return this.#sinceMs.keys().some(hasGrown);
  }

  add(file: SourceFile, nowMs: number): void {
    this.#sinceMs.set(file, nowMs);
  }

  /**
   * Puts the files that have grown back into `open`, and closes the files beyond the limits. A crash can
   * lose the late lines, so the first growth of a file is a gap.
   */
  reopenGrown(
    open: Map<string, SourceFile>,
    nowMs: number,
  ): ReadGap | undefined {
    const first: SourceFile[] = [];
    let count = 0, bytes = 0;
    for (const [file, sinceMs] of [...this.#sinceMs].reverse()) {
      const hasRoom = count++ < removedFilesMax && bytes < removedBytesMax;
      bytes += file.size;
      // A moved file that has come back is open as a new file.
      if (open.has(file.found.id)) file.close();
      else if (hasGrown(file)) {
        open.set(file.found.id, file);
        if (!this.late.has(file)) first.push(file);
        this.late.add(file);
      } else if (hasRoom && nowMs - sinceMs < removedFileWatchMs) continue;
      else file.close();
      this.#sinceMs.delete(file);
    }
    return first.length > 0 ? lateGapOf(first) : undefined;
  }

  [Symbol.dispose](): void {
    for (const file of this.#sinceMs.keys()) file.close();
    this.#sinceMs.clear();
  }
}

/** Another program may edit or delete a moved file, so only a larger size counts. */
function hasGrown({ handle, size }: SourceFile): boolean {
  try {
    return handle.statSync().size > size;
  } catch {
    // On a network disk, the handle of a deleted file can become stale. The writer then gets an error too.
    return false;
  }
}

/**
 * Opens the file of a buffer, and notices what it has lost.
 *
 * After each commit, the mark gets a copy of the head. Say that the mark has the end 400, and the file 300, because
 * its write-ahead log was cut. The log then goes on at 400, and its reader finds 100 records missing.
 * If the file is missing or damaged, a new file with another id goes on at 400. The damaged file stays beside it
 * until its readable batches are settled.
 *
 * The mark is not flushed. After a power failure it is behind the file, which proves no loss.
 */
import { dirname } from "node:path";
import { messageOf } from "../../base/errors.ts";
import type { Log } from "../../base/log.ts";
import { thisSystem } from "../../base/platform.ts";
import { lacksFlush } from "../../base/systems.ts";
import { bufferMessageRecords } from "../shared/buffer/limits.ts";
import {
  privateFileMode,
  privateFolderMode,
} from "../../core/cluster/store/private_files.ts";
import {
  type Head,
  headAfterLoss,
  sealHead,
  unsealHead,
  withEnds,
} from "./head.ts";
import {
  type BufferPaths,
  fileIdOf,
  removeFile,
  unlessMissing,
} from "./paths.ts";
import { type FoundBatch, isDamage, Tables } from "./tables.ts";

const encoder = new TextEncoder();

export class Store {
  readonly #paths: BufferPaths;
  readonly #log: () => Log;
  #open: { readonly tables: Tables; readonly fileId?: number } | undefined;
  #damaged: Tables | undefined;
  #mark: Deno.FsFile | undefined;

  constructor(paths: BufferPaths, log: () => Log) {
    this.#paths = paths;
    this.#log = log;
  }

  read<T>(work: (tables: Tables, head: Head) => T): T {
    return this.#use((tables) =>
      tables.transaction("deferred", () => work(tables, tables.head()))
    );
  }

  /** `work` changes the rows and the head. Both are flushed when this returns. After damage, `work` runs again. */
  write<T>(work: (tables: Tables, head: Head) => T): T {
    return this.#use((tables) => {
      const { head, result } = tables.transaction("immediate", () => {
        const head = tables.head(), result = work(tables, head);
        tables.saveHead(head);
        return { head, result };
      });
      this.#committed(head);
      return result;
    });
  }

  emptyLog(): boolean {
    return this.#use((tables) => tables.emptyLog());
  }

  /** The first batch at or after `offset` that the damaged file can still give. */
  salvage(head: Head, log: number, offset: number): FoundBatch | undefined {
    const end = head.loss?.ends[log] ?? 0;
    let step = 1;
    for (let from = offset; this.#damaged && from < end; from += step) {
      try {
        const batch = this.#damaged.batchAt(log, from);
        if (!batch || batch.isSound && batch.end > end) return undefined;
        if (batch.isSound) return batch;
      } catch (error) {
        if (!isDamage(error)) throw error;
      }
      step = Math.min(2 * step, bufferMessageRecords);
    }
  }

  /** The cursors of a drained buffer stay with its pipeline, so the mark tells a later file where to go on. */
  remove(isDrained: boolean): void {
    const { mark, damaged, file } = this.#paths;
    const marked = isDrained ? readMark(mark) : undefined;
    if (marked) {
      const logs = marked.logs
        .map((log) => ({ ...log, trimmed: log.end, settled: log.end }));
      this.#writeMark({ id: marked.id, isRemoved: true, logs });
    }
    this.close();
    for (const path of marked ? [damaged, file] : [mark, damaged, file]) {
      removeFile(path);
    }
  }

  /** The next use opens the file again. */
  close(): void {
    const parts = [this.#open?.tables, this.#damaged, this.#mark];
    this.#open = this.#damaged = this.#mark = undefined;
    for (const part of parts) part?.close();
  }

  #use<T>(work: (tables: Tables) => T): T {
    try {
      try {
        return work(this.#tables());
      } catch (error) {
        if (!isDamage(error)) throw error;
        this.#setAside(error);
        return work(this.#tables());
      }
    } catch (error) {
      // After a failed flush, the pages in memory prove nothing.
      this.close();
      throw error;
    }
  }

  /** SQLite would go on writing to a file that was deleted or replaced. */
  #tables(): Tables {
    const { file, damaged, mark } = this.#paths;
    const fileId = fileIdOf(file);
    if (this.#open && this.#open.fileId === fileId) return this.#open.tables;
    this.close();
    if (fileId === undefined) createFile(file);
    const tables = new Tables(file);
    this.#open = { tables, fileId: fileIdOf(file)! };
    const hasDamaged = fileIdOf(damaged) !== undefined;
    if (hasDamaged) this.#damaged = unlessDamaged(damaged);
    const marked = readMark(mark);
    const head = tables.transaction("immediate", () => {
      const stored = tables.isEmpty ? undefined : tables.head();
      const head = this.#headOf(stored, marked, hasDamaged);
      if (!stored) tables.create();
      if (!stored || sealHead(head) !== sealHead(stored)) tables.saveHead(head);
      return head;
    });
    this.#committed(head);
    return tables;
  }

  #headOf(
    stored: Head | undefined,
    marked: Head | undefined,
    hasDamaged: boolean,
  ): Head {
    const id = crypto.randomUUID().slice(-12);
    if (!stored && hasDamaged) {
      return headAfterLoss(id, "damaged", marked ?? this.#damagedHead());
    }
    if (!stored && marked?.isRemoved) {
      return { id: marked.id, logs: marked.logs };
    }
    if (!stored) {
      return marked ? headAfterLoss(id, "missing", marked) : { id, logs: [] };
    }
    if (!marked || marked.id === stored.loss?.id) return stored;
    if (marked.id === stored.id) return withEnds(stored, marked);
    // The offsets of another file count nothing here.
    return { ...stored, id, loss: { cause: "older", ends: [] } };
  }

  #damagedHead(): Head | undefined {
    try {
      return this.#damaged?.head();
    } catch (error) {
      if (!isDamage(error)) throw error;
    }
  }

  #setAside(error: unknown): void {
    const { file, damaged } = this.#paths;
    this.#log().error("The file of the buffer is damaged: starting a new one", {
      file,
      reason: messageOf(error),
    });
    this.close();
    removeFile(damaged);
    for (const ending of ["-wal", ""]) {
      unlessMissing(() => Deno.renameSync(file + ending, damaged + ending));
    }
  }

  #committed(head: Head): void {
    this.#writeMark(head);
    const { loss, logs } = head;
    const isNeeded = loss?.ends.some((end, log) => logs[log]!.trimmed < end);
    if (!this.#damaged || isNeeded) return;
    this.#damaged.close();
    this.#damaged = undefined;
    removeFile(this.#paths.damaged);
  }

  #writeMark(head: Head): void {
    try {
      this.#mark ??= openPrivate(this.#paths.mark);
      this.#mark.seekSync(0, Deno.SeekMode.Start);
      this.#mark.writeSync(encoder.encode(sealHead(head)));
    } catch {
      // Ignored: the commit is durable, and the next one writes the mark again.
    }
  }
}

function readMark(path: string): Head | undefined {
  return unsealHead(unlessMissing(() => Deno.readTextFileSync(path)) ?? "");
}

/** Removes the damaged file if SQLite cannot even open it. */
function unlessDamaged(path: string): Tables | undefined {
  try {
    return new Tables(path, true);
  } catch (error) {
    if (!isDamage(error)) throw error;
    removeFile(path);
  }
}

/** SQLite flushes the entries of the file's folder, but not the entry of that folder. */
function createFile(path: string): void {
  removeFile(path);
  openPrivate(path).close();
  if (thisSystem === "windows") return;
  using dataDir = Deno.openSync(dirname(dirname(path)));
  try {
    dataDir.syncSync();
  } catch (error) {
    if (!lacksFlush(error, thisSystem)) throw error;
  }
}

function openPrivate(path: string): Deno.FsFile {
  Deno.mkdirSync(dirname(path), { recursive: true, mode: privateFolderMode });
  const options = { write: true, create: true, mode: privateFileMode };
  return Deno.openSync(path, options);
}

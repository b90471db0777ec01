/** Writes each batch as a new file of a folder, or appends it to one file. Both flush the disk. */
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { systemClock } from "../../../base/clock.ts";
import type { StageContext } from "../../contract.ts";
import type { SinkDriver } from "../../record_contract.ts";
import { digest } from "../../parts/digest.ts";
import { extensionOf } from "../../../formats/format.ts";
import { joinRows, rowWriter } from "../../../formats/row_writer.ts";
import { writeEncoded } from "../write_encoded.ts";
import { diskError, ifFound, readAt, writeAll } from "./disk.ts";
import { type FileSinkOptions, sinkFolder, sinkFormat } from "./definition.ts";

type WriteRows = (rows: readonly Uint8Array[]) => void;

export const driver: SinkDriver<FileSinkOptions> = {
  check: (options) =>
    Promise.try(() => {
      writing(options, () => {
        const { folder, path } = options;
        const found = ifFound(() => Deno.statSync(folder ?? path!));
        if (found && !(folder ? found.isDirectory : found.isFile)) {
          throw new Error(`it is not a ${folder ? "folder" : "file"}`);
        }
      });
      return [];
    }),
  open(options, stage) {
    const { head, row } = rowWriter(sinkFormat(options), options);
    const write = options.path === undefined
      ? writing(options, () => newFiles(options, head, stage))
      : appending(options, head);
    return {
      writeBatch: (records) =>
        writeEncoded(records, row, (rows) =>
          writing(options, () => {
            Deno.mkdirSync(sinkFolder(options), { recursive: true });
            write(rows);
          })),
    };
  },
};

function writing<T>({ folder, path }: FileSinkOptions, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw diskError(`write to "${folder ?? path}"`, error);
  }
}

/** A file is hidden until it is complete. Names sort in the order of writing. */
function newFiles(
  options: FileSinkOptions,
  head: Uint8Array,
  { pipelineId, stageId, nodeId }: StageContext,
): WriteRows {
  const folder = sinkFolder(options);
  const extension = extensionOf(sinkFormat(options), options.gzip);
  const hidden = `.${digest([pipelineId, stageId, `${nodeId}`])}-`;
  for (const { name } of ifFound(() => [...Deno.readDirSync(folder)]) ?? []) {
    if (name.startsWith(hidden)) Deno.removeSync(join(folder, name));
  }
  const writer = crypto.randomUUID().slice(-12);
  const draft = join(folder, `${hidden}${writer}.tmp`);
  let lastMs = 0;
  return (rows) => {
    const bytes = joinRows(rows, head);
    try {
      using file = Deno.createSync(draft);
      writeAll(file, options.gzip ? gzipSync(bytes) : bytes);
      file.syncSync();
    } catch (error) {
      // The draft would keep the last free bytes of a full disk.
      ifFound(() => Deno.removeSync(draft));
      throw error;
    }
    lastMs = Math.max(lastMs + 1, systemClock.nowMs());
    const time = new Date(lastMs).toISOString().replace(/[-:.]/g, "");
    Deno.renameSync(draft, join(folder, `${time}-${writer}${extension}`));
    syncFolder(folder);
  };
}

/** Opens the file for each batch, so that it can be rotated. */
function appending(options: FileSinkOptions, head: Uint8Array): WriteRows {
  const mode = { read: true, append: true, create: true };
  return (rows) => {
    using file = Deno.openSync(options.path!, mode);
    // Several routers or stages may share the file. Closing it releases the lock.
    file.lockSync(true);
    const { size } = file.statSync();
    // A crash can leave half a line, which must not run into the next record.
    const isTorn = size > 0 && readAt(file, size - 1, 1)[0] !== 10;
    const start = size === 0 ? head : new Uint8Array(isTorn ? [10] : []);
    try {
      writeAll(file, joinRows(rows, start));
      file.syncDataSync();
    } catch (error) {
      file.truncateSync(size);
      throw error;
    }
    if (size === 0) syncFolder(sinkFolder(options));
  };
}

/** Makes the name of a new file durable. Windows cannot open a folder. */
function syncFolder(folder: string): void {
  if (Deno.build.os === "windows") return;
  using handle = Deno.openSync(folder);
  handle.syncSync();
}

/** Writes each batch as a new file of a folder, or appends it to one file. Both flush the disk. */
import { join } from "node:path";
import { systemClock } from "../../../base/clock.ts";
import { extensionOf } from "../../../formats/format.ts";
import { gzipped } from "../../../formats/gzip.ts";
import { rowWriter, withHead } from "../../../formats/row_writer.ts";
import type { SinkDriver, StageContext, WriteCall } from "../../contract.ts";
import { digest } from "../../parts/digest.ts";
import { writeEncoded } from "../../parts/write_encoded.ts";
import { WriteQueue } from "../../parts/write_queue.ts";
import { append } from "./append.ts";
import { type FileSinkOptions, sinkFolder, sinkFormat } from "./definition.ts";
import {
  diskError,
  ifFound,
  openToWrite,
  syncFolder,
  writeAll,
} from "./disk.ts";

type WriteRows = (rows: Uint8Array, call: WriteCall) => Promise<void>;

export const driver: SinkDriver<FileSinkOptions> = {
  check: (options) =>
    writing(options, () => {
      const { folder, path } = options;
      const found = ifFound(() => Deno.statSync(folder ?? path!));
      if (found && !(folder ? found.isDirectory : found.isFile)) {
        throw new Error(`it is not a ${folder ? "folder" : "file"}`);
      }
      return [];
    }),
  async open(options, stage) {
    const { path } = options;
    const { head, row } = rowWriter(sinkFormat(options), options);
    const write: WriteRows = path === undefined
      ? await writing(options, () => newFiles(options, head, stage))
      : (rows, call) => append(path, head, rows, call);
    const queue = new WriteQueue();
    return {
      write: (batch, call) =>
        writeEncoded(
          batch,
          row,
          ({ bytes }) =>
            queue.run(
              call.signal,
              () => writing(options, () => write(bytes, call)),
            ),
        ),
    };
  },
};

async function writing<T>(
  { folder, path }: FileSinkOptions,
  work: () => T | Promise<T>,
): Promise<T> {
  try {
    return await work();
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
  return async (rows) => {
    const bytes = withHead(head, rows);
    try {
      using file = openToWrite(draft, { write: true, truncate: true });
      await writeAll(file, options.gzip ? await gzipped(bytes) : bytes);
      await file.sync();
    } catch (error) {
      // The draft would keep the last free bytes of a full disk.
      ifFound(() => Deno.removeSync(draft));
      throw error;
    }
    lastMs = Math.max(lastMs + 1, systemClock.nowMs());
    const time = new Date(lastMs).toISOString().replace(/[-:.]/g, "");
    await Deno.rename(draft, join(folder, `${time}-${writer}${extension}`));
    await syncFolder(folder);
  };
}

/** Reads files once, or follows them. It polls, because network file systems report no changes. */
import { systemClock } from "../../../base/clock.ts";
import { pause } from "../../../base/pause.ts";
import type { CursorRecord } from "../../kit/cursor_record.ts";
import type { ReadStart, StageContext } from "../../contract.ts";
import type { SourceDriver } from "../../record_contract.ts";
import { filePollMs, pollMsPerFile } from "../../limits.ts";
import { diskError } from "./disk.ts";
import { FileSet, matchingFiles } from "./file_set.ts";
import type { FileSourceOptions } from "./definition.ts";

export const driver: SourceDriver<FileSourceOptions> = {
  check({ path }) {
    try {
      const isEmpty = matchingFiles(path).length === 0;
      return Promise.resolve(isEmpty ? [`No file matches "${path}" yet`] : []);
    } catch (error) {
      return Promise.reject(diskError(`read "${path}"`, error));
    }
  },
  open: (options, stage) => ({ read: (start) => read(options, start, stage) }),
};

async function* read(
  options: FileSourceOptions,
  { cursor = "", signal }: ReadStart,
  stage: StageContext,
): AsyncGenerator<readonly CursorRecord[]> {
  const { path, follow } = options;
  try {
    using files = new FileSet(options, cursor, stage);
    do {
      let isIdle = true;
      for await (const records of files.read(systemClock.monotonicMs())) {
        if (signal.aborted) return;
        if (records.length === 0) continue;
        isIdle = false;
        yield records;
      }
      if (!follow && files.size === 0) throw new Error("no file matches");
      if (isIdle) yield [];
      const pauseMs = (isIdle ? filePollMs : 0) + files.size * pollMsPerFile;
      if (follow) await pause(pauseMs, signal);
      else stage.log.info("Files read to their end", { path });
    } while (follow && !signal.aborted);
  } catch (error) {
    throw diskError(`read "${path}"`, error);
  }
  // If the reader ended, the host would start it again.
  if (signal.aborted) return;
  await new Promise((resolve) => signal.addEventListener("abort", resolve));
}

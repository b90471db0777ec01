/** Reads files once, or follows them. It polls, because network file systems report no changes. */
import { systemClock } from "../../../base/clock.ts";
import { messageOf } from "../../../base/errors.ts";
import { pause } from "../../../base/pause.ts";
import type {
  ReadEvent,
  ReadStart,
  SourceDriver,
  StageContext,
} from "../../contract.ts";
import { fileHoldPollMs, filePollMs, pollMsPerFile } from "../../limits.ts";
import type { FileSourceOptions } from "./definition.ts";
import { diskError } from "./disk.ts";
import { FileSet, matchingFiles } from "./file_set.ts";

export const driver: SourceDriver<FileSourceOptions> = {
  async check({ path }) {
    try {
      const isEmpty = (await matchingFiles(path)).length === 0;
      return isEmpty ? [`No file matches "${path}" yet`] : [];
    } catch (error) {
      throw diskError(`read "${path}"`, error);
    }
  },
  open: (options, stage) => ({ read: (start) => read(options, start, stage) }),
};

async function* read(
  options: FileSourceOptions,
  { cursor = "", signal }: ReadStart,
  stage: StageContext,
): AsyncGenerator<ReadEvent> {
  const { path, follow } = options;
  try {
    using files = new FileSet(options, cursor, stage);
    await using _holder = follow ? holdNewFiles(files, stage) : undefined;
    do {
      let isIdle = true;
      for await (const event of files.read(systemClock.monotonicMs())) {
        if (signal.aborted) return;
        isIdle = false;
        yield event;
      }
      if (!follow && files.size === 0) throw new Error("no file matches");
      if (isIdle) yield { kind: "idle" };
      const pauseMs = (isIdle ? filePollMs : 0) + files.size * pollMsPerFile;
      if (files.isDone) stage.log.info("Files read to their end", { path });
      else await pause(pauseMs, signal);
    } while (!files.isDone && !signal.aborted);
  } catch (error) {
    throw diskError(`read "${path}"`, error);
  }
  // If the reader ended, the host would start it again.
  if (signal.aborted) return;
  await new Promise((resolve) => signal.addEventListener("abort", resolve));
}

/** Looks for new files until it is disposed. Under backpressure, the reader itself does not run. */
function holdNewFiles(files: FileSet, { log }: StageContext): AsyncDisposable {
  const stop = new AbortController();
  const running = (async () => {
    let lastError = "";
    for (;;) {
      await pause(fileHoldPollMs + files.size * pollMsPerFile, stop.signal);
      if (stop.signal.aborted) return;
      const error = await files.holdNewFiles().then(() => "", messageOf);
      if (error !== "" && error !== lastError) {
        log.warn("New files not opened: a rotation can lose them", { error });
      }
      lastError = error;
    }
  })();
  return {
    [Symbol.asyncDispose]() {
      stop.abort();
      return running;
    },
  };
}

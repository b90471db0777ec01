/** Repeats the request for a page after a temporary failure. No row of the page has gone on by then, so none repeats. */
import type { Log } from "../../base/log.ts";
import { pause } from "../../base/pause.ts";
import { Busy, LostConnection } from "./download.ts";
import {
  downloadFirstPauseMsMax,
  downloadHeldPageBytes,
  downloadPageAttempts,
} from "./limits.ts";
import type { Stream } from "./stream_bytes.ts";

/** The first pause between them, if the server names none. Each further one is twice as long. */
const downloadPagePauseMs = 1_000;
/** Longest such pause that gets no warning. */
const downloadQuietPauseMs = 5_000;

/** Waits once, if the server names a short pause. After that, the run decides how long it waits. */
export async function firstPage(
  get: () => Promise<Stream>,
  signal: AbortSignal,
): Promise<Stream> {
  try {
    return await get();
  } catch (error) {
    const ms = error instanceof Busy ? error.afterMs : 0;
    if (ms === 0 || ms > downloadFirstPauseMsMax) throw error;
    await pause(ms, signal);
    signal.throwIfAborted();
    return await get();
  }
}

export async function laterPage(
  get: () => Promise<Stream>,
  log: Log,
  signal: AbortSignal,
): Promise<Stream> {
  for (let attempt = 1;; attempt++) {
    try {
      return await readAhead(await get());
    } catch (error) {
      const mayPass = error instanceof Busy || error instanceof LostConnection;
      if (!mayPass || attempt >= downloadPageAttempts) throw error;
      const ms = error instanceof Busy && error.afterMs ||
        downloadPagePauseMs * 2 ** (attempt - 1);
      if (ms > downloadQuietPauseMs) {
        log.warn("The next page must wait", {
          reason: error.message,
          seconds: Math.ceil(ms / 1_000),
        });
      }
      await pause(ms, signal);
      signal.throwIfAborted();
    }
  }
}

async function readAhead(stream: Stream): Promise<Stream> {
  const chunks: Uint8Array[] = [];
  for (let size = 0; size < downloadHeldPageBytes;) {
    const chunk = await stream.read();
    if (!chunk) break;
    chunks.push(chunk);
    size += chunk.length;
  }
  return { ...stream, read: async () => chunks.shift() ?? await stream.read() };
}

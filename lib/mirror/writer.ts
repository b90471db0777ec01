/**
 * The writer of a mirror. It never blames a record, because a dead letter would leave a wrong copy that
 * looks healthy. Every error stops the stage at its batch, and the stage tries again until the target
 * is mended.
 */
import { abortable } from "../base/abortable.ts";
import { Code, ConveyorError, messageOf } from "../base/errors.ts";
import { inTime } from "../base/pause.ts";
import type { Writer } from "../connector/contract.ts";
import type { BatchView } from "../data/batch_view.ts";
import { mirrorStop } from "./stops.ts";

/** A connection with what it knows about the target. After an error it is closed. */
export interface MirrorSession {
  /** Resolves when all records are durable. Some of them may have been written before. */
  write(batch: BatchView, timeoutMs: number): Promise<void>;
  /**
   * Describes a running step whose time grows with a table: `truncating table "t"`. Such a step goes
   * on after the timeout, and the retry waits for it.
   */
  readonly longStep?: string | undefined;
  /** Is called if a write gets no answer in time. The server may still carry it out. */
  onTimeout?(): void;
  close(): void | Promise<void>;
}

/** `server` names the server in errors. The writer closes `history`. */
export function mirrorWriter(
  server: string,
  history: { close(): Promise<void> },
  open: () => MirrorSession,
): Writer {
  let session: MirrorSession | undefined;
  let running: Promise<unknown> = Promise.resolve();
  const close = async (closed = session): Promise<void> => {
    if (closed === session) {
      session = undefined;
      running = Promise.resolve();
    }
    await closed?.close();
  };
  return {
    write: async (batch, { timeoutMs, signal }) => {
      const own = session ??= open();
      const waiting = new AbortController();
      const writing = running = running.then(async () => {
        if (!waiting.signal.aborted) await own.write(batch, timeoutMs);
        return true;
      });
      try {
        if (await inTime(timeoutMs, abortable(writing, signal))) return [];
      } catch (error) {
        await close(own);
        const isOutage = error instanceof ConveyorError &&
          error.code === Code.Unavailable;
        throw isOutage ? error : mirrorStop(messageOf(error), error);
      } finally {
        waiting.abort();
      }
      if (own.longStep) {
        throw new ConveyorError(
          Code.Unavailable,
          `${server} is still ${own.longStep}`,
        );
      }
      own.onTimeout?.();
      await close(own);
      throw new ConveyorError(
        batch.count > 1 ? Code.DeadlineExceeded : Code.Unavailable,
        `${server} did not answer within ${timeoutMs} ms`,
      );
    },
    close: async () => void await Promise.all([close(), history.close()]),
  };
}

/**
 * The writer of a mirror. It never blames a record, because a dead letter would leave a wrong copy that
 * looks healthy. Every error stops the stage at its batch, and the stage tries again until the target
 * is mended.
 */
import { abortable } from "../base/abortable.ts";
import { Code, ConveyorError, messageOf } from "../base/errors.ts";
import { inTime } from "../base/pause.ts";
import type { StageName, TableName, Writer } from "../connector/contract.ts";
import type { BatchView } from "../data/batch_view.ts";
import type { ChangeReader } from "../data/table_change.ts";
import { shownKeyBytesMax } from "../records/limits.ts";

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

/** The way out if a record can never pass. A request to copy again would wait behind it. */
export const startOver =
  'Delete the pipeline, apply it again, and run "conveyor recopy" for it';

/** For `apply`, if the source has run and the target has none of its tables. */
export function missedCopyWarning({ pipelineId }: StageName): string {
  return `The target has none of the tables, and the source does not repeat a copy that it has made. Run: conveyor recopy ${pipelineId}`;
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

/** The error that stops a mirror, and that makes `apply` refuse it. */
export function mirrorStop(message: string, cause?: unknown): ConveyorError {
  return new ConveyorError(Code.FailedPrecondition, message, { cause });
}

/** Stops at record `i`. `reason` ends with the way out. */
export function refusedChange(
  batch: BatchView,
  i: number,
  table: TableName,
  reason: string,
): ConveyorError {
  const key = batch.key(i);
  const shown = new TextDecoder().decode(key.subarray(0, shownKeyBytesMax)) +
    (key.length > shownKeyBytesMax ? "…" : "");
  return mirrorStop(
    `The mirror stops at a change of table ${tableLabel(table)}${
      shown && ` with the key ${shown}`
    }: ${reason}`,
  );
}

/** Moves `changes` to record `i`. Stops if the record has lost its position or its table. */
export function readChange(
  changes: ChangeReader,
  batch: BatchView,
  i: number,
): void {
  if (changes.read(i)) return;
  throw mirrorStop(
    `The mirror stops at a record of the type ${
      JSON.stringify(batch.recordType(i))
    }, which lacks the metadata "conveyor.position" or "conveyor.table". ` +
      "Let each service before the mirror keep the metadata",
  );
}

export function tableLabel({ schema, name }: TableName): string {
  return JSON.stringify(`${schema}.${name}`);
}

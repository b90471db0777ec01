/**
 * A sink that gives each batch a session of its own: a connection with its state. A session that
 * fails is closed and never used again, so a write that timed out cannot disturb its retry. There
 * are at most as many sessions as the stage has lanes.
 */
import type { Record } from "../../../proto/messages/common.ts";
import { abortable } from "../../base/abortable.ts";
import { Code, ConveyorError } from "../../base/errors.ts";
import { inTime } from "../../base/pause.ts";
import type { OpenSink } from "../record_contract.ts";
import { notTried } from "../kit/record_order.ts";
import { writeTimeoutMs } from "./sink_requests.ts";

export interface Session {
  /** Throws if the server is at fault. Records that are not settled by then are sent again. */
  write(batch: SessionBatch): Promise<void>;
  /** Cuts the connection, which also ends a write. */
  close(): void | Promise<void>;
}

export interface SessionBatch {
  readonly records: readonly Record[];
  /** The session is closed if the write takes longer. */
  readonly timeoutMs: number;
  /** Reports that the record at this index is durable, or that it can never be written. */
  settle(at: number, refusal?: Error): void;
}

/** `server` names the server in errors. */
export function sessionSink(server: string, open: () => Session): OpenSink {
  const idle: Session[] = [];
  const all = new Set<Session>();
  return {
    writeBatch: async (records, context) => {
      const session = idle.pop() ?? open();
      all.add(session);
      const results = new Array<Error | typeof notTried | undefined>(
        records.length,
      ).fill(notTried);
      const timeoutMs = writeTimeoutMs(context);
      try {
        const writing = session.write({
          records,
          timeoutMs,
          settle: (at, refusal) => void (results[at] = refusal),
        });
        await answerOf(server, timeoutMs, abortable(writing, context.signal));
        idle.push(session);
      } catch (error) {
        all.delete(session);
        await session.close();
        if (results.every((result) => result === notTried)) throw error;
      }
      return results;
    },
    close: async () => {
      await Promise.all(Array.from(all, (session) => session.close()));
    },
  };
}

/** Resolves with the result of `work`. Rejects with Unavailable if that takes longer than `ms`. */
export async function answerOf<T>(
  server: string,
  ms: number,
  work: Promise<T>,
): Promise<T> {
  const answer = await inTime(ms, work.then((value) => ({ value })));
  if (answer) return answer.value;
  throw new ConveyorError(
    Code.Unavailable,
    `${server} did not answer within ${ms} ms`,
  );
}

/**
 * A sink that gives each batch a session of its own: a connection with its state. A session that
 * fails is closed and never used again, so a write that timed out cannot disturb its retry. There
 * are at most as many sessions as the stage has lanes.
 */
import { abortable } from "../../base/abortable.ts";
import { Code, ConveyorError } from "../../base/errors.ts";
import { inTime } from "../../base/pause.ts";
import type { BatchView } from "../../data/batch_view.ts";
import type { Failure, Writer } from "../contract.ts";
import { failureAt } from "./write_encoded.ts";

export interface Session {
  /**
   * Resolves when each record is durable or refused. Throws if the server is at fault. Records that
   * are not settled by then are sent again.
   */
  write(batch: BatchView, call: SessionCall): Promise<void>;
  /** Cuts the connection, which also ends a write. */
  close(): void | Promise<void>;
}

export interface SessionCall {
  /** The session is closed if the write takes longer. */
  readonly timeoutMs: number;
  /** Reports that record `i` is durable already, or that it can never be written. */
  settle(i: number, refusal?: Error): void;
}

/**
 * `server` names the server in errors. `lateCode` is the code for several records that took too long.
 * With DeadlineExceeded, the stage sends them again in halves.
 */
export function sessionWriter(
  server: string,
  open: () => Session,
  lateCode: Code = Code.Unavailable,
): Writer {
  const idle: Session[] = [];
  const all = new Set<Session>();
  return {
    write: async (batch, { timeoutMs, signal }) => {
      const session = idle.pop() ?? open();
      all.add(session);
      const settled = new Uint8Array(batch.count);
      const refusals: Failure[] = [];
      const settle = (i: number, refusal?: Error): void => {
        settled[i] = 1;
        if (refusal) refusals.push(failureAt(i, refusal));
      };
      try {
        const writing = session.write(batch, { timeoutMs, settle });
        const code = batch.count > 1 ? lateCode : Code.Unavailable;
        await answerOf(server, timeoutMs, abortable(writing, signal), code);
        idle.push(session);
        return refusals;
      } catch (error) {
        all.delete(session);
        await session.close();
        if (!settled.includes(1)) throw error;
        const rest = [...settled.keys()].filter((i) => !settled[i]);
        return refusals.concat(rest.map((i) => failureAt(i)));
      }
    },
    close: async () => {
      await Promise.all(Array.from(all, (session) => session.close()));
    },
  };
}

/** Resolves with the result of `work`. Rejects with `code` if that takes longer than `ms`. */
export async function answerOf<T>(
  server: string,
  ms: number,
  work: Promise<T>,
  code: Code = Code.Unavailable,
): Promise<T> {
  const answer = await inTime(ms, work.then((value) => ({ value })));
  if (answer) return answer.value;
  throw new ConveyorError(
    code,
    `${server} did not answer within ${ms} ms`,
  );
}

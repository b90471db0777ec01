/** A sink that gives each batch one of its sessions, and a time for the answer. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { inTime } from "../../../base/pause.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import type { Failure, WriteCall, Writer } from "../contract/contract.ts";
import { failureAt } from "../sink/write_encoded.ts";
import { type Connections, ownSessions } from "./pool.ts";
import type { Pulse } from "./pulse.ts";

export interface Session {
  /**
   * Resolves when each record is durable or refused. Throws if the server is at fault. Records that
   * are not settled by then are sent again.
   */
  write(batch: BatchView, call: SessionCall): Promise<void>;
  /** Cuts the connection, which also ends a write. */
  close(): void | Promise<void>;
}

export interface SessionCall
  extends Pick<WriteCall, "checkLease" | "lostAnswer"> {
  /** The session is closed if the write takes longer. */
  readonly timeoutMs: number;
  /** Aborts when the write has failed, for work that it has on further connections. */
  readonly signal: AbortSignal;
  /** Reports that these records are durable already. The list must not change afterwards. */
  written(indexes: Iterable<number>): void;
  /** Reports that record `i` can never be written. */
  refuse(i: number, refusal: Error): void;
}

/** `server` names the server in errors. */
export function sessionWriter(server: string, open: () => Session): Writer {
  const sessions = ownSessions(server, open);
  return {
    write: sessionWrite(sessions, (session) => session),
    close: () => sessions.close(),
  };
}

/**
 * The `write` of such a writer, for connections that it does not own. `lateCode` is the code for records
 * that took too long. With DeadlineExceeded, the stage sends them again in halves.
 */
export function sessionWrite<Connection>(
  connections: Connections<Connection>,
  sessionOn: (connection: Connection) => Pick<Session, "write">,
  lateCode?: Code,
): Writer["write"] {
  return async (batch, call) => {
    const { timeoutMs, signal, checkLease, lostAnswer, pulse } = call;
    const settled: Iterable<number>[] = [];
    const refusals: Failure[] = [];
    const failing = new AbortController();
    const reports: Omit<SessionCall, "timeoutMs"> = {
      signal: failing.signal,
      checkLease,
      lostAnswer,
      written: (indexes) => void settled.push(indexes),
      refuse: (i, refusal) => {
        settled.push([i]);
        refusals.push(failureAt(i, refusal));
      },
    };
    try {
      await connections.use(
        (connection, loan) =>
          sessionOn(connection).write(batch, { ...reports, ...loan }),
        { timeoutMs, signal, lateCode, pulse },
      );
      return refusals;
    } catch (error) {
      failing.abort(error);
      const done = new Set(settled.flatMap((indexes) => [...indexes]));
      if (done.size === 0) throw error;
      call.cutShort?.(error);
      const rest = [...Array(batch.count).keys()].filter((i) => !done.has(i));
      return refusals.concat(rest.map((i) => failureAt(i)));
    }
  };
}

/** Resolves with the result of `work`. Rejects with `code` if that takes longer than `ms`, or `pulse` rests so long. */
export async function answerOf<T>(
  server: string,
  ms: number,
  work: Promise<T>,
  code: Code = Code.Unavailable,
  pulse?: Pulse,
): Promise<T> {
  const boxed = work.then((value) => ({ value }));
  const answer = await (pulse ? pulse.inTime(ms, boxed) : inTime(ms, boxed));
  if (answer) return answer.value;
  throw new ConveyorError(
    code,
    `${server} did not answer within ${ms} ms`,
  );
}

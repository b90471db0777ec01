/**
 * The writer of a mirror. It never blames a record, because a dead letter would leave a wrong copy that
 * looks healthy. Every error stops the stage at its batch, and the stage tries again until the target
 * is mended. If only one table must wait, the batch runs again without it.
 */
import { abortable } from "../../../base/abortable.ts";
import { systemClock } from "../../../base/clock.ts";
import {
  Code,
  ConveyorError,
  hasCode,
  messageOf,
} from "../../../base/errors.ts";
import { inTime } from "../../../base/pause.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import type { StageContext, Writer } from "../contract/contract.ts";
import { ChangeReader } from "./changes/change_reader.ts";
import { withBlocks } from "./copied_blocks.ts";
import { MirrorEngine } from "./engine.ts";
import { History } from "./history.ts";
import { LaneFailure } from "./lanes.ts";
import type { MirrorOptions } from "./options.ts";
import { MirrorSession } from "./session.ts";
import { mirrorStop, Overtaken, TableWait } from "./stops.ts";
import type { MirrorTarget } from "./target.ts";
import { TargetLead } from "./target_lead.ts";
import { Waits } from "./waits.ts";
import { WholeTransactions } from "./whole/whole_transactions.ts";

/** After an error among tables that it writes at the same time, a mirror writes one table at a time for this long. */
const mirrorInTurnMs = 60_000;

/** The engine of one connection, or what stands before it. */
type Engine = Pick<MirrorEngine, "session" | "target" | "write">;

/** `connect` is called again after each error. */
export function mirrorWriter(
  options: MirrorOptions,
  stage: StageContext,
  connect: (session: MirrorSession) => MirrorTarget,
): Writer {
  const history = new History(stage), waits = new Waits(stage);
  const lead = new TargetLead(stage);
  let inTurnUntilMs = 0;
  const open = (): Engine => {
    const session = new MirrorSession(options, stage, history, waits, lead);
    session.inTurnUntilMs = inTurnUntilMs;
    const target = connect(session), plain = new MirrorEngine(session, target);
    const next = target.pendingTransaction
      ? new WholeTransactions(plain, target.pendingTransaction)
      : plain;
    return { session, target, write: withBlocks(plain, next.write.bind(next)) };
  };
  let engine: Engine | undefined;
  let running: Promise<unknown> = Promise.resolve();
  const close = async (closed = engine): Promise<void> => {
    if (closed === engine) {
      engine = undefined;
      running = Promise.resolve();
    }
    await closed?.target.close();
  };
  const writer: Writer = {
    write: async (batch, call) => {
      const { timeoutMs, signal } = call, isNew = !engine;
      const own = engine ??= open();
      const waiting = new AbortController();
      const writing = running = running.then<boolean>(async () => {
        if (!waiting.signal.aborted) await own.write(batch, timeoutMs);
        return true;
      });
      const startMs = systemClock.monotonicMs();
      try {
        if (await whileWorking(own, abortable(writing, signal), timeoutMs)) {
          return [];
        }
      } catch (error) {
        await close(own);
        if (error instanceof LaneFailure) {
          inTurnUntilMs = systemClock.monotonicMs() + mirrorInTurnMs;
          stage.log.info("Writing one table at a time after an error", {
            reason: error.message,
          });
        }
        // A new session has a new fence, which a router that was frozen must not get.
        if (
          error instanceof TableWait || error instanceof LaneFailure ||
          error instanceof Overtaken && !isNew
        ) {
          await call.checkLease?.();
          // The notices of two origins would take a table's wait from each other for ever.
          for (const part of byOrigin(batch)) await writer.write(part, call);
          return [];
        }
        const isOutage = hasCode(error, Code.Unavailable);
        if (!isOutage) throw mirrorStop(messageOf(error), error);
        // If the time has started again, the server can be the first to end a statement.
        const isLate = systemClock.monotonicMs() - startMs > timeoutMs;
        throw isLate && batch.count > 1
          ? new ConveyorError(Code.DeadlineExceeded, messageOf(error))
          : error;
      } finally {
        waiting.abort();
      }
      const { session: { longStep }, target: { serverName } } = own;
      if (longStep) {
        throw new ConveyorError(
          Code.Unavailable,
          `${serverName} is still ${longStep}`,
        );
      }
      own.target.onTimeout?.();
      await close(own);
      throw new ConveyorError(
        batch.count > 1 ? Code.DeadlineExceeded : Code.Unavailable,
        `${serverName} did not answer within ${timeoutMs} ms`,
      );
    },
    close: async () =>
      void await Promise.all([close(), history.close(), waits.close()]),
  };
  return writer;
}

/** Cuts a batch wherever its origin changes. */
function* byOrigin(batch: BatchView): Generator<BatchView> {
  const reader = new ChangeReader(batch);
  let from = 0, origin: string | undefined;
  for (let i = 0; i < batch.count && reader.read(i); i++) {
    if (i > 0 && reader.table.origin !== origin) {
      yield batch.slice(from, i);
      from = i;
    }
    origin = reader.table.origin;
  }
  yield from === 0 ? batch : batch.slice(from, batch.count);
}

/** False after `timeoutMs` without progress. One statement of a long step can take hours, so the server is asked. */
async function whileWorking(
  { session, target }: Engine,
  writing: Promise<boolean>,
  timeoutMs: number,
): Promise<boolean> {
  const { pulse, stage } = session;
  while (!await pulse.inTime(timeoutMs, writing, stage.pulse)) {
    if (!session.longStep || !target.isWorking) return false;
    const askedMs = systemClock.monotonicMs();
    stage.pulse?.note();
    const answer = Promise.race([writing, target.isWorking()]);
    if (!await inTime(timeoutMs, answer) && !pulse.hasNotedSince(askedMs)) {
      return false;
    }
    stage.pulse?.note();
  }
  return true;
}

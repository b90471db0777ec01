/** Watches the partitions and the skipped input of a source in its Worker, so that the router need not ask. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { inTime } from "../../../base/pause.ts";
import { Rounds } from "../../../base/rounds.ts";
import type { Reader } from "../../../connectors/shared/contract/contract.ts";
import { callTimeoutMs } from "../../../core/net/limits.ts";
import { partitionsLookMs } from "../limits.ts";
import type { SourceState } from "./worker_calls.ts";

/** For all sources of this thread. */
const threadRounds = new Rounds(partitionsLookMs);

export interface WatchedSource extends Pick<Reader, "partitions"> {
  readonly name: string;
  readonly skipped: () => string | undefined;
}

/** Resolves with the first state that differs from `known`. Rejects if the server fails or does not answer. */
export async function changedState(
  { name, partitions, skipped }: WatchedSource,
  known: SourceState,
  signal: AbortSignal,
  rounds: Rounds = threadRounds,
): Promise<SourceState> {
  for (;;) {
    await rounds.until(
      () => !!partitions || skipped() !== known.skipped,
      signal,
    );
    signal.throwIfAborted();
    const sharing = partitions
      ? await inTime(callTimeoutMs, Promise.resolve(partitions()))
      : known.sharing;
    if (sharing === undefined) throw connectorTimeout(name, callTimeoutMs);
    const state = { sharing, skipped: skipped() };
    if (sharing !== known.sharing || state.skipped !== known.skipped) {
      return state;
    }
  }
}

export function connectorTimeout(name: string, ms: number): ConveyorError {
  return new ConveyorError(
    Code.DeadlineExceeded,
    `Connector ${name} did not answer within ${ms} ms`,
  );
}

/** Stores the last turn of each pushed partition as a checkpoint, which routers of all versions replicate. */
import type {
  NoteTurnRequest,
  NoteTurnResponse,
  StoredTurn,
} from "../../../proto/messages/checkpoint.ts";
import { codecNamed } from "../../../proto/schema.ts";
import { systemClock } from "../../base/clock.ts";
import { Code, hasCode } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { withTimeout } from "../../base/pause.ts";
import { digest } from "../../connector/digest.ts";
import type { ReplicatedState } from "../../metadata/consensus/replicated_state.ts";
import { noCheckpoint } from "../../metadata/state/checkpoints.ts";
import { sequenceAfter } from "../../metadata/state/position_page.ts";
import type { State } from "../../metadata/state/state.ts";
import {
  restoreDoubtMs,
  turnCheckpointsMax,
  turnNoteTimeoutMs,
} from "../limits.ts";
import {
  answerOf,
  countsFreshEvents,
  type PartitionPast,
  turnAfter,
} from "./turn_decision.ts";

/** Begins the service ids of these checkpoints. */
export const turnKeysPrefix = "conveyor-turns/";

/** Its checkpoint gets a new id whenever the cluster goes on from a disk that may be restored, or from another cluster's backup. */
const restoreKey = `${turnKeysPrefix}restore`;

const codec = codecNamed<StoredTurn>("conveyor.checkpoint.StoredTurn");

export class StoredTurns {
  readonly #replicated: ReplicatedState;
  readonly #clusterId: () => string;

  /** A recovery changes the result of `clusterId` while the router runs. */
  constructor(replicated: ReplicatedState, clusterId: () => string) {
    this.#replicated = replicated;
    this.#clusterId = clusterId;
  }

  /** Implements `FlowPorts.noteTurn`. */
  readonly note = (
    request: NoteTurnRequest,
  ): Promise<NoteTurnResponse | undefined> =>
    withTimeout(
      this.#replicated.timeoutMs(turnNoteTimeoutMs),
      async (signal) => {
        // The client chooses the length of its id.
        const short = { ...request, producer: digest([request.producer]) };
        for (;;) {
          try {
            return await this.#store(short, signal);
          } catch (error) {
            // Aborted means that another note was stored first.
            if (signal.aborted || !hasCode(error, Code.Aborted)) throw error;
          }
        }
      },
    );

  async #store(
    request: NoteTurnRequest,
    signal: AbortSignal,
  ): Promise<NoteTurnResponse | undefined> {
    const { sourceId, partition } = request;
    const { checkpoints, offsets, partitionHolds } = await this.#replicated
      .upToDate(signal);
    const serviceId = keyOf(sourceId, partition);
    const stored = checkpoints.get(serviceId);
    const last = stored && codec.decode(stored.data);
    const committed = offsets.get(sourceId, partition);
    const next = committed ? sequenceAfter(committed.offset) : 0n;
    const restore = checkpoints.get(restoreKey);
    const past: PartitionPast = {
      last,
      next,
      epoch: partitionHolds.get(sourceId, partition)?.epoch ?? 0,
      clusterId: this.#clusterId() + (restore?.checkpointId ?? ""),
      mayLackTurn: restore !== undefined &&
        systemClock.nowMs() - restore.createdAtMs < restoreDoubtMs,
    };
    const turn = turnAfter(request, past);
    const answer = turn && answerOf(request, past, turn);
    const hasRoom = stored || checkpoints.size < turnCheckpointsMax;
    if (turn === undefined || turn === last || !hasRoom) return answer;
    await this.#replicated.change(`note a producer of source "${sourceId}"`, {
      saveCheckpoint: {
        serviceId,
        checkpointId: crypto.randomUUID(),
        data: codec.encode(turn),
        replaces: stored?.checkpointId ?? noCheckpoint,
      },
    }, signal);
    return answer;
  }
}

/** Notes that turns may be missing, so the next producer of each partition gets a warning. */
export async function noteRestore(
  replicated: ReplicatedState,
  signal: AbortSignal,
): Promise<void> {
  await replicated.change("note a restored state", {
    saveCheckpoint: {
      serviceId: restoreKey,
      checkpointId: crypto.randomUUID(),
    },
  }, signal).catch((error) =>
    log.warn(
      "The state may be restored, so the numbers that producers are offered may have been used",
      { error },
    )
  );
}

/** True if the partition belongs to a producer that reads a log. It would skip each number that a fresh event takes. */
export function isOfLog(
  { checkpoints }: Pick<State, "checkpoints">,
  name: string,
  partition: number,
): boolean {
  const stored = checkpoints.get(keyOf(name, partition));
  return stored !== undefined && codec.decode(stored.data).replays;
}

/** A partition whose offset counts fresh events. Undefined if a log has its own partition beside them. */
export function partitionOfFreshEvents(
  { checkpoints, partitionHolds }: Pick<
    State,
    "checkpoints" | "partitionHolds"
  >,
  name: string,
): number | undefined {
  const prefix = prefixOf(name);
  let found: number | undefined;
  for (const { serviceId, data } of checkpoints.under(prefix)) {
    const last = codec.decode(data);
    const partition = Number(serviceId.slice(prefix.length));
    const epoch = partitionHolds.get(name, partition)?.epoch ?? 0;
    if (countsFreshEvents({ last, epoch })) found ??= partition;
    else if (last.replays) return undefined;
  }
  return found;
}

function keyOf(name: string, partition: number): string {
  return `${prefixOf(name)}${partition}`;
}

function prefixOf(name: string): string {
  return `${turnKeysPrefix}${digest([name])}/`;
}

/**
 * Moves the dead letters of a router to other routers, before its removal or a scale-down. A dead letter is deleted only
 * after another router has it on disk. So a kill at any point leaves it on one router or on both. It keeps
 * its id, and a repeated move stores it once.
 */
import type { MovedDeadLetters } from "../../../proto/messages/dead_letters.ts";
import { lettersService } from "../../../proto/services.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  hasCode,
  messageOf,
  UnansweredError,
} from "../../base/errors.ts";
import { KeyedMutex } from "../../base/keyed_mutex.ts";
import { timeoutMsMax } from "../../base/limits.ts";
import { log } from "../../base/log.ts";
import { inTime, withTimeout } from "../../base/pause.ts";
import { timestampOf } from "../../base/wire_time.ts";
import type { ReplicatedState } from "../../core/cluster/consensus/replicated_state.ts";
import type { NodeIdentity } from "../../core/cluster/store/store.ts";
import type { KvDeadLetters } from "../../core/dead_letters/kv_dead_letters.ts";
import type { IndexedLetter } from "../../core/dead_letters/letter_index.ts";
import { wholeLetter } from "../../core/dead_letters/letter_message.ts";
import { portions } from "../../core/dead_letters/letter_reader.ts";
import { lettersAtOnceMax } from "../../core/limits.ts";
import type { Peers } from "../hosting/placement/peers.ts";
import type { LetterCounts } from "./letter_counts.ts";
import { lettersText } from "./letter_reports.ts";
import { lettersOnlyAt } from "./orphan_lots.ts";

/** Time for the removal of a router after its dead letters have moved. It stores no new ones meanwhile. */
const leavingShutMs = 15_000;
/** Time for a stopping router to hand over its dead letters after the drain timeout, and the part that is kept for its last call. */
const handOverMs = 10_000;
const lastMoveMs = 2_000;

const { keep, move } = lettersService.methods;

export interface LetterMoverParts {
  readonly nodeId: number;
  readonly replicated: ReplicatedState;
  readonly store: { readonly identity: NodeIdentity };
  readonly peers: Peers;
  readonly letters: KvDeadLetters;
  readonly counts: LetterCounts;
}

export class LetterMover {
  readonly #parts: LetterMoverParts;
  /** A repeated call waits for the dead letters that the first call is moving. */
  readonly #steps = new KeyedMutex();

  constructor(parts: LetterMoverParts) {
    this.#parts = parts;
  }

  /** Empties any router. FailedPrecondition if dead letters stay on it. */
  async *move(
    nodeId: number,
    signal: AbortSignal,
  ): AsyncGenerator<MovedDeadLetters, void, void> {
    if (nodeId === this.#parts.nodeId) {
      return yield* this.#moveOwn(this.#targets(), signal);
    }
    try {
      yield* this.#parts.peers.stream(
        nodeId,
        move,
        { nodeId: BigInt(nodeId) },
        signal,
      );
    } catch (error) {
      if (signal.aborted || hasCode(error, Code.FailedPrecondition)) {
        throw error;
      }
      await this.#requireNone(nodeId, asConveyorError(error), signal);
    }
  }

  /**
   * The step of a stopping router that may never return. Voters get the dead letters, because other routers
   * may be stopping too. Dead letters that cannot move in time stay here, and keep this router a member.
   * `spareMs` is the time that the drain has not used.
   */
  async handOver(spareMs: number): Promise<void> {
    const ms = Math.min(handOverMs + Math.max(0, spareMs), timeoutMsMax);
    const { letters, peers, counts } = this.#parts;
    const targets = this.#targets().sort((a, b) =>
      Number(peers.voters.includes(b)) - Number(peers.voters.includes(a)) ||
      (counts.of(a) ?? 0) - (counts.of(b) ?? 0)
    );
    const move = async (signal: AbortSignal): Promise<string> => {
      // A call that is cut off can leave its dead letters on both routers, so the last one gets time.
      const lastCallAtMs = performance.now() + ms - lastMoveMs;
      let moved = 0n;
      for await (const { count } of this.#moveOwn(targets, signal)) {
        moved += count;
        if (performance.now() > lastCallAtMs) return "the time to stop is up";
      }
      if (moved > 0n) {
        log.info("Dead letters handed over", { letters: Number(moved) });
      }
      return "";
    };
    const reason = await inTime(ms, withTimeout(ms, move))
      .catch(messageOf) ?? "the time to stop is up";
    if (letters.count === 0) return;
    log.warn(
      "Stopping with dead letters: the router stays a member until it runs again",
      { letters: letters.count, reason },
    );
  }

  /** The step before a removal. With `mayLose`, the dead letters that cannot move are given up. */
  async vacate(
    nodeId: number,
    mayLose: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    try {
      for await (const _ of this.move(nodeId, signal));
    } catch (error) {
      if (!mayLose || !hasCode(error, Code.FailedPrecondition)) throw error;
      log.warn("Giving up dead letters", { reason: messageOf(error) });
    }
  }

  /** The step after a removal. If it fails, the leader repeats it by itself. */
  removed(): Promise<void> {
    return this.#parts.counts.reportRemoved().catch(() => {});
  }

  /** The newest router comes first, because it is the last to be replaced. */
  #targets(): number[] {
    const { live, members } = this.#parts.peers;
    return live.filter((id) => members.includes(id)).sort((a, b) => b - a);
  }

  async *#moveOwn(
    targets: number[],
    signal: AbortSignal,
  ): AsyncGenerator<MovedDeadLetters, void, void> {
    const { nodeId, letters, counts } = this.#parts;
    let reason = "they are in a replay; wait for its end";
    try {
      await letters.shut(leavingShutMs);
      for await (const slice of letters.slices()) {
        for (const some of portions(slice, lettersAtOnceMax)) {
          let count = 0n;
          await this.#steps.run([""], async () => {
            count = await this.#moveSome(some, targets, signal);
          });
          if (count > 0n) yield { nodeId: BigInt(targets[0]!), count };
        }
      }
      await letters.expiry.removeExpired();
    } catch (error) {
      reason = messageOf(error);
    }
    if (letters.count === 0) return await counts.report();
    // The router stays, so its stages must go on.
    await letters.shut(0);
    throw staying(nodeId, letters.count, reason);
  }

  /** Resolves with the number of moved dead letters. */
  async #moveSome(
    some: readonly IndexedLetter[],
    targets: number[],
    signal: AbortSignal,
  ): Promise<bigint> {
    const { letters } = this.#parts;
    const ids = some.map(({ id }) => id).filter((id) => letters.hold(id));
    if (ids.length === 0) return 0n;
    try {
      await this.#copy(ids, targets, signal);
    } catch (error) {
      for (const id of ids) letters.release(id);
      throw error;
    }
    await letters.removeMoved(ids);
    await letters.shut(leavingShutMs);
    return BigInt(ids.length);
  }

  /** Copies to the first target with room, and takes those without room or contact off the list. */
  async #copy(
    ids: readonly string[],
    targets: number[],
    signal: AbortSignal,
  ): Promise<void> {
    const read = await Array.fromAsync(this.#parts.letters.list({ ids }));
    const request = {
      letters: read.map(wholeLetter),
      expiries: read.map(({ expiresAtMs }) => timestampOf(expiresAtMs)),
    };
    let reason = "no other router is running";
    for (; targets.length > 0; targets.shift()) {
      try {
        return void await this.#parts.peers.call(targets[0]!, keep, request, {
          signal,
          timeoutMs: undefined,
        });
      } catch (error) {
        reason = `router ${targets[0]} did not take them: ${messageOf(error)}`;
        // After another error the router may have them, and a second router would get them too.
        const isUnsent = error instanceof UnansweredError &&
          error.reason === "unsent";
        if (!isUnsent && !hasCode(error, Code.ResourceExhausted)) break;
      }
    }
    throw new ConveyorError(Code.Unavailable, reason);
  }

  /** For a router that does not answer. After its removal, the holder of its spares adopts them. */
  async #requireNone(
    nodeId: number,
    { message }: ConveyorError,
    signal: AbortSignal,
  ): Promise<void> {
    const { replicated, store: { identity } } = this.#parts;
    await replicated.upToDate(signal);
    const count = lettersOnlyAt(replicated, identity.clusterId, nodeId)
      .reduce((sum, report) => sum + report.count, 0);
    if (count === 0) return;
    throw staying(
      nodeId,
      count,
      `it does not answer (${message}); start it, or give them up with "conveyor nodes remove ${nodeId} --lose-dead-letters"`,
    );
  }
}

function staying(
  nodeId: number,
  count: number,
  reason: string,
): ConveyorError {
  return new ConveyorError(
    Code.FailedPrecondition,
    `Cannot move ${lettersText(count)} away from node ${nodeId}: ${reason}`,
  );
}

/** Makes spares of this router's dead letters, and holds the spares of other routers. `spare_rules.ts` has an example. */
import type { Clock } from "../../base/clock.ts";
import { messageOf } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { pause } from "../../base/pause.ts";
import { onBeat, type Scheduler } from "../../base/scheduler.ts";
import type { Peers } from "../hosting/placement/peers.ts";
import type { ReplicatedState } from "../../core/cluster/consensus/replicated_state.ts";
import type { NodeIdentity } from "../../core/cluster/store/store.ts";
import type { ChannelPool } from "../../core/net/channel_pool.ts";
import type { KvDeadLetters } from "../../core/dead_letters/kv_dead_letters.ts";
import { letterSweepMs } from "../../core/dead_letters/letter_expiry.ts";
import { letterCountMs, spareCallBytesMax, spareRetryMs } from "../limits.ts";
import type { LetterCounts } from "./letter_counts.ts";
import { orphanOf } from "./orphan_lots.ts";
import { SpareHolder } from "./spare_holder.ts";
import { ownerStep } from "./spare_rules.ts";
import { SpareSender, type SpareSenderParts } from "./spare_sender.ts";

/** Time that an older copy of a store waits at its start for the adoption of its spares. Then it keeps its dead letters. */
const adoptionWaitMs = 5_000;

export interface LetterSparesParts {
  readonly identity: NodeIdentity;
  readonly replicated: ReplicatedState;
  readonly peers: SpareSenderParts["peers"] & Pick<Peers, "newChannels">;
  readonly letters: KvDeadLetters;
  readonly counts: LetterCounts;
  /** True if the leader removes routers by itself. It must then know of a dead letter before its record is acked. */
  readonly announces: boolean;
  readonly messageBytesMax: number;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
}

export class LetterSpares {
  readonly holder: SpareHolder;
  readonly #parts: LetterSparesParts;
  readonly #sender: SpareSender;
  readonly #channels: ChannelPool;
  readonly #closing = new AbortController();
  #running: Promise<void> | undefined;
  #expiredAtMs = -Infinity;

  constructor(parts: LetterSparesParts) {
    const { identity, letters, counts, messageBytesMax } = parts;
    this.#parts = parts;
    this.#channels = parts.peers.newChannels();
    const shared = {
      ...parts,
      spares: letters.spares,
      callBytesMax: Math.min(spareCallBytesMax, Math.ceil(messageBytesMax / 2)),
      signal: this.#closing.signal,
    };
    this.#sender = new SpareSender({
      ...shared,
      nodeId: identity.nodeId,
      channels: this.#channels,
    });
    this.holder = new SpareHolder({
      ...shared,
      storeId: letters.storeId,
      lost: counts.lost,
      afterAdoption: async () => {
        await this.#sender.flush();
        await counts.report();
      },
    });
  }

  /** No stage may run yet, and no dead letter may be listed. Waits for a majority until `signal` aborts. */
  async start(signal: AbortSignal): Promise<void> {
    const { letters, counts, announces, scheduler } = this.#parts;
    const sender = this.#sender;
    for (let isFailing = false;; isFailing = true) {
      try {
        await this.#findLot(signal);
        break;
      } catch (error) {
        if (!isFailing) warn(error);
        await pause(spareRetryMs, signal, scheduler);
        signal.throwIfAborted();
      }
    }
    letters.cluster = {
      beforeKeep: () => sender.requireHolder(),
      beforeReplace: () => sender.flush(),
      afterKeep: async (pipelineIds) => {
        await sender.flush();
        if (announces) await counts.announce(pipelineIds);
      },
      afterDelete: () => sender.flushDeletions(),
      confirmDeletions: () => sender.confirmDeletions(),
    };
    // Stale spares go before a stop can come, and a broken adoption ends before a discard can.
    await this.holder.tend().catch(warn);
    this.#running = this.#run();
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#running;
    await this.#sender.idle();
    await this.#channels.close();
  }

  /** Goes on with the lot of the last run, or else begins a new one. */
  async #findLot(signal: AbortSignal): Promise<void> {
    const { letters: { spares }, counts, replicated } = this.#parts;
    await counts.lost.upToDate();
    const place = await counts.compare();
    const orphan = () => orphanOf(replicated.state, spares.lot);
    if (place?.lot === spares.lot && !orphan()) return counts.noteSpares(place);
    if (spares.lot) {
      await counts.reportRemovedLetters();
      await this.#endOrphan(signal);
    }
    spares.lot = crypto.randomUUID();
  }

  /** If this store was taken for gone, it takes its dead letters back, or drops the adopted dead letters. */
  async #endOrphan(signal: AbortSignal): Promise<void> {
    const { letters, counts: { lost }, replicated, clock } = this.#parts;
    const untilMs = clock.monotonicMs() + adoptionWaitMs;
    for (;;) {
      const orphan = orphanOf(replicated.state, letters.spares.lot);
      if (orphan === undefined) return;
      const isWhole = letters.firstStamp > (orphan.report.stamp ?? "");
      switch (ownerStep(orphan, isWhole)) {
        case "none":
          return;
        case "take back":
          await lost.save({ ...orphan, state: "returned" }, orphan.state);
          break;
        case "wait":
          // A later adoption skips the dead letters that this router has.
          if (clock.monotonicMs() >= untilMs) return;
          await pause(letterCountMs, signal, this.#parts.scheduler);
          signal.throwIfAborted();
          break;
        case "drop adopted": {
          const dropped = await letters.spares.dropBelow(orphan.holder.below);
          if (dropped === 0) return;
          return log.info(
            "Dropped dead letters that another router has adopted",
            {
              letters: dropped,
              node: orphan.holder.nodeId,
            },
          );
        }
      }
    }
  }

  async #expireIfDue(): Promise<void> {
    const nowMs = this.#parts.clock.monotonicMs();
    if (nowMs - this.#expiredAtMs < letterSweepMs) return;
    this.#expiredAtMs = nowMs;
    await this.holder.expire();
  }

  async #run(): Promise<void> {
    const { signal } = this.#closing;
    for (let isFailing = false; !signal.aborted;) {
      this.#sender.look();
      try {
        await this.holder.tend();
        await this.#expireIfDue();
        isFailing = false;
      } catch (error) {
        if (!isFailing && !signal.aborted) warn(error);
        isFailing = true;
      }
      const pauseMs = isFailing ? spareRetryMs : letterCountMs;
      await pause(pauseMs, signal, onBeat(this.#parts.scheduler));
    }
  }
}

function warn(error: unknown): void {
  log.warn("Cannot tend the spares of dead letters, trying again", {
    reason: messageOf(error),
  });
}

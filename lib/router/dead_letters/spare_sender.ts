/**
 * Keeps the spares of this router's dead letters at one holder, and finds another holder if that one fails.
 * It works in rounds. All changes that come during a round share the next one.
 */
import type { Clock } from "../../base/clock.ts";
import { Code, ConveyorError, hasCode, messageOf } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import type { Peers } from "../hosting/placement/peers.ts";
import type { ReplicatedState } from "../../core/cluster/consensus/replicated_state.ts";
import type { KvDeadLetters } from "../../core/dead_letters/kv_dead_letters.ts";
import { sparelessRetryMs, spareRetryMs } from "../limits.ts";
import type { LetterCounts } from "./letter_counts.ts";
import {
  holderChoices,
  needsSpares,
  type SpareRouters,
} from "./spare_rules.ts";
import { SpareSession, type SpareSessionParts } from "./spare_session.ts";

export interface SpareSenderParts extends SpareSessionParts {
  readonly nodeId: number;
  readonly replicated: ReplicatedState;
  readonly peers: Pick<
    Peers,
    "call" | "stream" | "live" | "members" | "voters"
  >;
  readonly letters: Pick<KvDeadLetters, "count">;
  readonly counts: Pick<LetterCounts, "spares" | "reportSpares" | "noteSpares">;
  readonly clock: Clock;
}

/** The outcome of the last round. `routers` changes if a router that it depends on starts or stops. */
type Standing =
  | { readonly kind: "unknown" }
  | {
    readonly kind: "held";
    readonly session: SpareSession;
    readonly routers: string;
  }
  | {
    readonly kind: "alone";
    readonly routers: string;
    readonly untilMs: number;
  }
  | { readonly kind: "failing"; readonly untilMs: number };

export class SpareSender {
  readonly #parts: SpareSenderParts;
  #standing: Standing = { kind: "unknown" };
  #running: Promise<void> | undefined;
  #next: Promise<void> | undefined;

  constructor(parts: SpareSenderParts) {
    this.#parts = parts;
  }

  /** Resolves when the holder has all changes so far, or if the cluster needs no spares. */
  flush(): Promise<void> {
    return this.#next ??= this.#roundAfter(this.#running);
  }

  /** Like `flush`, but waits only if there is no holder yet. */
  async requireHolder(): Promise<void> {
    if (!this.#isCurrent) await this.flush();
  }

  /** Never fails, because the dead letters are gone already. A later round deletes the spares. */
  async flushDeletions(): Promise<void> {
    if (this.#isUnspared || this.#standing.kind === "failing") return;
    await this.flush().catch(() => {});
  }

  /** Calls the holder even if nothing has changed. Without a majority, a lease does not show that it runs. */
  async confirmDeletions(): Promise<void> {
    const standing = this.#standing;
    if (this.#isUnspared && standing.kind !== "failing") return;
    if (standing.kind === "held") standing.session.mustCall = true;
    await this.flush().catch((cause) => {
      throw new ConveyorError(
        Code.Unavailable,
        `Cannot discard or replay dead letters while their spares stay: ${
          messageOf(cause)
        }`,
        { cause },
      );
    });
  }

  /** Starts a round if the spares may be out of date, although nothing waits for them. */
  look(): void {
    const { letters, counts, clock } = this.#parts, standing = this.#standing;
    if (this.#running || letters.count === 0 && !counts.spares) return;
    const isDue = standing.kind === "failing"
      ? clock.monotonicMs() >= standing.untilMs
      : !this.#isCurrent ||
        standing.kind === "held" && standing.session.changed.size > 0;
    if (isDue) this.flush().catch(() => {});
  }

  async idle(): Promise<void> {
    await Promise.allSettled([this.#running, this.#next]);
  }

  get #isUnspared(): boolean {
    return this.#parts.counts.spares?.holder === undefined && !this.#running;
  }

  get #isCurrent(): boolean {
    const standing = this.#standing;
    switch (standing.kind) {
      case "held":
        return standing.routers === this.#runsOf([standing.session.nodeId]);
      case "alone":
        return standing.routers === this.#everyRun &&
          this.#parts.clock.monotonicMs() < standing.untilMs;
      default:
        return false;
    }
  }

  async #roundAfter(earlier: Promise<void> | undefined): Promise<void> {
    await earlier?.catch(() => {});
    this.#next = undefined;
    const round = this.#running = this.#round();
    try {
      await round;
    } catch (error) {
      this.#fail(error);
      throw error;
    } finally {
      if (this.#running === round) this.#running = undefined;
    }
  }

  async #round(): Promise<void> {
    const { nodeId, counts, clock, spares } = this.#parts,
      standing = this.#standing;
    const reasons: string[] = [];
    let failed: number | undefined;
    if (this.#isCurrent) {
      if (standing.kind !== "held") return;
      try {
        await standing.session.send();
        return counts.noteSpares({
          lot: spares.lot,
          holder: standing.session.holder,
        });
      } catch (error) {
        // A holder that has restarted only lacks the session.
        if (!hasCode(error, Code.Aborted)) failed = standing.session.nodeId;
      }
    }
    const routers = this.#everyRun;
    const choices = holderChoices(
      nodeId,
      counts.spares?.holder?.nodeId,
      this.#routers,
    )
      .sort((a, b) => Number(a === failed) - Number(b === failed));
    for (const id of choices) {
      try {
        return await this.#moveTo(id);
      } catch (error) {
        reasons.push(`router ${id}: ${messageOf(error)}`);
      }
    }
    this.#parts.signal.throwIfAborted();
    if (needsSpares(nodeId, this.#routers)) throw noHolder(reasons);
    spares.follow(undefined);
    await counts.reportSpares(undefined);
    const untilMs = clock.monotonicMs() + sparelessRetryMs;
    this.#standing = { kind: "alone", routers, untilMs };
  }

  async #moveTo(id: number): Promise<void> {
    const { spares, counts } = this.#parts, { lot } = spares;
    const routers = this.#runsOf([id]);
    const session = new SpareSession(this.#parts, id);
    spares.follow(session);
    await session.compare();
    const holder = counts.spares?.holder;
    if (holder?.nodeId !== id) {
      await spares.storeLot();
      await counts.reportSpares({ lot, ...holder && { holder }, next: id });
    }
    await session.send();
    await counts.reportSpares({ lot, holder: session.holder });
    if (holder?.nodeId !== id || this.#standing.kind === "failing") {
      log.info("Dead letters have their spares", { holder: id });
    }
    this.#standing = { kind: "held", session, routers };
  }

  #fail(error: unknown): void {
    const { spares, clock, signal } = this.#parts;
    if (this.#standing.kind !== "failing" && !signal.aborted) {
      log.warn("Dead letters lack their spares, trying again", {
        reason: messageOf(error),
      });
    }
    spares.follow(undefined);
    const untilMs = clock.monotonicMs() + spareRetryMs;
    this.#standing = { kind: "failing", untilMs };
  }

  get #routers(): SpareRouters {
    const { live, members, voters } = this.#parts.peers;
    return { live: live.filter((id) => members.includes(id)), voters };
  }

  get #everyRun(): string {
    const { live, voters } = this.#routers;
    return `${voters} ${this.#runsOf(live)}`;
  }

  /** Each start of a router has a new registration. */
  #runsOf(ids: readonly number[]): string {
    const { state, metadata } = this.#parts.replicated;
    return state.nodes.list()
      .filter(({ nodeId, expired }) =>
        ids.includes(nodeId) && !expired && !metadata.isRemoved(nodeId)
      ).map(({ registrationId }) => registrationId).join();
  }
}

function noHolder(reasons: readonly string[]): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    `Cannot store dead letters on a second router: ${
      reasons.join("; ") || "no other router is running"
    }; start or repair another router`,
  );
}

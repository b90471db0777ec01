/**
 * Keeps this node on the list of live nodes, as only those pull from sources. The node registers,
 * renews its lease with the leader, and registers again if the lease was lost. If no renewal has
 * succeeded for the time of a lease, the node stops writing: the others may take over from then on.
 * A node that has lost its lease takes a longer one for a while, so that a busy machine keeps its partitions.
 * A node with a slow disk lets its lease run out, unless the disks of a majority are slow too.
 */
import { pause } from "../../../base/pause.ts";
import type { Clock } from "../../../base/clock.ts";
import type { LeaseKeeper } from "./lease_keeper.ts";
import type { ReplicatedState } from "./replicated_state.ts";
import { abortable } from "../../../base/abortable.ts";
import { messageOf } from "../../../base/errors.ts";
import { nodeLeaseMs, nodeLeaseMsMax, nodeLeaveMs } from "../limits.ts";
import { log } from "../../../base/log.ts";
import { LeaseKind } from "../../../../proto/messages/state.ts";
import { onBeat, type Scheduler } from "../../../base/scheduler.ts";

/** Renewals in the time of a node's lease. A node keeps its lease through a stall of all but one of these intervals. */
export const nodeRenewalsPerLease = 10;
/** The same for a node without others. Its lease matters only when a second node joins. */
const loneRenewalsPerLease = 5;
/** Each loss doubles the lease of a node, up to this factor. After this time without a loss, it has its normal length again. */
const nodeLeaseFactorMax = 8;
const longNodeLeaseForMs = 300_000;

export interface NodeLeaseParts {
  readonly replicated: ReplicatedState;
  readonly leases: Pick<LeaseKeeper, "renew">;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly nodeId: number;
  /** @default 3000 */
  readonly leaseMs?: number;
  /** True if the cluster should deal partitions evenly. */
  readonly dealsEvenly?: boolean;
  /** Address of its services. It may change when other nodes join. */
  readonly address: () => string;
  /** Called when `held` has changed. */
  readonly changed: () => void;
}

/** The time in which no other node takes over from this one. A lease that has ended never goes on. */
export interface Lease {
  /** The id of the node's registration. */
  readonly id: string;
  /** By the monotonic clock. Infinity while the node is alone, and below 0 after the end. */
  leftMs(): number;
}

/** True if the cluster has no other member, so that nobody can take over. */
export function isAlone({ metadata }: ReplicatedState): boolean {
  return metadata.members.length <= 1;
}

class Term implements Lease {
  readonly id: string = crypto.randomUUID();
  untilMs = -Infinity;
  address = "";
  ttlMs = 0;
  /** True once the state of this node has had the registration. */
  wasListed = false;
  #hasEnded = false;
  readonly #parts: NodeLeaseParts;

  constructor(parts: NodeLeaseParts) {
    this.#parts = parts;
  }

  leftMs(): number {
    if (!this.#hasEnded && isAlone(this.#parts.replicated)) return Infinity;
    const leftMs = this.untilMs - this.#parts.clock.monotonicMs();
    this.#hasEnded ||= leftMs <= 0;
    return leftMs;
  }

  end(): void {
    this.untilMs = Math.min(this.untilMs, this.#parts.clock.monotonicMs());
    this.#hasEnded = true;
  }
}

export class NodeLease {
  /** Leases that have run out. */
  losses = 0;
  readonly #parts: NodeLeaseParts;
  readonly #closing = new AbortController();
  /** Of the latest registration. */
  #term: Term | undefined;
  /** Until this time the node asks for a longer lease, as it has lost one. */
  #isBusyUntilMs = -Infinity;
  #longMs = 0;
  /** The state of this node has all changes from before this time. */
  #upToDateAtMs = -Infinity;
  #cancelEnd = (): void => {};
  #running: Promise<void> | undefined;

  constructor(parts: NodeLeaseParts) {
    this.#parts = parts;
  }

  /** True if the other nodes count this one as live. */
  get held(): boolean {
    return this.current !== undefined;
  }

  get current(): Lease | undefined {
    return this.#term && this.#term.leftMs() > 0 ? this.#term : undefined;
  }

  /** False if the state of this node may be older than a lease, as behind a slow disk. */
  get knowsOthers(): boolean {
    const ageMs = this.#parts.clock.monotonicMs() - this.#upToDateAtMs;
    return ageMs < (this.#term?.ttlMs ?? 0);
  }

  /** Registers, and renews the lease from then on. */
  start(): void {
    this.#running ??= this.#run();
  }

  /**
   * Ends the lease if the state has lost it, as it does in a restore. The next renewal would find that too,
   * but the records read until then would be withdrawn and sent again.
   */
  endIfUnlisted(): void {
    const { nodes } = this.#parts.replicated.state, term = this.#term;
    if (term === undefined || !this.held) return;
    const isListed = nodes.list().some((it) => it.registrationId === term.id);
    if (isListed) term.wasListed = true;
    else if (term.wasListed) this.#end();
  }

  /** Ends the lease early, so that others can take over at once. Idempotent. */
  async close(): Promise<void> {
    if (this.#closing.signal.aborted) return;
    this.#closing.abort();
    await this.#running;
    const registrationId = this.#term?.id;
    this.#end();
    if (registrationId === undefined) return;
    const { replicated, nodeId, scheduler } = this.#parts;
    const late = new AbortController();
    const cancel = scheduler.after(nodeLeaveMs, () => late.abort());
    try {
      await replicated.change(
        "remove its lease",
        { deregisterNode: { nodeId, registrationId } },
        late.signal,
      );
    } catch {
      // The lease expires by itself.
    } finally {
      cancel();
    }
  }

  async #run(): Promise<void> {
    const { signal } = this.#closing;
    const { leaseMs = nodeLeaseMs, replicated, scheduler } = this.#parts;
    while (!signal.aborted) {
      const attempt = new AbortController();
      const abort = (): void => attempt.abort();
      // A lost request must leave time for another one.
      const cancel = isAlone(replicated) ? undefined : scheduler.after(
        this.held ? this.#term!.ttlMs / 2 : Math.max(
          2 * leaseMs,
          this.#longMs,
          replicated.metadata.disk.changeMs,
        ),
        abort,
      );
      signal.addEventListener("abort", abort);
      try {
        if (this.#yields) await this.#shorten(leaseMs, attempt.signal);
        else await this.#renew(leaseMs, attempt.signal);
      } catch (error) {
        if (signal.aborted) return;
        log.debug("Cannot renew the lease of this node, trying again", {
          reason: messageOf(error),
        });
      } finally {
        cancel?.();
        signal.removeEventListener("abort", abort);
      }
      await (this.held && isAlone(replicated)
        ? pause(leaseMs / loneRenewalsPerLease, signal, onBeat(scheduler))
        : pause(leaseMs / nodeRenewalsPerLease, signal, scheduler));
    }
  }

  async #renew(leaseMs: number, signal: AbortSignal): Promise<void> {
    const { replicated, leases, nodeId, clock } = this.#parts;
    const term = this.#term, sentMs = clock.monotonicMs();
    const ttlMs = this.#ttlMs(leaseMs, sentMs);
    if (term === undefined || !this.held) {
      return await this.#register(new Term(this.#parts), ttlMs, signal);
    }
    if (term.address !== this.#parts.address() || term.ttlMs !== ttlMs) {
      return await this.#register(term, ttlMs, signal);
    }
    // A leader that is cut off still renews leases for a moment, and the next leader would not know of that.
    if (isAlone(replicated) || await this.#confirmLeader(signal)) {
      this.#upToDateAtMs = sentMs;
    }
    const lease = {
      kind: LeaseKind.Node,
      id: `${nodeId}`,
      registrationId: term.id,
    };
    const { kind } = await abortable(
      Promise.resolve(leases.renew(lease)),
      signal,
    );
    if (kind === "renewed" && this.held) return this.#extend(term, sentMs);
    // The lease has ended meanwhile, or a backup was restored.
    if (kind !== "renewed") this.#end();
  }

  /** A move would stop the sources that no other node can read. A node keeps those while it writes within a lease. */
  get #yields(): boolean {
    const { leaseMs = nodeLeaseMs, replicated, nodeId } = this.#parts;
    const { isOutpaced, slowWriteMs } = replicated.metadata.disk;
    if (!isOutpaced) return false;
    return slowWriteMs > leaseMs ||
      replicated.state.nodes.list().some((other) =>
        other.nodeId !== nodeId && !other.expired && !other.exclusions
      );
  }

  /** The others wait for the end of the lease, so a long one gets its normal length back. */
  async #shorten(leaseMs: number, signal: AbortSignal): Promise<void> {
    const term = this.#term;
    if (term === undefined || term.leftMs() <= leaseMs) return;
    await this.#register(term, leaseMs, signal);
  }

  #ttlMs(leaseMs: number, nowMs: number): number {
    const { isMajoritySlow, changeMs } = this.#parts.replicated.metadata.disk;
    // Another length needs a registration, and the lease could end before that is on disk.
    if ((isMajoritySlow || changeMs > 0) && this.held) return this.#term!.ttlMs;
    const usualMs = nowMs < this.#isBusyUntilMs
      ? Math.min(this.#longMs, nodeLeaseFactorMax * leaseMs)
      : leaseMs;
    if (!isMajoritySlow) return usualMs;
    return Math.max(usualMs, Math.min(changeMs, nodeLeaseMsMax));
  }

  /** Resolves with true if the state is up to date too. A slow disk can take longer for that than a lease lasts. */
  async #confirmLeader(signal: AbortSignal): Promise<boolean> {
    const { replicated } = this.#parts;
    const { metadata } = replicated;
    if (metadata.disk.slowWriteMs > 0) {
      return await metadata.confirmLeader(signal) <= metadata.appliedIndex;
    }
    await replicated.upToDate(signal);
    return true;
  }

  async #register(
    term: Term,
    ttlMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    const { replicated, nodeId, clock, changed, dealsEvenly } = this.#parts;
    const address = this.#parts.address(), sentMs = clock.monotonicMs();
    // The leader may count with the new length before its answer arrives.
    term.address = "";
    term.untilMs = Math.min(term.untilMs, sentMs + ttlMs);
    const node = {
      nodeId,
      address,
      registrationId: term.id,
      leaseTtlMs: ttlMs,
    };
    await replicated.change(
      "register its lease",
      { registerNode: { node, ...dealsEvenly && { dealsEvenly } } },
      signal,
    );
    this.#upToDateAtMs = sentMs;
    const isNew = term !== this.#term;
    if (!isNew && !this.held) return;
    this.#term = Object.assign(term, { address, ttlMs });
    this.#extend(term, sentMs);
    if (isNew) changed();
  }

  #extend(term: Term, sentMs: number): void {
    const { clock, scheduler } = this.#parts;
    term.untilMs = sentMs + term.ttlMs;
    this.#cancelEnd();
    this.#cancelEnd = scheduler.after(
      Math.max(0, term.untilMs - clock.monotonicMs()),
      () => this.#ranOut(term),
    );
  }

  #ranOut({ ttlMs }: Term): void {
    if (isAlone(this.#parts.replicated)) return;
    this.losses++;
    if (this.#yields) {
      log.warn(
        "Lease given up: this router pulls no partitions while its disk is slow",
      );
      return this.#end();
    }
    log.warn(
      "Lease ended: this router writes no pulled records until it reaches the cluster",
      { leaseMs: ttlMs },
    );
    this.#longMs = 2 * ttlMs;
    this.#isBusyUntilMs = this.#parts.clock.monotonicMs() + longNodeLeaseForMs;
    this.#end();
  }

  #end(): void {
    this.#cancelEnd();
    this.#term?.end();
    this.#parts.changed();
  }
}

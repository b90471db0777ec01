/**
 * Proposes commands for leases that have expired, or were renewed after that, while this node
 * leads. One command of each kind is in flight at a time, so that a slow log does not fill with
 * repeats. If the node loses the lead, the next leader proposes what is missing. If the process was
 * suspended, its leases get that time back, because their heartbeats are still unread.
 */
import type { Clock } from "../../../base/clock.ts";
import { leaseSweepMs } from "../limits.ts";
import type { MessageInit } from "../../../../proto/codec.ts";
import type { Command, LeaseRef } from "../../../../proto/messages/state.ts";
import type { LeaseTable } from "../registry/lease.ts";
import { onBeat, type Scheduler } from "../../../base/scheduler.ts";

/**
 * Leases that one check ends. The others follow with the next one, as watchers could not get all
 * events at once.
 */
const leaseSweepMax = 1_000;

/** Applies a command. Never rejects. */
export type LeaseProposal = (
  action: string,
  command: MessageInit<Command>,
) => Promise<void>;

/** Proposes commands during one leadership. */
export class LeaseSweeper {
  readonly #table: LeaseTable;
  readonly #propose: LeaseProposal;
  readonly #clock: Clock;
  readonly #scheduler: Scheduler;
  readonly #inFlight: Set<string> = new Set();
  /** Leases that expired in the state and then got a heartbeat, by kind and id. */
  readonly #late: Map<string, LeaseRef> = new Map();
  #sweptMs: number;
  #cancel: () => void;
  #closed = false;

  /** Starts to check the leases. */
  constructor(
    table: LeaseTable,
    propose: LeaseProposal,
    clock: Clock,
    scheduler: Scheduler,
  ) {
    this.#table = table;
    this.#propose = propose;
    this.#clock = clock;
    this.#scheduler = scheduler;
    this.#sweptMs = clock.monotonicMs();
    this.#cancel = this.#sweepLater();
  }

  /** Restores a lease that has expired in the state although its holder sent a heartbeat. */
  revive(lease: LeaseRef): void {
    if (this.#late.size === 0) {
      this.#scheduler.soon(() => this.#reviveLate());
    }
    this.#late.set(`${lease.kind}/${lease.id}`, lease);
  }

  /** Stops. Idempotent. */
  close(): void {
    this.#closed = true;
    this.#cancel();
  }

  #sweepLater(): () => void {
    return onBeat(this.#scheduler).after(leaseSweepMs, () => {
      this.#sweep();
      this.#cancel = this.#sweepLater();
    });
  }

  #sweep(): void {
    const nowMs = this.#clock.monotonicMs();
    const sleptMs = nowMs - this.#sweptMs - leaseSweepMs;
    this.#sweptMs = nowMs;
    if (sleptMs > leaseSweepMs) this.#table.postpone(sleptMs);
    this.#reviveLate();
    const { expire, remove } = this.#table.due(nowMs, leaseSweepMax);
    this.#change("expire leases", expire, (leases) => ({
      expireLeases: { leases },
    }));
    this.#change("remove expired leases", remove, (leases) => ({
      removeExpired: { leases },
    }));
  }

  #reviveLate(): void {
    if (this.#inFlight.has("revive leases")) return;
    const late = [...this.#late].slice(0, leaseSweepMax);
    for (const [key] of late) this.#late.delete(key);
    const leases = late.map(([, lease]) => lease);
    this.#change("revive leases", leases, (leases) => ({
      reviveLeases: { leases },
    }));
  }

  #change(
    action: string,
    leases: readonly LeaseRef[],
    command: (leases: readonly LeaseRef[]) => MessageInit<Command>,
  ): void {
    if (leases.length === 0 || this.#closed) return;
    if (this.#inFlight.has(action)) return;
    this.#inFlight.add(action);
    this.#propose(action, command(leases)).finally(() =>
      this.#inFlight.delete(action)
    );
  }
}

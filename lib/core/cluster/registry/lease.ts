/**
 * Leases in the memory of the leader. A heartbeat only moves a deadline here. An expired lease goes
 * through the log: the holder becomes unhealthy, and is removed one lease time later. A new leader
 * knows no deadlines, so it renews all leases once.
 *
 * The table follows the lease events of the state and reports due leases. It does not change the
 * state itself.
 */
import type { LeaseRef } from "../../../../proto/messages/state.ts";

/** A change of a lease in the state. */
export type LeaseEvent =
  | {
    readonly kind: "leaseStarted";
    readonly lease: LeaseRef;
    readonly ttlMs: number;
  }
  | {
    readonly kind: "leaseExpired" | "leaseRevived" | "leaseEnded";
    readonly lease: LeaseRef;
  };

/** A lease in the state. */
export interface HeldLease {
  readonly lease: LeaseRef;
  readonly ttlMs: number;
  /** True if the lease is marked as expired in the state. */
  readonly expired: boolean;
}

/** The result of a heartbeat. */
export type Renewal =
  /** The lease is valid until `deadlineMs`. */
  | { readonly kind: "renewed"; readonly deadlineMs: number }
  /**
   * The lease is valid until `deadlineMs`, but the state has it as expired. The caller must propose
   * ReviveLeases.
   */
  | { readonly kind: "late"; readonly deadlineMs: number }
  /** Another registration holds the id. */
  | { readonly kind: "replaced" }
  /** The id is not registered. The holder must register again. */
  | { readonly kind: "unknown" };

/** Leases with passed deadlines. The caller must propose their expiry or removal. */
export interface DueLeases {
  readonly expire: readonly LeaseRef[];
  readonly remove: readonly LeaseRef[];
}

interface Entry {
  lease: LeaseRef;
  ttlMs: number;
  expired: boolean;
  deadlineMs: number;
  heardMs: number | undefined;
}

/** The leases, with deadlines by the monotonic clock of the leader. */
export class LeaseTable {
  readonly #entries: Map<string, Entry> = new Map();
  /**
   * No lease is due before this time. Heartbeats only move deadlines to later times, so most calls
   * of `due` need no search.
   */
  #dueFromMs = -Infinity;

  get size(): number {
    return this.#entries.size;
  }

  /** Restarts from the leases in the state. Every lease counts as renewed at `nowMs`. */
  reset(held: Iterable<HeldLease>, nowMs: number): void {
    this.#entries.clear();
    this.#dueFromMs = -Infinity;
    for (const { lease, ttlMs, expired } of held) {
      // An expired lease stays expired, and is due for removal one lease time from now.
      const deadlineMs = expired ? nowMs : nowMs + ttlMs;
      const heardMs = undefined;
      this.#entries.set(keyOf(lease), {
        lease,
        ttlMs,
        expired,
        deadlineMs,
        heardMs,
      });
    }
  }

  /** Applies a lease event of the state. */
  follow(event: LeaseEvent, nowMs: number): void {
    const { kind, lease } = event;
    // The event can make a lease due earlier, so the next call of `due` searches again.
    this.#dueFromMs = Math.min(this.#dueFromMs, nowMs);
    if (kind === "leaseStarted") {
      this.#entries.set(keyOf(lease), {
        lease,
        ttlMs: event.ttlMs,
        expired: false,
        deadlineMs: nowMs + event.ttlMs,
        heardMs: nowMs,
      });
      return;
    }
    const entry = this.#entries.get(keyOf(lease));
    if (entry?.lease.registrationId !== lease.registrationId) return;
    if (kind === "leaseEnded") this.#entries.delete(keyOf(lease));
    else entry.expired = kind === "leaseExpired";
  }

  /** Handles a heartbeat of a registration. */
  renew(lease: LeaseRef, nowMs: number): Renewal {
    const entry = this.#entries.get(keyOf(lease));
    if (!entry) return { kind: "unknown" };
    if (entry.lease.registrationId !== lease.registrationId) {
      return { kind: "replaced" };
    }
    entry.heardMs = nowMs;
    entry.deadlineMs = nowMs + entry.ttlMs;
    return {
      kind: entry.expired ? "late" : "renewed",
      deadlineMs: entry.deadlineMs,
    };
  }

  /** Moves all deadlines, because no heartbeat could arrive for this long. */
  postpone(ms: number): void {
    for (const entry of this.#entries.values()) entry.deadlineMs += ms;
  }

  /** Time of the last heartbeat. Undefined if there was none since this node became leader. */
  heardMs(lease: Pick<LeaseRef, "kind" | "id">): number | undefined {
    return this.#entries.get(keyOf(lease))?.heardMs;
  }

  /**
   * At most `max` leases whose deadline has passed. They are returned again until the state has
   * changed them.
   */
  due(nowMs: number, max: number): DueLeases {
    const expire: LeaseRef[] = [];
    const remove: LeaseRef[] = [];
    if (nowMs < this.#dueFromMs) return { expire, remove };
    let dueFromMs = Infinity;
    for (
      const { lease, ttlMs, expired, deadlineMs } of this.#entries.values()
    ) {
      const dueMs = expired ? deadlineMs + ttlMs : deadlineMs;
      dueFromMs = Math.min(dueFromMs, dueMs);
      if (dueMs > nowMs) continue;
      (expired ? remove : expire).push(lease);
      if (expire.length + remove.length >= max) break;
    }
    this.#dueFromMs = dueFromMs;
    return { expire, remove };
  }
}

function keyOf({ kind, id }: Pick<LeaseRef, "kind" | "id">): string {
  return `${kind}/${id}`;
}

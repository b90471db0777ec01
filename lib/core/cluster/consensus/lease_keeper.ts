/**
 * Renews the leases of the cluster. The leader keeps their deadlines in memory, and proposes
 * commands for expired leases. The other nodes collect heartbeats and send them to the leader in
 * one call. If the leader changes meanwhile, the call is repeated. Heartbeats are not log entries.
 * A new leader knows no deadlines, so it renews every lease once.
 */
import { pause } from "../../../base/pause.ts";
import type { Clock } from "../../../base/clock.ts";
import { asConveyorError, Code, ConveyorError } from "../../../base/errors.ts";
import {
  leaseRenewalsMax,
  leaseRenewalsWaitMs,
  leaseSweepMs,
} from "../limits.ts";
import { log } from "../../../base/log.ts";
import type { MessageInit } from "../../../../proto/codec.ts";
import type { Command, LeaseRef } from "../../../../proto/messages/state.ts";
import { LeaseTable } from "../registry/lease.ts";
import type { Scheduler } from "../../../base/scheduler.ts";
import type { StateEvent } from "../state/types.ts";
import { LeaseSweeper } from "./lease_sweeper.ts";
import type { Member } from "./members.ts";
import { notLeader } from "./not_leader.ts";
import type { ReplicatedState } from "./replicated_state.ts";
import { Rounds } from "./rounds.ts";

/** Heartbeats that wait for the leader on one node. More are ResourceExhausted. */
export const leaseRenewalsWaitingMax = 200_000;

/** The result of a heartbeat. */
export type LeaseRenewal =
  | { readonly kind: "renewed"; readonly lastsMs: number }
  | { readonly kind: "replaced" | "unknown" };

/** Renews leases at a leader that is another node. */
export interface LeaseLeaderPort {
  renewLeases(
    leader: Member,
    leases: readonly LeaseRef[],
    signal: AbortSignal,
  ): Promise<readonly LeaseRenewal[]>;
}

interface Waiting {
  readonly lease: LeaseRef;
  readonly resolve: (renewal: LeaseRenewal) => void;
  readonly reject: (reason: Error) => void;
}

/**
 * The lease table of a leading node. It exists once the node has applied all entries of earlier
 * leaders.
 */
interface Leadership {
  readonly table: LeaseTable;
  readonly sweeper: LeaseSweeper;
}

/**
 * The leases, as one node sees them. Only a router creates them, and their members can change.
 *
 * @internal
 */
export class LeaseKeeper {
  readonly #replicated: ReplicatedState;
  readonly #leader: LeaseLeaderPort;
  readonly #clock: Clock;
  readonly #scheduler: Scheduler;
  readonly #rounds: Rounds;
  readonly #closing = new AbortController();
  #leadership: Leadership | undefined;
  #waiting: Waiting[] = [];
  /** Renewals that wait, or that were sent to the leader. */
  #unanswered = 0;
  #cancelFlush = (): void => {};
  #running: Promise<void> | undefined;

  constructor(
    replicated: ReplicatedState,
    leader: LeaseLeaderPort,
    clock: Clock,
    scheduler: Scheduler,
  ) {
    this.#replicated = replicated;
    this.#leader = leader;
    this.#clock = clock;
    this.#scheduler = scheduler;
    this.#rounds = new Rounds(leaseRenewalsWaitMs, scheduler);
  }

  /** Starts to renew leases. */
  start(): void {
    this.#running ??= this.#run();
  }

  /** Renews a lease. The result is available at once if this node leads. */
  renew(lease: LeaseRef): LeaseRenewal | Promise<LeaseRenewal> {
    if (this.#leadership) return this.#renewHere(this.#leadership, lease);
    if (this.#closing.signal.aborted) return Promise.reject(closing());
    if (this.#unanswered >= leaseRenewalsWaitingMax) {
      return Promise.reject(
        new ConveyorError(
          Code.ResourceExhausted,
          `Cannot renew the lease of "${lease.id}": ${leaseRenewalsWaitingMax} renewals are already waiting on this node`,
        ),
      );
    }
    const { promise, resolve, reject } = Promise.withResolvers<LeaseRenewal>();
    if (this.#waiting.length === 0) {
      this.#cancelFlush = this.#scheduler.after(
        leaseRenewalsWaitMs,
        () => void this.#flush(),
      );
    }
    this.#unanswered++;
    this.#waiting.push({ lease, resolve, reject });
    return promise;
  }

  /**
   * A linearizable read for the holder of a lease. It first waits for other holders, so that the quorum confirms
   * their reads together.
   */
  async readInRound(signal: AbortSignal): Promise<void> {
    if (!this.#replicated.metadata.leadsAlone) await this.#rounds.next();
    await this.#replicated.upToDate(signal);
  }

  /** As `renew`, after `readInRound`. The round has collected the heartbeats, so they do not wait again. */
  renewInRound(lease: LeaseRef): LeaseRenewal | Promise<LeaseRenewal> {
    const renewal = this.renew(lease);
    if (this.#waiting.length > 0) {
      this.#cancelFlush();
      this.#cancelFlush = this.#scheduler.after(0, () => void this.#flush());
    }
    return renewal;
  }

  /**
   * True if this node is the only member, and has renewed the lease. Its state is then up to date without a
   * read: it has applied the entries of earlier leaders, and it applies each change before it answers.
   */
  renewAlone(lease: LeaseRef): boolean {
    if (!this.#leadership || !this.#replicated.metadata.leadsAlone) {
      return false;
    }
    return this.#renewHere(this.#leadership, lease).kind === "renewed";
  }

  /** Renews leases for another node. Throws Unavailable unless this node leads. */
  renewAll(leases: readonly LeaseRef[]): readonly LeaseRenewal[] {
    const leadership = this.#leadership;
    if (!leadership) throw notLeader(this.#replicated.metadata.leader);
    return leases.map((lease) => this.#renewHere(leadership, lease));
  }

  /**
   * Time of the last heartbeat of a lease, by the wall clock. Undefined if this node does not know
   * it.
   */
  heardAtMs(lease: Pick<LeaseRef, "kind" | "id">): number | undefined {
    const heardMs = this.#leadership?.table.heardMs(lease);
    if (heardMs === undefined) return undefined;
    return this.#clock.nowMs() - (this.#clock.monotonicMs() - heardMs);
  }

  /** Stops. Waiting renewals fail. Idempotent. */
  async close(): Promise<void> {
    this.#closing.abort();
    this.#rounds.close();
    this.#cancelFlush();
    for (const { reject } of this.#waiting.splice(0)) reject(closing());
    await this.#running;
  }

  #renewHere(
    { table, sweeper }: Leadership,
    lease: LeaseRef,
  ): LeaseRenewal {
    const nowMs = this.#clock.monotonicMs();
    const renewal = table.renew(lease, nowMs);
    switch (renewal.kind) {
      case "late":
        sweeper.revive(lease);
        return { kind: "renewed", lastsMs: renewal.deadlineMs - nowMs };
      case "renewed":
        return { kind: "renewed", lastsMs: renewal.deadlineMs - nowMs };
      default:
        return renewal;
    }
  }

  /** Sends the collected heartbeats to the leader. */
  async #flush(): Promise<void> {
    const waiting = this.#waiting.splice(0, leaseRenewalsMax);
    if (waiting.length === 0) return;
    if (this.#waiting.length > 0) {
      this.#scheduler.soon(() => void this.#flush());
    }
    const leases = waiting.map(({ lease }) => lease);
    try {
      const renewals = await this.#replicated.metadata.atLeader(
        // This node may have become the leader meanwhile.
        (leader, signal) =>
          leader === undefined
            ? Promise.resolve().then(() => this.renewAll(leases))
            : this.#leader.renewLeases(leader, leases, signal),
      );
      waiting.forEach(({ resolve }, at) => resolve(renewals[at]!));
    } catch (error) {
      for (const { reject } of waiting) reject(error as Error);
    } finally {
      this.#unanswered -= waiting.length;
    }
  }

  /** Runs one leadership of this node after the other. */
  async #run(): Promise<void> {
    const { metadata } = this.#replicated;
    const { signal } = this.#closing;
    while (!signal.aborted) {
      try {
        if (metadata.role.role === "leader") await this.#lead(signal);
        else await metadata.roleChange(signal);
      } catch (error) {
        if (signal.aborted) return;
        // A backup was restored, so the leases must be read again.
        if (asConveyorError(error).code === Code.Aborted) continue;
        log.warn("Lease renewal interrupted, trying again", { error });
        await pause(leaseSweepMs, signal, this.#scheduler);
      }
    }
  }

  async #lead(closing: AbortSignal): Promise<void> {
    const { metadata, state } = this.#replicated;
    const over = new AbortController();
    const signal = AbortSignal.any([closing, over.signal]);
    await metadata.read({ signal });
    const table = new LeaseTable();
    table.reset(state.leases(), this.#clock.monotonicMs());
    const sweeper = new LeaseSweeper(
      table,
      (action, command) => this.#propose(action, command),
      this.#clock,
      this.#scheduler,
    );
    this.#leadership = { table, sweeper };
    const following = this.#follow(table, metadata.appliedIndex, signal);
    try {
      while (metadata.role.role === "leader" && !closing.aborted) {
        await Promise.race([metadata.roleChange(signal), following]);
      }
    } finally {
      this.#leadership = undefined;
      sweeper.close();
      over.abort();
      await following.catch(() => {});
    }
  }

  async #follow(
    table: LeaseTable,
    from: number,
    signal: AbortSignal,
  ): Promise<void> {
    const { metadata } = this.#replicated;
    for await (const { event } of metadata.watch(from, signal, isLeaseEvent)) {
      if (isLeaseEvent(event)) table.follow(event, this.#clock.monotonicMs());
    }
  }

  async #propose(
    action: string,
    command: MessageInit<Command>,
  ): Promise<void> {
    try {
      await this.#replicated.change(action, command, this.#closing.signal);
    } catch (error) {
      const expected = error instanceof ConveyorError &&
        (error.code === Code.Unavailable || error.code === Code.Canceled);
      if (!expected) log.warn(`Cannot ${action}`, { error });
    }
  }
}

function closing(): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    "Cannot renew leases: this node is closing",
  );
}

function isLeaseEvent(
  event: StateEvent,
): event is Extract<StateEvent, { lease: LeaseRef }> {
  return "lease" in event;
}

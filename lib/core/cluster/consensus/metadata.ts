/**
 * The interface to the replicated state, on any node. `propose` changes it, `read` makes a read
 * linearizable, and `watch` yields its changes. A follower sends proposals to the leader. If a
 * request fails because the leader changed, it is repeated with the same request id, so it is
 * applied once. If the cluster has no leader for longer than an election takes, requests fail at
 * once instead of waiting for their deadline.
 */
import type { Clock } from "../../../base/clock.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { callTimeoutMs } from "../../net/limits.ts";
import { commandBytesMax } from "../limits.ts";
import type { ConfChangeSingle, SoftState, Status } from "../raft/types.ts";
import type { Scheduler } from "../../../base/scheduler.ts";
import { anyLevel, type CommandLevels } from "./command_level.ts";
import type { DiskState } from "./disk_watch.ts";
import type { Driver } from "./driver.ts";
import type { RequestIds } from "./envelope.ts";
import type { AppliedEvent, EventLog, Topic } from "./event_log.ts";
import { Handover, successorIn } from "./handover.ts";
import type { Member } from "./members.ts";
import { notLeader } from "./not_leader.ts";
import { noQuorum, tooLarge, unfinished } from "./refusal.ts";
import type { Proposed } from "./proposals.ts";
import type { Replicated } from "./replicated.ts";
import type { Requests } from "./requests.ts";
import type { ConsensusSettings } from "./settings.ts";
import { abortable } from "../../../base/abortable.ts";

/** Sends proposals to a leader that is another node. */
export interface LeaderPort {
  propose(
    leader: Member,
    requestId: Uint8Array,
    command: Uint8Array,
    signal: AbortSignal,
    levels: CommandLevels,
  ): Promise<Proposed>;
}

/** Limits of a request. */
export interface RequestOptions {
  /** Ends the wait. A proposal may still be applied. @default a deadline of 30 s */
  readonly signal?: AbortSignal;
  /** Identifies a repeated request; 16 bytes. @default a new id */
  readonly requestId?: Uint8Array;
  /** The levels at which the command can be written. @default any level */
  readonly levels?: CommandLevels;
}

/** The parts of the metadata. */
export interface MetadataParts<Event> {
  readonly driver: Driver<Event>;
  readonly replicated: Replicated<Event>;
  readonly events: EventLog<Event>;
  readonly leader: LeaderPort;
  readonly requestIds: RequestIds;
  readonly settings: ConsensusSettings;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
}

/** The replicated state of one node. */
export class Metadata<Event> {
  readonly #parts: MetadataParts<Event>;
  readonly #heartbeatMs: number;
  #leaderlessSinceMs: number;
  /** Time when this node last became the leader. */
  #ledSinceMs = -Infinity;
  #roleWaiters: (() => void)[] = [];
  readonly #roleListeners: Set<() => void> = new Set();
  #appliedWaiters: { readonly index: number; readonly resolve: () => void }[] =
    [];

  constructor(parts: MetadataParts<Event>) {
    this.#parts = parts;
    this.#heartbeatMs = parts.settings.heartbeatTicks * parts.settings.tickMs;
    this.#leaderlessSinceMs = parts.clock.monotonicMs();
  }

  get role(): SoftState {
    return this.#parts.driver.role;
  }

  get leadsAlone(): boolean {
    return this.#parts.driver.leadsAlone;
  }

  get term(): number {
    return this.#parts.driver.term;
  }

  /** The leader. Undefined if it or its address is unknown. */
  get leader(): Member | undefined {
    return this.#parts.replicated.members.get(this.role.lead);
  }

  get members(): readonly Member[] {
    return this.#parts.replicated.members.list();
  }

  /** True also for a node that `members` no longer lists. */
  isRemoved(nodeId: number): boolean {
    return this.#parts.replicated.members.get(nodeId)?.removed === true;
  }

  /** Index of the last entry in the state of this node. */
  get appliedIndex(): number {
    return this.#parts.driver.applied;
  }

  /** The levels of commands that the members support. */
  get levels(): Pick<Requests, "levelOpen" | "levelNeeded"> {
    return this.#parts.driver.requests;
  }

  get disk(): DiskState {
    return this.#parts.driver.disk;
  }

  status(): Status {
    return this.#parts.driver.status();
  }

  /** Applies a command once on every node. Resolves when the state of this node shows it. */
  propose(
    command: Uint8Array,
    options: RequestOptions = {},
  ): Promise<Proposed> {
    if (command.length > commandBytesMax) {
      return Promise.reject(tooLarge(command.length));
    }
    const { driver, leader: port, requestIds } = this.#parts;
    const { requestId = requestIds.next(), levels = anyLevel } = options;
    const { requests } = driver;
    return this.atLeader(async (leader, signal) => {
      if (leader === undefined) {
        if (levels.least > 0) {
          await this.waitForMembers(
            () => !requests.mayOpen(levels.least),
            signal,
          );
        }
        return await abortable(
          requests.propose(requestId, command, levels),
          signal,
        );
      }
      // A leader below that level would write the command at a level at which it has no effect.
      requests.levels.require(levels.least, leader.id);
      const proposed = await port.propose(
        leader,
        requestId,
        command,
        signal,
        levels,
      );
      await this.#appliedUpTo(proposed.index, signal);
      return proposed;
    }, options);
  }

  /**
   * Runs `work` with the leader, or with undefined if this node leads. If the leader is unavailable
   * or changes, `work` runs again, so its requests must be repeatable. Rejects with Unavailable if
   * the cluster has no leader for longer than an election takes.
   */
  atLeader<T>(
    work: (leader: Member | undefined, signal: AbortSignal) => Promise<T>,
    options: Pick<RequestOptions, "signal"> = {},
  ): Promise<T> {
    return this.#bounded(options.signal, async (signal) => {
      for (;;) {
        const { lead } = this.role;
        try {
          return await this.#underLead(lead, work, signal);
        } catch (error) {
          await this.#beforeRepeat(error, lead, signal);
        }
      }
    });
  }

  /**
   * Applies a membership change. `address` belongs to the node that it adds. A node that does not
   * lead rejects with Unavailable, and the error's metadata contains the address of the leader.
   */
  async changeMembership(
    changes: readonly ConfChangeSingle[],
    address: string = "",
    signal?: AbortSignal,
  ): Promise<void> {
    const { driver, requestIds } = this.#parts;
    if (this.role.role !== "leader") throw notLeader(this.leader);
    await this.#bounded(signal, (signal) =>
      abortable(
        driver.requests.changeMembership(requestIds.next(), changes, address),
        signal,
      ));
  }

  /** Resolves when this node's state contains every change answered before the call. */
  read(options: Pick<RequestOptions, "signal"> = {}): Promise<number> {
    return this.#read(options.signal, false);
  }

  /** Resolves with the commit index once a majority has confirmed the leader. It does not wait for this node's disk. */
  confirmLeader(signal: AbortSignal): Promise<number> {
    return this.#read(signal, true);
  }

  #read(signal: AbortSignal | undefined, skipsApply: boolean): Promise<number> {
    const { requests } = this.#parts.driver;
    return this.#bounded(signal, async (signal) => {
      for (;;) {
        const { lead } = this.role;
        try {
          return await abortable(requests.read(skipsApply), signal);
        } catch (error) {
          await this.#beforeRepeat(error, lead, signal);
        }
      }
    });
  }

  /** Yields the wanted events after `index`. Throws Aborted if the watcher must start again. */
  watch(
    index: number,
    signal: AbortSignal,
    wanted?: (event: Event) => boolean,
    topic?: Topic<Event>,
  ): AsyncIterable<AppliedEvent<Event>> {
    return this.#parts.events.watch(index, signal, wanted, topic);
  }

  /** Transfers the lead. Resolves with true if another node leads within `ms`. */
  transferLeader(nodeId: number, ms: number): Promise<boolean> {
    return new Handover(this, this.#parts).to(nodeId, ms);
  }

  /** Hands the lead over if this node has it, and resolves when the others no longer need this node. */
  leave(): Promise<void> {
    return new Handover(this, this.#parts).leave();
  }

  /** The voter that can take the lead soonest. */
  successor(): number | undefined {
    return successorIn(this.status());
  }

  /**
   * Waits until `holds` returns true, or until this node has led for an election timeout. By then
   * all live members have sent their levels. A new leader knows only a few.
   */
  async waitForMembers(
    holds: () => boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock, settings } = this.#parts;
    const untilMs = this.#ledSinceMs + settings.electionTicks * settings.tickMs;
    while (
      this.role.role === "leader" && clock.monotonicMs() < untilMs && !holds()
    ) {
      await this.roleChangeWithin(this.#heartbeatMs, signal);
    }
  }

  /** Calls `listener` whenever the role of this node or the leader changes. */
  onRoleChange(listener: () => void): void {
    this.#roleListeners.add(listener);
  }

  /** Called by the driver. */
  roleChanged({ lead, role }: SoftState): void {
    if (role === "leader") this.#ledSinceMs = this.#parts.clock.monotonicMs();
    if (lead !== 0) this.#leaderlessSinceMs = Infinity;
    else if (this.#leaderlessSinceMs === Infinity) {
      this.#leaderlessSinceMs = this.#parts.clock.monotonicMs();
    }
    const waiters = this.#roleWaiters;
    this.#roleWaiters = [];
    for (const resolve of waiters) resolve();
    for (const onRole of this.#roleListeners) onRole();
  }

  /** Called by the driver. */
  applied(index: number): void {
    if (this.#appliedWaiters.length === 0) return;
    const waiting = this.#appliedWaiters;
    this.#appliedWaiters = [];
    for (const waiter of waiting) {
      if (waiter.index <= index) waiter.resolve();
      else this.#appliedWaiters.push(waiter);
    }
  }

  /** Called when the driver has stopped. Ends all waits, because nothing more will be applied. */
  stopped(): void {
    const waiting = [
      ...this.#roleWaiters,
      ...this.#appliedWaiters.map(({ resolve }) => resolve),
    ];
    this.#roleWaiters = [];
    this.#appliedWaiters = [];
    for (const resolve of waiting) resolve();
  }

  /** Runs `work` until another node leads, because a leader that hangs gives no answer. */
  async #underLead<T>(
    lead: number,
    work: (leader: Member | undefined, signal: AbortSignal) => Promise<T>,
    signal: AbortSignal,
  ): Promise<T> {
    if (this.role.role === "leader") return await work(undefined, signal);
    const { leader } = this;
    if (leader === undefined) throw notLeader(undefined);
    const moved = new AbortController();
    const onRole = (): void => {
      const next = this.role.lead;
      if (next !== 0 && next !== lead) moved.abort(notLeader(this.leader));
    };
    this.#roleListeners.add(onRole);
    try {
      return await work(leader, AbortSignal.any([signal, moved.signal]));
    } catch (error) {
      throw moved.signal.aborted && !signal.aborted
        ? moved.signal.reason
        : error;
    } finally {
      this.#roleListeners.delete(onRole);
    }
  }

  /** Runs `work` with the caller's signal, or with the default deadline. */
  async #bounded<T>(
    signal: AbortSignal | undefined,
    work: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    if (signal) return await work(signal);
    const deadline = new AbortController();
    const cancel = this.#parts.scheduler.after(callTimeoutMs, () => {
      deadline.abort(unfinished(callTimeoutMs));
    });
    try {
      return await work(deadline.signal);
    } finally {
      cancel();
    }
  }

  /** Waits until a retry can succeed after a failure under `lead`. Rethrows other errors. */
  async #beforeRepeat(
    error: unknown,
    lead: number,
    signal: AbortSignal,
  ): Promise<void> {
    const unavailable = error instanceof ConveyorError &&
      error.code === Code.Unavailable;
    if (!unavailable || signal.aborted || this.#parts.driver.stopped) {
      throw error;
    }
    const { settings, clock } = this.#parts;
    // Election timeouts vary by a factor of two, and the first election may have no winner.
    const patienceMs = 4 * settings.electionTicks * settings.tickMs;
    if (clock.monotonicMs() - this.#leaderlessSinceMs > patienceMs) {
      throw noQuorum(error as ConveyorError);
    }
    if (this.role.lead !== 0 && this.role.lead !== lead) return;
    await this.roleChangeWithin(this.#heartbeatMs, signal);
  }

  /** Resolves when the role or the leader changes. */
  async roleChange(signal: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#roleWaiters.push(resolve);
    try {
      await abortable(promise, signal);
    } finally {
      this.#roleWaiters = this.#roleWaiters.filter((each) => each !== resolve);
    }
  }

  /** The same, but waits for `ms` at most. */
  async roleChangeWithin(ms: number, signal?: AbortSignal): Promise<void> {
    const soon = new AbortController();
    const cancel = this.#parts.scheduler.after(ms, () => soon.abort());
    try {
      await this.roleChange(
        signal ? AbortSignal.any([signal, soon.signal]) : soon.signal,
      );
    } catch (error) {
      if (signal?.aborted) throw error;
    } finally {
      cancel();
    }
  }

  /** Waits until this node has applied `index`. A stopped node shows its state to nobody. */
  async #appliedUpTo(index: number, signal: AbortSignal): Promise<void> {
    if (this.appliedIndex >= index || this.#parts.driver.stopped) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#appliedWaiters.push({ index, resolve });
    this.#parts.driver.requests.catchUp();
    await abortable(promise, signal);
  }
}

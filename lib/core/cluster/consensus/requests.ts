/**
 * The requests of callers: commands, membership changes and linearizable reads. They wait for the
 * next turn of the driver, which passes them to the core together. A request is answered when the
 * node has applied it, and fails if its result becomes unknown.
 */
import type { Clock } from "../../../base/clock.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { membersOf } from "../raft/membership.ts";
import type { RaftNode } from "../raft/node.ts";
import type {
  ConfChange,
  ConfChangeSingle,
  ReadState,
  SoftState,
} from "../raft/types.ts";
import type { RaftStore } from "../store/store.ts";
import { type CommandLevels, MemberLevels } from "./command_level.ts";
import { encodeEnvelope, requestKey } from "./envelope.ts";
import { encodeMembershipContext } from "./membership_context.ts";
import { Proposals, type Proposed } from "./proposals.ts";
import { Reads } from "./reads.ts";
import { overloaded, refusalError } from "./refusal.ts";
import type { Replicated } from "./replicated.ts";
import type { ConsensusSettings } from "./settings.ts";

/** Waiting proposals on one node. More are ResourceExhausted. */
export const proposalsWaitingMax = 50_000;
/** Waiting linearizable reads on one node. More are ResourceExhausted. */
export const readsWaitingMax = 50_000;

/** The parts of the driver that requests use. */
export interface RequestsParts {
  readonly store: RaftStore;
  readonly replicated: Replicated<unknown>;
  readonly settings: ConsensusSettings;
  readonly clock: Clock;
  readonly run: number;
}

/** The requests of one node. */
export class Requests {
  readonly proposals: Proposals = new Proposals();
  readonly levels: MemberLevels;
  readonly #node: RaftNode;
  readonly #parts: RequestsParts;
  readonly #wake: () => void;
  readonly #reads: Reads;
  /** Commands for the next turn, in order. */
  #commands: { readonly request: string; readonly data: Uint8Array }[] = [];
  #changes: (() => void)[] = [];
  #leads = false;
  #isBehind = false;
  #applied: number;
  #stopped: Error | undefined;

  /** `wake` asks the driver for a turn. */
  constructor(node: RaftNode, parts: RequestsParts, wake: () => void) {
    this.#node = node;
    this.#parts = parts;
    this.#wake = wake;
    const { store, settings } = parts;
    this.#applied = store.view.initialState().applied;
    this.levels = new MemberLevels(
      store.identity.nodeId,
      parts.replicated.levelKnown,
    );
    this.#reads = new Reads(parts.run, settings.electionTicks);
  }

  /** The highest level that every member supports. */
  get levelOpen(): number {
    const { levelNeeded, levelKnown } = this.#parts.replicated;
    if (levelNeeded === levelKnown) return levelKnown;
    const members = membersOf(this.#node.status());
    return Math.max(levelNeeded, this.levels.common(members));
  }

  /** The level that a new member must support. */
  get levelNeeded(): number {
    return this.#parts.replicated.levelNeeded;
  }

  /** True if `level` may become available when all members have sent their levels. */
  mayOpen(level: number): boolean {
    return this.levelOpen < level &&
      this.levels.mayRise(level, membersOf(this.#node.status()));
  }

  /** Applies a command once, even if this node loses the lead. Rejects unless this node leads. */
  propose(
    requestId: Uint8Array,
    command: Uint8Array,
    { full, least }: CommandLevels,
  ): Promise<Proposed> {
    const request = requestKey(requestId);
    const earlier = this.#earlier(request);
    if (earlier !== undefined) return earlier;
    const { replicated, clock } = this.#parts;
    const { oldestLevel } = replicated;
    const level = full <= oldestLevel
      ? oldestLevel
      : Math.min(full, this.levelOpen);
    if (level < least) {
      const members = membersOf(this.#node.status());
      return Promise.reject(this.levels.refusal(least, members));
    }
    const atMs = Math.max(clock.nowMs(), replicated.atMs);
    const data = encodeEnvelope({ requestId, atMs, command, level });
    this.#commands.push({ request, data });
    this.#wake();
    return this.proposals.open(request);
  }

  /** Applies a membership change. `address` belongs to the nodes that it adds. */
  changeMembership(
    requestId: Uint8Array,
    changes: readonly ConfChangeSingle[],
    address: string,
  ): Promise<Proposed> {
    const request = requestKey(requestId);
    const earlier = this.#earlier(request);
    if (earlier !== undefined) return earlier;
    this.#changes.push(() => {
      const error = this.#proposeChange({
        version: 2,
        transition: "auto",
        changes,
        context: encodeMembershipContext({ requestId, address }),
      }, address);
      if (error) this.proposals.refuse(request, error);
    });
    this.#wake();
    return this.proposals.open(request);
  }

  /** Called when a caller waits for an entry that the leader has committed. */
  catchUp(): void {
    this.#isBehind = true;
    this.#wake();
  }

  /** Asks a voter to take the lead. This node's own id cancels a transfer. */
  transferLeader(nodeId: number): void {
    // A follower would forward the request, and the next leader would give the lead away again.
    this.#changes.push(() => {
      if (this.#node.status().role !== "leader") return;
      this.#node.transferLeader(nodeId);
    });
    this.#wake();
  }

  /** Resolves when this node's state contains every change that was answered before the call. See `Reader`. */
  read(skipsApply: boolean = false): Promise<number> {
    if (this.#stopped) return Promise.reject(this.#stopped);
    if (this.#reads.size >= readsWaitingMax) {
      return Promise.reject(full("read", readsWaitingMax));
    }
    const { promise, resolve, reject } = Promise.withResolvers<number>();
    this.#reads.add({ resolve, reject, skipsApply });
    this.#wake();
    return promise;
  }

  /** Passes the waiting requests to the core. */
  step(): void {
    if (this.#isBehind) this.#node.catchUp();
    this.#isBehind = false;
    const changes = this.#changes;
    this.#changes = [];
    for (const propose of changes) propose();
    const commands = this.#commands;
    this.#commands = [];
    const refusal = this.#node.propose(commands.map(({ data }) => data));
    if (refusal !== undefined) {
      const error = refusalError(refusal);
      for (const { request } of commands) this.proposals.refuse(request, error);
    }
    this.#ask();
  }

  /** Counts a tick. */
  tick(): void {
    this.#reads.tick();
    this.#ask();
  }

  confirmed(readStates: readonly ReadState[]): void {
    for (const readState of readStates) this.#reads.confirmed(readState);
  }

  /** Called when the state contains the log up to `index`. */
  applied(index: number): void {
    this.#applied = index;
    this.#reads.applied(index);
    this.#ask();
  }

  roleChanged({ role }: SoftState): void {
    const leads = role === "leader";
    if (this.#leads && !leads) this.proposals.refuseAll(outcomeUnknown());
    this.#leads = leads;
    // A leader that is gone does not answer its reads.
    this.#reads.askAgain();
    this.#wake();
  }

  /** Rejects all requests, including later ones. */
  stop(reason: Error): void {
    this.#stopped = reason;
    this.proposals.refuseAll(reason);
    this.#reads.rejectAll(reason);
  }

  /** Asks the quorum to confirm the waiting reads, unless a round is in progress. */
  #ask(): void {
    const question = this.#reads.question();
    if (question === undefined) return;
    const refusal = this.#node.readIndex(question);
    if (refusal !== undefined) {
      this.#reads.rejectUnconfirmed(refusalError(refusal));
    }
  }

  #proposeChange(
    change: ConfChange,
    address: string,
  ): ConveyorError | undefined {
    // A node that has lost the lead in this turn would forward the change. The next leader could then
    // apply it after others, and give one id to two nodes.
    if (this.#node.status().role !== "leader") return refusalError("noLeader");
    const refused = this.#parts.replicated.members.refusal(change, address);
    if (refused !== undefined) return refused;
    const refusal = this.#node.proposeConfChange(change);
    return refusal && refusalError(refusal);
  }

  /** The immediate result of a repeated or refused request. Undefined if it must be proposed. */
  #earlier(request: string): Promise<Proposed> | undefined {
    if (this.#stopped) return Promise.reject(this.#stopped);
    if (!this.#leads) return Promise.reject(refusalError("noLeader"));
    const answer = this.#parts.replicated.answerTo(request);
    if (answer !== undefined) {
      return Promise.resolve({ index: this.#applied, answer });
    }
    const waiting = this.proposals.get(request);
    if (waiting === undefined && this.proposals.size >= proposalsWaitingMax) {
      return Promise.reject(full("propose", proposalsWaitingMax));
    }
    return waiting;
  }
}

function outcomeUnknown(): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    "The result of the request is unknown: this node lost the lead; send the request again with the same id",
  );
}

function full(action: string, max: number): ConveyorError {
  return overloaded(
    `Cannot ${action}: ${max} requests are already waiting on this node`,
  );
}

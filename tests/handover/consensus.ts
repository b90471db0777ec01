/** Stands in for Raft: one log, and a real state on each router. The leader expires leases that are not renewed. */
import { Code, ConveyorError } from "../../lib/base/errors.ts";
import type { LeaseKeeper } from "../../lib/core/cluster/consensus/lease_keeper.ts";
import type { Metadata } from "../../lib/core/cluster/consensus/metadata.ts";
import { ReplicatedState } from "../../lib/core/cluster/consensus/replicated_state.ts";
import { encodeCommand } from "../../lib/core/cluster/state/command.ts";
import { State } from "../../lib/core/cluster/state/state.ts";
import type { StateEvent } from "../../lib/core/cluster/state/types.ts";
import { LeaseKind } from "../../proto/messages/state.ts";
import { type Process, tickMs, type World } from "./world.ts";

export class Consensus {
  readonly ids: readonly number[];
  readonly state: State = new State();
  readonly log: { readonly command: Uint8Array; readonly atMs: number }[] = [];
  readonly members: Set<Member> = new Set();
  hasMajority = true;
  onCommit = (): void => {};
  readonly #world: World;
  /** By the id of each lease. */
  readonly #heardMs: Map<string, number> = new Map();

  constructor(world: World, ids: readonly number[]) {
    this.ids = ids;
    this.#world = world;
    this.#sweep();
  }

  /** Returns the answer of the state. */
  commit(command: Uint8Array): Uint8Array {
    const atMs = this.#world.time.nowMs();
    this.log.push({ command, atMs });
    for (const member of this.members) member.follow();
    const { answer } = this.state.apply(command, { atMs });
    this.onCommit();
    return answer;
  }

  renew(registrationId: string): boolean {
    this.#heardMs.set(registrationId, this.#world.nowMs);
    return this.state.nodes.list()
      .some((node) => node.registrationId === registrationId && !node.expired);
  }

  #sweep(): void {
    const { nowMs } = this.#world;
    // A new leader gives each lease its whole time.
    if (!this.hasMajority) this.#heardMs.clear();
    for (const node of this.state.nodes.list()) {
      const { nodeId, registrationId, leaseTtlMs, expired } = node;
      const heardMs = this.#heardMs.getOrInsert(registrationId, nowMs);
      if (expired || nowMs - heardMs <= leaseTtlMs) continue;
      const lease = { kind: LeaseKind.Node, id: `${nodeId}`, registrationId };
      this.commit(encodeCommand({ expireLeases: { leases: [lease] } }));
    }
    this.#world.after(100, () => this.#sweep());
  }
}

/** One router's view of the cluster. */
export class Member {
  readonly replicated: ReplicatedState;
  isCutOff = false;
  /** Commands with this text wait, as they do behind a slow disk. */
  delays: string | undefined;
  /** Commands with this text are committed, but get no answer. */
  losesAnswers: string | undefined;
  readonly #consensus: Consensus;
  readonly #process: Process;
  readonly #changed: (event: StateEvent) => void;
  #applied = 0;

  constructor(
    consensus: Consensus,
    process: Process,
    changed: (event: StateEvent) => void,
  ) {
    this.#consensus = consensus;
    this.#process = process;
    this.#changed = changed;
    type Options = { readonly signal?: AbortSignal };
    const metadata = {
      members: consensus.ids,
      disk: { slowWriteMs: 0, changeMs: 0, isOutpaced: false },
      read: ({ signal }: Options) => this.#ask(() => {}, signal),
      propose: (command: Uint8Array, { signal }: Options) => {
        const has = (text?: string) =>
          text !== undefined &&
          new TextDecoder().decode(command).includes(text);
        return this.#ask(
          () => ({ answer: consensus.commit(command) }),
          signal,
          () => has(this.delays),
          () => has(this.losesAnswers),
        );
      },
    };
    this.replicated = new ReplicatedState(
      metadata as unknown as Metadata<StateEvent>,
      new State(),
    );
    consensus.members.add(this);
    this.#apply();
  }

  readonly leases: Pick<LeaseKeeper, "renew"> = {
    renew: ({ registrationId }) =>
      this.#ask(() =>
        this.#consensus.renew(registrationId)
          ? { kind: "renewed", lastsMs: 0 }
          : { kind: "unknown" }
      ),
  };

  follow(): void {
    this.#process.after(tickMs, () => this.isCutOff || this.#apply());
  }

  #apply(): void {
    const { state } = this.replicated;
    for (const entry of this.#consensus.log.slice(this.#applied)) {
      const { events } = state.apply(entry.command, entry);
      this.#applied++;
      for (const event of events) this.#changed(event);
    }
  }

  /** Runs `work` at the leader as soon as this router reaches one. */
  #ask<T>(
    work: () => T,
    signal?: AbortSignal,
    waits = () => false,
    isLost = () => false,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      const abort = () =>
        reject(new ConveyorError(Code.Unavailable, "timeout"));
      if (signal?.aborted) return abort();
      signal?.addEventListener("abort", abort, { once: true });
      const send = (): void => {
        if (signal?.aborted) return;
        if (this.isCutOff || !this.#consensus.hasMajority || waits()) {
          return void this.#process.after(100, send);
        }
        const answer = work();
        if (isLost()) return;
        signal?.removeEventListener("abort", abort);
        this.#apply();
        resolve(answer);
      };
      this.#process.after(tickMs, send);
    });
  }
}

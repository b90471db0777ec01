/**
 * A client of the cluster. It sends one operation after another to some node. Without an answer it repeats
 * the operation under its request id, up to a time limit. It records everything in the history. Each value
 * is written once, so that the checker knows who wrote it.
 */
import { requestIdBytes } from "../../lib/base/metadata_keys.ts";
import type { Metadata } from "../../lib/core/cluster/consensus/metadata.ts";
import {
  decodeKvAnswer,
  encodeKvCommand,
  type KvChange,
  type KvCommand,
} from "../fixtures/consensus/kv_machine.ts";
import type { Chance } from "./chance.ts";
import type { HistoryEvent } from "./history.ts";
import type { Invariants } from "./invariants.ts";
import type { Network } from "./network.ts";
import { Process, SimClock } from "./process.ts";
import type { WatchedMachine } from "./watched_machine.ts";
import type { World } from "./world.ts";

/** A node, as clients call it. */
export interface Service {
  readonly process: Process;
  readonly metadata: Metadata<KvChange>;
  readonly machine: WatchedMachine;
}

/** What all clients share. */
export interface ClientSite {
  readonly world: World;
  readonly network: Network;
  readonly invariants: Invariants;
  /** Ids of the nodes that clients may call. */
  readonly nodes: () => readonly number[];
  readonly service: (node: number) => Service | undefined;
  readonly history: HistoryEvent[];
  /** The operations that got an answer. */
  readonly acked: { count: number };
}

export interface ClientHabits {
  readonly keys: number;
  /** The average time between two operations. */
  readonly pauseMs: number;
  /** The share of reads. */
  readonly reads: number;
  /** The share of large values, and their size in bytes. */
  readonly large: { readonly share: number; readonly bytes: number };
}

/** Client ids start here, so that the network can tell clients from nodes. */
export const firstClient = 1_000;
/** How long a client retries an operation. After that its outcome is unknown. */
const patienceMs = 8_000;
const retryMs = 100;

export class SimClient {
  readonly #site: ClientSite;
  readonly #habits: ClientHabits;
  readonly #number: number;
  readonly #process: Process;
  readonly #chance: Chance;
  #count = 0;
  #stopping = false;
  #idle = false;

  constructor(number: number, site: ClientSite, habits: ClientHabits) {
    this.#site = site;
    this.#habits = habits;
    this.#number = number;
    const { world } = site;
    this.#process = new Process(
      world,
      firstClient + number,
      new SimClock(world),
    );
    this.#chance = world.chance(`client ${number}`);
    this.#run();
  }

  /** True if the client has no operation in progress and starts none. */
  get idle(): boolean {
    return this.#idle;
  }

  /** Stops starting operations. */
  stop(): void {
    this.#stopping = true;
  }

  async #run(): Promise<void> {
    const { pauseMs, reads } = this.#habits;
    for (;;) {
      await this.#process.pauseFor(this.#chance.exponential(pauseMs));
      if (this.#stopping) break;
      if (this.#chance.happens(reads)) await this.#read();
      else await this.#write();
    }
    this.#idle = true;
  }

  async #read(): Promise<void> {
    const key = this.#key();
    this.#begin({ op: "get", key });
    const { invariants } = this.#site;
    const value = await this.#patiently(
      async ({ metadata, machine }, signal) => {
        // This is stricter than the history: when a client learns of a write, most nodes have applied it.
        const floor = invariants.committed;
        const index = await metadata.read({ signal });
        if (index < floor) {
          invariants.violate(
            `a read at index ${index} began after index ${floor} was committed`,
          );
        }
        return { value: machine.get(key) };
      },
    );
    this.#end(value);
  }

  async #write(): Promise<void> {
    const command = this.#command();
    const bytes = encodeKvCommand(command);
    const requestId = this.#requestId();
    this.#begin(command);
    this.#end(
      await this.#patiently(async ({ metadata }, signal) => {
        const { answer } = await metadata.propose(bytes, {
          requestId,
          signal,
        });
        return { value: decodeKvAnswer(answer) };
      }),
    );
  }

  /** Tries one node after another. Returns undefined if the outcome is unknown. */
  async #patiently<T>(
    work: (service: Service, signal: AbortSignal) => Promise<T>,
  ): Promise<T | undefined> {
    const { world, network, nodes, service } = this.#site;
    const untilMs = world.nowMs + patienceMs;
    while (world.nowMs < untilMs) {
      const node = this.#chance.pick(nodes());
      try {
        return await network.call(
          this.#process,
          node,
          () => service(node),
          work,
        );
      } catch {
        await this.#process.pauseFor(this.#chance.exponential(retryMs));
      }
    }
    return undefined;
  }

  #begin(command: KvCommand): void {
    const { op, key } = command;
    this.#site.history.push({
      type: "invoke",
      client: this.#number,
      op,
      key,
      ...(command.op === "get" ? {} : { value: command.value }),
      ...(command.op === "cas" ? { expected: command.expected } : {}),
      time: this.#site.world.nowMs,
    });
  }

  #end(
    result: { readonly value: string | null | undefined } | undefined,
  ): void {
    const { history, world, acked } = this.#site;
    history.push({
      type: "return",
      client: this.#number,
      outcome: result === undefined ? "unknown" : "ok",
      ...(result?.value === undefined ? {} : { value: result.value }),
      time: world.nowMs,
    });
    if (result !== undefined) acked.count++;
  }

  #command(): KvCommand {
    const { large } = this.#habits;
    const key = this.#key();
    const draw = this.#chance.next();
    const value = `,${this.#number}.${++this.#count}`;
    if (draw < 0.3) return { op: "append", key, value };
    if (draw < 0.65) {
      const padding = this.#chance.happens(large.share) ? large.bytes : 0;
      return { op: "put", key, value: value.padStart(padding, "x") };
    }
    return { op: "cas", key, expected: this.#guess(key), value };
  }

  /** The value of the key on some node, as a guess. */
  #guess(key: string): string | null {
    const { nodes, service } = this.#site;
    return service(this.#chance.pick(nodes()))?.machine.get(key) ?? null;
  }

  #key(): string {
    return `k${this.#chance.below(this.#habits.keys)}`;
  }

  #requestId(): Uint8Array {
    const id = new Uint8Array(requestIdBytes);
    const view = new DataView(id.buffer);
    // The first bit separates request ids of clients from those of nodes.
    view.setUint32(0, 0x8000_0000 + this.#number);
    view.setUint32(12, this.#count);
    return id;
  }
}

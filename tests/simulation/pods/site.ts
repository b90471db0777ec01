/** The pods of a simulation, a client that writes through them, and the rules that must hold at all times. */
import { resolveConsensusOptions } from "../../../lib/core/cluster/consensus/settings.ts";
import type { NodeIdentity } from "../../../lib/core/cluster/store/store.ts";
import { encodeKvCommand } from "../../fixtures/consensus/kv_machine.ts";
import type { Chance } from "../chance.ts";
import { Network } from "../network.ts";
import { World } from "../world.ts";
import { Pod, type Up } from "./pod.ts";

const writeMs = 300;
/** A router that has run for so long is no longer the one that asked for its address. */
const settledMs = 3_000;

export class Site {
  readonly world: World;
  readonly network: Network;
  readonly chance: Chance;
  readonly settings = resolveConsensusOptions({
    heartbeatIntervalMs: 400,
    snapshotLogBytes: 2_000,
    logTailEntries: 5,
  });
  readonly removeAfterMs = 8_000;
  readonly pods: readonly Pod[];
  readonly founders: readonly Pod[];
  /** The nodes that have something which nobody else has. */
  readonly keepers = new Set<number>();
  readonly acked: string[] = [];
  /** True if older disks may have a majority. Acked writes can then be lost, and ids can come again. */
  mayFork = false;
  /** The numbers of the pods that have given up their history. */
  readonly losers: number[] = [];
  /** The number of streams that pods have opened. */
  streams = 0;
  violation: string | undefined;
  readonly #named = new Set<string>();
  readonly #leaders = new Map<string, number>();
  #names = 0;

  constructor(seed: number, founders: number, others: number) {
    this.world = new World(seed);
    this.network = new Network(this.world);
    this.chance = this.world.chance("site");
    this.pods = Array.from(
      { length: founders + others },
      (_, at) => new Pod(this, at + 1),
    );
    this.founders = this.pods.slice(0, founders);
    this.world.onEvent = (number) => {
      this.#observe(this.pod(number)?.up);
      this.#compare(this.pod(number)?.up);
    };
    this.#write();
  }

  pod(number: number): Pod | undefined {
    return this.pods[number - 1];
  }

  /** The running router that leads in the highest term. */
  get leader(): Up | undefined {
    return this.pods.flatMap(({ up }) => up ?? [])
      .filter(({ node }) => node.metadata.role.role === "leader")
      .sort((a, b) => b.node.metadata.term - a.node.metadata.term)[0];
  }

  /** Runs for `ms`, or until `done`. Throws at the first broken rule. */
  async pass(ms: number, done = () => false): Promise<void> {
    const untilMs = this.world.nowMs + ms;
    await this.world.run(() =>
      this.violation !== undefined || this.world.nowMs >= untilMs || done()
    );
    if (this.violation !== undefined) throw new Error(this.violation);
  }

  newName(): string {
    return `name-${++this.#names}`;
  }

  violate(rule: string): void {
    this.violation ??= `at ${Math.round(this.world.nowMs)} ms, ${rule}`;
  }

  losesHistory({ number }: Pod): void {
    this.losers.push(number);
    this.alerts(`pod ${number} gives up its history`);
  }

  alerts(what: string): void {
    if (!this.mayFork) this.violate(`a false alarm: ${what}`);
  }

  /** A router has decided to found a cluster. */
  founds(): void {
    const holder = this.founders.find(({ volume }) => volume.store);
    if (holder) this.violate(`a second founding, beside pod ${holder.number}`);
  }

  /** A volume has got a store. */
  isNamed({ clusterId, nodeId }: NodeIdentity): void {
    const name = `${nodeId} of ${clusterId}`;
    if (this.#named.has(name) && !this.mayFork) {
      this.violate(`two disks are node ${name}`);
    }
    this.#named.add(name);
  }

  /** A leader gives up a member for the router that asks at its address. */
  isReplaced(nodeId: number): void {
    this.keepers.delete(nodeId);
    const address = this.leader?.node.metadata.members
      .find(({ id }) => id === nodeId)?.address;
    const pushed = this.pods.find(({ up, number }) =>
      up?.identity.nodeId === nodeId && address?.includes(`-${number}:`) &&
      up.sinceMs < this.world.nowMs - settledMs
    );
    if (pushed) this.violate(`running node ${nodeId} is pushed out`);
  }

  #observe(up: Up | undefined): void {
    if (up?.node.metadata.role.role !== "leader") return;
    const { identity: { clusterId, nodeId }, node: { metadata } } = up;
    const term = `term ${metadata.term} of ${clusterId}`;
    if ((this.#leaders.get(term) ?? nodeId) !== nodeId) {
      this.violate(`two leaders in ${term}`);
    }
    this.#leaders.set(term, nodeId);
    for (const { id, removed } of metadata.members) {
      if (!removed || !this.keepers.has(id)) continue;
      this.violate(`node ${id} was removed with its letters`);
    }
  }

  /** Of two routers that are ready under one leader, one must have all writes of the other. */
  #compare(up: Up | undefined): void {
    if (!up?.isReady || up.node.metadata.role.lead === 0) return;
    const { term, role: { lead } } = up.node.metadata;
    const own = up.machine.get("writes") ?? "";
    for (const { up: other, number } of this.pods) {
      if (
        !other?.isReady || other.identity.clusterId !== up.identity.clusterId
      ) continue;
      const { metadata } = other.node, its = other.machine.get("writes") ?? "";
      if (metadata.term !== term || metadata.role.lead !== lead) continue;
      if (own.startsWith(its) || its.startsWith(own)) continue;
      this.violate(
        `pods ${up.process.node} and ${number} are ready with different writes`,
      );
    }
  }

  /** A router that answers a write must have all writes that were answered before it began. */
  #write(): void {
    this.world.after(writeMs, 0, () => this.#write());
    const { up } = this.chance.pick(this.pods);
    if (!up?.isReady) return;
    const { metadata } = up.node, before = [...this.acked];
    const value = `<${this.newName()}>`;
    const command = encodeKvCommand({ op: "append", key: "writes", value });
    up.process.enter(() =>
      void metadata.propose(command).then(() => {
        if (!up.process.alive || metadata.appliedIndex === 0) return;
        const writes = up.machine.get("writes") ?? "";
        // A node that has stopped shows its state to nobody.
        if (!writes.includes(value)) return;
        const lost = before.find((each) => !writes.includes(each));
        if (lost && !this.mayFork) this.violate(`write ${lost} is lost`);
        if (metadata.status().voters.length < 2) {
          this.violate("a write is answered that only one disk has");
        }
        this.acked.push(value);
      }, () => {})
    );
  }
}

/**
 * Routers with the product's flow, leases, ownerships and cursors. One partition goes to two sinks: `store` replaces
 * by key, and `log` appends, unless the setup says otherwise.
 */
import type { Random } from "../../lib/base/random.ts";
import { seededRandom } from "../fixtures/seeded_random.ts";
import { encodeCommand } from "../../lib/core/cluster/state/command.ts";
import { runnable } from "../../lib/pipelines/plan/compile.ts";
import { Flow } from "../../lib/core/flow/front/flow.ts";
import type { ServiceDirectory } from "../../lib/core/flow/ports.ts";
import { PullSupervisor } from "../../lib/core/pull/pull_supervisor.ts";
import type { AssignmentRecord } from "../../lib/core/pull/assignment_record.ts";
import { assignmentKey } from "../../lib/core/pull/stored_assignment.ts";
import { lateWritesOf } from "../../lib/router/hosting/stages/late_writes.ts";
import { configCodec } from "../../proto/shared_codecs.ts";
import { planFrom, postgres } from "../fixtures/flow/plans.ts";
import { Consensus, Member } from "./consensus.ts";
import {
  type loads,
  sourceId,
  Topic,
  type TopicSource,
  topicSource,
} from "./source.ts";
import { Link, Target } from "./target.ts";
import { Process, World } from "./world.ts";

/** The `attempt_timeout` of both sinks. A target applies a write within this time, unless its router is paused. */
export const timeoutMs = 8_000;

export interface Setup {
  readonly seed: number;
  readonly load: keyof typeof loads;
  /** With "slot", the source cannot go back. */
  readonly source: "topic" | "slot";
  readonly logLingerMs?: number;
  /** @default "nothing" */
  readonly logReplacesBy?: "nothing" | "key";
  /** @default 3 */
  readonly size?: 1 | 3;
}

/** The ids of the source and the store. */
interface Names {
  readonly source: string;
  readonly store: string;
}

export const usualNames: Names = { source: "in", store: "store" };

export class Cluster {
  readonly world: World = new World();
  readonly consensus: Consensus;
  readonly topic: Topic;
  readonly store: Target = new Target();
  readonly log: Target = new Target();
  readonly routers: Router[];
  /** The leases that have held the partition, in order. */
  readonly holders: string[] = [];
  hasDoubted = false;
  readonly gaps: string[] = [];
  readonly random: Random;
  /** Undefined while the pipeline is disabled. */
  names: Names | undefined = usualNames;
  readonly #setup: Setup;

  constructor(setup: Setup) {
    const { seed, load, size = 3 } = setup, ids = [1, 2, 3].slice(0, size);
    this.#setup = setup;
    this.consensus = new Consensus(this.world, ids);
    this.topic = new Topic(this.world, load);
    this.random = seededRandom(seed);
    const config = configCodec.encode(this.planOf(usualNames).config);
    this.consensus.commit(
      encodeCommand({ createPipeline: { pipelineId: "p", config } }),
    );
    this.consensus.onCommit = () => {
      const { holder, doubts = [] } = this.assignment ?? {};
      this.hasDoubted ||= doubts.length > 0;
      if (holder && holder !== this.holders.at(-1)) this.holders.push(holder);
    };
    this.routers = ids.map((id) => new Router(this, id));
  }

  /** The router that has the partition now. */
  get holder(): Router | undefined {
    const { state } = this.consensus;
    const { holder } = this.assignment ?? {};
    const node = state.nodes.list()
      .find((node) => node.registrationId === holder && !node.expired);
    return node && this.routers[node.nodeId - 1];
  }

  get assignment(): AssignmentRecord | undefined {
    const key = assignmentKey({ sourceId, partition: 0 });
    const { data } = this.consensus.state.checkpoints.get(key) ?? {};
    return data && JSON.parse(new TextDecoder().decode(data));
  }

  get isRepaired(): boolean {
    return this.assignment!.doubts.every(({ waitMs }) => waitMs === undefined);
  }

  /** The keys whose last value at a sink that replaces is not the newest that it has got. */
  get staleKeys(): string[] {
    const { store, log } = this;
    return (this.#setup.logReplacesBy === "key" ? [store, log] : [store])
      .flatMap((target) => this.#staleKeysAt(target));
  }

  #staleKeysAt({ applied }: Target): string[] {
    const { keyOf } = this.topic;
    const last = new Map(applied.map((n) => [keyOf(n), n]));
    const stale = applied.filter((n) => n > last.get(keyOf(n))!);
    return [...new Set(stale.map(keyOf))].filter((key) => key !== "");
  }

  planOf(names: Names): ReturnType<typeof planFrom> {
    const { source, logLingerMs = 0, logReplacesBy = "nothing" } = this.#setup;
    const retry =
      `retry: { attempt_timeout: ${timeoutMs}ms, initial_backoff: 100ms, max_backoff: 500ms }`;
    return planFrom({
      [names.source]: source === "slot"
        ? postgres("tables: [a]")
        : "connector: generate",
      [names.store]:
        `sink: store, replaces_by: key, batch: { linger: 0s }, ${retry}`,
      log:
        `sink: log, replaces_by: ${logReplacesBy}, batch: { linger: ${logLingerMs}ms }, ${retry}`,
    }, `${names.source} -> ${names.store}, ${names.source} -> log`);
  }

  /** Updates the pipeline on all routers, or disables it. A renamed source is not read. */
  apply(names: Names | undefined): void {
    this.names = names;
    for (const router of this.routers) router.applied();
  }

  restart({ id }: Router): void {
    this.routers[id - 1] = new Router(this, id);
  }
}

export class Router {
  readonly id: number;
  readonly process: Process;
  readonly member: Member;
  readonly toStore: Link;
  readonly toLog: Link;
  readonly flow: Flow;
  readonly source: TopicSource;
  readonly #pulls: PullSupervisor;
  readonly #cluster: Cluster;

  constructor(cluster: Cluster, id: number) {
    const { world, consensus, random } = cluster;
    const process = this.process = new Process(world);
    const time = { clock: process, scheduler: process, random };
    this.id = id;
    this.#cluster = cluster;
    this.member = new Member(consensus, process, (event) => {
      if (event.kind === "pullOwnersChanged") this.#pulls?.changed();
      if (event.kind === "checkpointSaved") {
        this.#pulls?.checkpointSaved(event.serviceId);
      }
    });
    this.toStore = new Link(world, process, cluster.store);
    this.toLog = new Link(world, process, cluster.log);
    const { replicated, leases } = this.member;
    const services = {
      source: () => undefined,
      pick: ({ stageId: id }: { readonly stageId: string }) => ({
        id,
        port: id === "log" ? this.toLog : this.toStore,
      }),
    } as ServiceDirectory;
    const flow = this.flow = new Flow({
      ...time,
      services,
      deadLetters: { put: () => Promise.reject(new Error("a dead letter")) },
      offsets: { committed: () => undefined, commit: () => Promise.resolve() },
      release: () => {},
      warn: () => {},
    });
    const source = this.source = topicSource(
      cluster.topic,
      process,
      replicated,
    );
    const gaps = {
      keep: (_stage: unknown, _partition: number, { id }: { id: string }) =>
        Promise.resolve(void cluster.gaps.push(id)),
    };
    this.#pulls = new PullSupervisor({
      ...time,
      replicated,
      leases,
      nodeId: id,
      clusterId: "c",
      flow: {},
      intake: flow,
      channels: undefined!,
      localSources: () => cluster.names?.source === "in" ? [source] : [],
      lateWrites: lateWritesOf({
        replicated,
        flow,
        gaps,
        onLateWrite: "reread",
      }),
    });
    this.#pulls.start(() => `http://router-${id}`);
    this.applied();
  }

  applied(): void {
    const { names } = this.#cluster;
    const compiled = names && runnable(this.#cluster.planOf(names));
    if (compiled?.kind === "invalid") throw new Error("The plan has faults");
    if (compiled) this.flow.setPipeline(compiled.pipeline);
    else void this.flow.removePipeline("p");
    this.#pulls.changed(this.source.sourceId);
  }

  /** Commits no offset, but does all that comes before. */
  commit(): Promise<void> {
    return this.#pulls.commit([]);
  }

  kill(): void {
    this.process.isDead = true;
    this.#cluster.consensus.members.delete(this.member);
  }

  /** Stops as at SIGTERM. */
  async stop(drainMs = 5_000): Promise<void> {
    let hasStopped = false;
    const timeout = new Promise<void>((end) =>
      this.process.after(drainMs, end)
    );
    void Promise.race([this.#pulls.leave(), timeout])
      .then(() => this.#pulls.close())
      .then(() => hasStopped = true);
    await this.#cluster.world.until("the stop", () => hasStopped);
    this.kill();
  }
}

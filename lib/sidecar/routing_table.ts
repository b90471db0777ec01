/**
 * Where the stages of the assigned pipelines run, by the last message of the cluster: in this pod,
 * in another one, or nowhere yet. Stages whose records are pulled run at a router. The table is
 * read for each call, so records in flight follow a stage that moves.
 */
import { quote } from "../base/errors.ts";
import { isHosted } from "../metadata/state/pipeline_outline.ts";
import type {
  CallLimits,
  InstanceRequest,
  Picked,
  RegisteredSource,
  Replicas,
  ServedKind,
  ServedStage,
  ServiceDirectory,
} from "../records/flow/ports.ts";
import { systemRandom } from "../base/random.ts";
import type { ChannelPool } from "../net/channel_pool.ts";
import {
  type InstanceConnection,
  portOf,
} from "../records/flow/calls/stage_ports.ts";
import type { ReplicaSet } from "../records/replicas/replica_set.ts";
import { StageType } from "../../proto/messages/router.ts";
import type {
  PipelineAssignment,
  StageAssignment,
} from "../../proto/messages/sidecar.ts";
import { LocalCalls } from "./local_calls.ts";
import { LocalBalancers, type LocalInstances } from "./local_balancers.ts";

export interface RoutingTableParts {
  readonly sidecarId: string;
  readonly pool: ChannelPool;
  /** URL at which this sidecar takes records from others. */
  readonly ownUrl: () => string;
  /** Services of the pod. Connections to them stay open even without a stage. */
  readonly services: LocalInstances;
  /** Routers of the cluster, for stages whose records are pulled. */
  readonly routers: readonly string[];
}

/** Where a stage runs: one place, or any of several. */
interface Place {
  readonly id: string;
  readonly url: string;
  readonly isLocal: boolean;
  /** Name of its service. */
  readonly service: string;
}

export class RoutingTable implements ServiceDirectory {
  readonly #parts: RoutingTableParts;
  /** By pipeline and stage. */
  readonly #places: Map<string, ReadonlyMap<string, readonly Place[]>> =
    new Map();
  readonly #unplaced: Map<string, ReadonlyMap<string, string>> = new Map();
  /** Number of stages at each URL. */
  readonly #stagesAt: Map<string, number> = new Map();
  /** Other URLs whose connections stay open. */
  #others: ReadonlySet<string> = new Set();
  /** Calls in flight by URL. */
  readonly #calls: Map<string, number> = new Map();
  readonly #balancers: LocalBalancers;
  readonly #localCalls: LocalCalls = new LocalCalls();

  constructor(parts: RoutingTableParts) {
    this.#parts = parts;
    this.#balancers = new LocalBalancers(
      parts.services,
      systemRandom,
      ({ url, service }) => this.#connection(url, service),
    );
  }

  /**
   * Sets where the stages of a pipeline run. Records of the stages in `pulled` go to a router,
   * which keeps them for consumers.
   */
  set(
    { pipelineId, stages, config }: PipelineAssignment,
    pulled: ReadonlySet<string> = new Set(),
  ): void {
    const routers = this.#parts.routers.map((url): Place => ({
      id: `router ${url}`,
      url,
      isLocal: false,
      service: "",
    }));
    const places = new Map(stages.map((stage) => [
      stage.stageId,
      pulled.has(stage.stageId) ? routers : placesOf(stage),
    ]));
    const unplaced = stages.filter(({ stageId, stageType }) =>
      stageType !== StageType.Source && places.get(stageId)!.length === 0
    );
    const hosted = new Set(
      config?.stages.filter((stage) => isHosted(stage) || stage.address).map((
        { id },
      ) => id),
    );
    this.#unplaced.set(
      pipelineId,
      new Map(
        unplaced.map(({ stageId, serviceName }) => [
          stageId,
          hosted.has(stageId)
            ? "a sidecar runs no connector and no function, and calls no url: push these records to a router"
            : `no pod has a working service ${quote(serviceName)}`,
        ]),
      ),
    );
    this.#replace(pipelineId, places);
  }

  /** Stages of a pipeline that no pod runs, each with the reason. */
  unplaced(pipelineId: string): ReadonlyMap<string, string> {
    return this.#unplaced.get(pipelineId) ?? new Map();
  }

  /** Removes a pipeline. */
  delete(pipelineId: string): void {
    this.#unplaced.delete(pipelineId);
    this.#replace(pipelineId, undefined);
  }

  /** Calls in flight to the service or sidecar at `url`. */
  callsTo(url: string): number {
    return this.#calls.get(url) ?? 0;
  }

  /** Calls in flight to all of them. */
  get calls(): number {
    let calls = 0;
    for (const each of this.#calls.values()) calls += each;
    return calls;
  }

  /** The health of services may have changed: calls to broken instances are moved. */
  leaveBroken(): void {
    this.#localCalls.leaveBroken(this.#parts.services);
  }

  pick<Kind extends ServedKind>(
    request: InstanceRequest<Kind>,
  ): Picked<Kind> {
    const { kind, pipelineId, stageId, leaveOut } = request;
    if (kind !== "relay") return this.#localSet(request)?.pick(request);
    const place = this.#places.get(pipelineId)?.get(stageId)
      ?.find(({ id }) => !leaveOut(id));
    if (place === undefined) return undefined;
    const { id, url, isLocal } = place;
    // These records were to go to another pod, but their stage has moved here since.
    const connection = this.#connection(isLocal ? this.#parts.ownUrl() : url);
    return { id, port: portOf(kind, connection) } as Picked<Kind>;
  }

  replicas(stage: ServedStage): Replicas | undefined {
    const set = this.#localSet(stage);
    return set &&
      {
        healthy: set.healthy.length,
        dropsRepeats: set.dropsRepeats,
        isFull: set.isFull,
      };
  }

  /** A source is known only by its own name, as pods do not see the registry. */
  source(_sourceId: string): RegisteredSource | undefined {
    return undefined;
  }

  #localSet(
    { kind, pipelineId, stageId, selector }: ServedStage,
  ): ReplicaSet | undefined {
    const place = this.#places.get(pipelineId)?.get(stageId)
      ?.find(({ isLocal }) => isLocal);
    if (place === undefined || kind === "relay") return undefined;
    return this.#balancers.replicasOf(kind, selector, place);
  }

  /** `service` is the name of a service in this pod. */
  #connection(url: string, service?: string): InstanceConnection {
    const { pool, sidecarId } = this.#parts;
    return {
      call: async (method, request, limits) => {
        const call = (limits: CallLimits) =>
          pool.call(url, method, request, limits);
        this.#count(url, 1);
        try {
          return service === undefined
            ? await call(limits)
            : await this.#localCalls.run(service, url, limits, call);
        } finally {
          this.#count(url, -1);
        }
      },
      incarnation: () => pool.incarnation(url),
      sender: sidecarId,
    };
  }

  #count(url: string, change: number): void {
    add(this.#calls, url, change);
  }

  /** Replaces the routes of a pipeline. */
  #replace(pipelineId: string, places: Places | undefined): void {
    const before = this.#places.get(pipelineId);
    if (places) this.#places.set(pipelineId, places);
    else this.#places.delete(pipelineId);
    for (const url of urlsOf(places)) add(this.#stagesAt, url, 1);
    const left = urlsOf(before).filter((url) => {
      add(this.#stagesAt, url, -1);
      return !this.#stagesAt.has(url);
    });
    const { ownUrl, services } = this.#parts;
    const others = new Set([
      ownUrl(),
      ...services.list.map(({ localEndpoint }) => localEndpoint),
    ]);
    const isAnyGone = left.length > 0 || !this.#others.isSubsetOf(others);
    this.#others = others;
    if (isAnyGone) this.#hangUp();
  }

  /** Closes connections to URLs without stages. Their calls in flight go elsewhere. */
  #hangUp(): void {
    this.#parts.pool.keepOnly(this.#others.union(this.#stagesAt));
  }
}

type Places = ReadonlyMap<string, readonly Place[]>;

function urlsOf(places: Places | undefined): string[] {
  return [...places?.values() ?? []].flat().map(({ url }) => url);
}

/** Adds to a counter, and removes it at zero. */
function add(counts: Map<string, number>, url: string, change: number): void {
  const count = (counts.get(url) ?? 0) + change;
  if (count > 0) counts.set(url, count);
  else counts.delete(url);
}

function placesOf(
  { localEndpoint, remoteSidecar, serviceName: service }: StageAssignment,
): Place[] {
  if (localEndpoint !== undefined) {
    const [id, url] = [localEndpoint, localEndpoint];
    return [{ id, url, isLocal: true, service }];
  }
  if (remoteSidecar === undefined) return [];
  const { sidecarId, endpoint: url } = remoteSidecar;
  return [{ id: `${sidecarId} ${url}`, url, isLocal: false, service }];
}

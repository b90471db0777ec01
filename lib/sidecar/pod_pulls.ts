/**
 * Pulls from the sources of a pod that have a URL, while a pipeline takes their
 * records. Each pod has its own sources, so no other sidecar pulls from these.
 */
import { ServiceType } from "../../proto/messages/sidecar.ts";
import type { Metric } from "../core/monitoring/sample.ts";
import type { CalledService } from "../core/net/channel_pool.ts";
import type { Transport } from "../core/net/transport.ts";
import type { PullListener } from "../core/pull/pull_attempt.ts";
import { pullMetrics } from "../core/pull/pull_metrics.ts";
import { pullTroubles } from "../core/pull/pull_troubles.ts";
import {
  namedChannels,
  type PullPorts,
  SourcePull,
} from "../core/pull/source_pull.ts";
import type { KnownService } from "./known_service.ts";
import { PassedPull } from "./passed_pull.ts";
import type { Place } from "./source_places.ts";
import { isPulled } from "../core/cluster/state/source_presence.ts";
import type { Flow } from "../core/flow/front/flow.ts";

export interface PodPullsParts extends PullPorts {
  readonly sidecarId: string;
  /** The known services of the pod. */
  readonly services: () => readonly KnownService[];
  /** Names of the sources whose records a pipeline takes here. */
  readonly wanted: () => ReadonlySet<string>;
  /** Where the records of a source go. Undefined while that is open. */
  readonly placeOf: (sourceId: string) => Place | undefined;
  /** Defined for a source that has registered too. That can happen after its pull has started. */
  readonly nameInPod: (name: string, url: string) => CalledService | undefined;
  readonly routers: Transport;
  readonly counters: Flow["counters"];
  /** Largest number of records in flight per source. */
  readonly inFlightMax: number;
}

export class PodPulls {
  readonly #parts: PodPullsParts;
  /** By place, URL and name. */
  readonly #pulls: Map<string, SourcePull> = new Map();
  readonly #ending: Set<SourcePull> = new Set();
  /** The latest session of each pull whose records go to a router. */
  readonly #passed: Map<SourcePull, PassedPull> = new Map();
  #over = false;

  constructor(parts: PodPullsParts) {
    this.#parts = parts;
  }

  /** Starts and stops pulls after a change of services or pipelines. */
  look(): void {
    if (this.#over) return;
    const { placeOf } = this.#parts;
    const sources = new Map<string, KnownService>(
      this.wanted.flatMap((service) => {
        const place = placeOf(service.serviceName);
        return place ? [[`${place} ${keyOf(service)}`, service] as const] : [];
      }),
    );
    for (const [key, pull] of this.#pulls) {
      if (!sources.has(key)) this.#end(key, pull);
    }
    for (const pull of this.#ending) this.#passed.get(pull)?.endIfRefused();
    for (const [key, service] of sources) {
      if (!this.#pulls.has(key)) this.#pulls.set(key, this.#start(service));
    }
  }

  #start(
    { serviceName: sourceId, localEndpoint: url }: KnownService,
  ): SourcePull {
    const { sidecarId, inFlightMax, placeOf, routers, counters } = this.#parts;
    const openSession = (listener: PullListener): PassedPull => {
      const session = new PassedPull(routers, sourceId, listener, counters);
      this.#passed.set(pull, session);
      return session;
    };
    const { channels, nameInPod } = this.#parts;
    const target = {
      sourceId,
      partition: undefined,
      url,
      channels: namedChannels(channels, () => nameInPod(sourceId, url)),
      consumerId: `conveyor-${sidecarId}`,
      inFlightMax,
      ...placeOf(sourceId) === "router" && { openSession },
    };
    // This flow does not know the records that are still in flight at a router.
    const earlier = [...this.#passed.keys()].filter((each) =>
      each.isEnding && each.target.sourceId === sourceId
    );
    const pull = new SourcePull(target, this.#parts, earlier);
    return pull;
  }

  /** The sources with a URL whose records a pipeline takes. */
  get wanted(): readonly KnownService[] {
    const pulled = this.#parts.services().filter(isPulled);
    const names = pulled.length > 0 ? this.#parts.wanted() : undefined;
    return pulled.filter(({ serviceName }) => names?.has(serviceName));
  }

  /** True while a pull sends its records to a router. */
  get isPassing(): boolean {
    return this.#passed.size > 0;
  }

  /** The pulled records that are in flight at routers. */
  get passedRecords(): number {
    return this.#passed.values().reduce((sum, it) => sum + it.inFlight, 0);
  }

  /** Names of the sources that the sidecar pulls. */
  get sourceIds(): readonly string[] {
    return [
      ...new Set(this.#pulls.values().map(({ target }) => target.sourceId)),
    ];
  }

  /** An operator has reset the source, so it is pulled from its new position. */
  restart(sourceId: string): void {
    for (const [key, pull] of this.#pulls) {
      if (pull.target.sourceId === sourceId) this.#end(key, pull);
    }
    this.look();
  }

  troubles(): ReturnType<typeof pullTroubles> {
    return pullTroubles(this.#pulls.values());
  }

  metrics(): Iterable<Metric> {
    return pullMetrics([...this.#pulls.values()]);
  }

  /** Stops reading. Resolves when all records read are settled and acknowledged. */
  async leave(): Promise<void> {
    this.#over = true;
    for (const [key, pull] of this.#pulls) this.#end(key, pull);
    await Promise.all([...this.#ending].map((pull) => pull.drain()));
  }

  /** Stops at once. Idempotent. */
  async close(): Promise<void> {
    const left = this.leave();
    for (const pull of this.#ending) void pull.close();
    await left;
  }

  #end(key: string, pull: SourcePull): void {
    this.#pulls.delete(key);
    this.#ending.add(pull);
    pull.drain().then(async () => {
      this.#ending.delete(pull);
      await this.#passed.get(pull)?.close();
      this.#passed.delete(pull);
    });
  }
}

/** A source without a URL pushes. */
export function pushes(service: KnownService): boolean {
  return service.serviceType === ServiceType.Source && !isPulled(service);
}

function keyOf({ serviceName, localEndpoint }: KnownService): string {
  return `${localEndpoint} ${serviceName}`;
}

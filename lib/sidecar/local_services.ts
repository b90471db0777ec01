/**
 * Tracks the services of a pod, both configured and discovered. Their health follows the rule for
 * services at an address. A discovered service that cannot be reached is removed, and may be
 * discovered again later, even under another name.
 */
import {
  type LocalService,
  ServiceType,
} from "../../proto/messages/sidecar.ts";
import {
  lookupService,
  sinkService,
  sourceService,
  transformService,
} from "../../proto/services.ts";
import { systemClock } from "../base/clock.ts";
import { UnansweredError } from "../base/errors.ts";
import { log } from "../base/log.ts";
import { pause } from "../base/pause.ts";
import {
  type Health,
  healthAfter,
  mayGetCalls,
  passes,
} from "../router/hosting/addresses/replica_health.ts";
import { healthAt } from "../router/hosting/addresses/service_health.ts";
import type { ChannelPool } from "../core/net/channel_pool.ts";
import type { SidecarState } from "./cluster_assignments.ts";
import { addressName, discover, type DiscoveryRange } from "./discovery.ts";
import type { KnownService } from "./known_service.ts";

/** Longest series of searches for which a port without a useful service is skipped. */
const uselessPortLooksMax = 32;
/** Time between health checks while a service of the pod is unhealthy. Otherwise each heartbeat has one. */
const recheckMs = 250;

export interface LocalServicesParts {
  readonly configured: readonly KnownService[];
  readonly range?: DiscoveryRange | undefined;
  /** Labels of all services. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Only for checks. A check that times out can end its connection, which must not end the call of a busy service. */
  readonly pool: ChannelPool;
  /** Port of this sidecar. */
  readonly ownPort: () => number;
  /** Called when the list or the health of a service has changed. */
  readonly onChange: () => void;
}

const checkedNames: Readonly<Record<ServiceType, string>> = {
  [ServiceType.Unspecified]: lookupService.name,
  [ServiceType.Source]: sourceService.name,
  [ServiceType.Transform]: transformService.name,
  [ServiceType.Sink]: sinkService.name,
};

export class LocalServices {
  readonly #parts: LocalServicesParts;
  readonly #found: Map<number, readonly KnownService[]> = new Map();
  /** The connection over which a discovered service was last checked, by port. */
  readonly #incarnations: Map<number, number> = new Map();
  /**
   * For ports without a useful service: how many searches to skip, and how many of these are left.
   */
  readonly #useless: Map<number, { readonly pause: number; left: number }> =
    new Map();
  /** By type and URL. */
  readonly #health: Map<string, Health> = new Map();
  /** The services and their health as text, at the last call of `onChange`. */
  #announced = "";

  constructor(parts: LocalServicesParts) {
    this.#parts = parts;
  }

  get list(): readonly KnownService[] {
    return [...this.#parts.configured, ...[...this.#found.values()].flat()];
  }

  /** The services as the cluster gets them. */
  get stated(): LocalService[] {
    const { list } = this;
    const working = new Set(list.filter((each) => this.isHealthy(each)));
    const names = new Set(working.values().map((each) => each.serviceName));
    return list.map((service) => ({
      serviceName: service.serviceName,
      serviceType: service.serviceType,
      localEndpoint: service.localEndpoint,
      traits: {
        labels: { ...this.#parts.labels, ...service.labels },
        groupIds: service.groupIds ?? [],
        version: service.version ?? "",
        exactlyOnce: service.exactlyOnce ?? false,
        isLookup: service.isLookup ?? false,
        isUnhealthy: !working.has(service) && names.has(service.serviceName),
      },
    }));
  }

  /** Whether a service works, by its last check. */
  isHealthy(service: LocalService): boolean {
    const { verdict = "healthy" } = this.#health.get(keyOf(service)) ?? {};
    const checksWork = this.list.some((each) => {
      const health = isReplica(each, service) && this.#health.get(keyOf(each));
      return health && passes({ url: each.localEndpoint, health });
    });
    return mayGetCalls(verdict, checksWork);
  }

  /** Checks all services, and searches for new ones. */
  async look(signal: AbortSignal): Promise<void> {
    await this.#check(this.list, signal);
    if (!signal.aborted) await this.#rediscover();
    this.#announce();
  }

  /** Looks after each interval until `signal` aborts, whether routers answer or not. */
  async watch(intervalMs: number, signal: AbortSignal): Promise<void> {
    const unhealthy = () => this.list.filter((each) => !this.isHealthy(each));
    while (!signal.aborted) {
      const dueMs = systemClock.monotonicMs() + intervalMs;
      const leftMs = () => Math.max(0, dueMs - systemClock.monotonicMs());
      while (
        unhealthy().length > 0 && leftMs() > recheckMs && !signal.aborted
      ) {
        await pause(recheckMs, signal);
        await this.#check(unhealthy(), signal);
      }
      await pause(leftMs(), signal);
      await this.look(signal);
    }
  }

  /** Health by name. If two services share a name, one that works is enough. */
  health(
    callsTo: (url: string) => number,
  ): NonNullable<SidecarState["serviceHealth"]> {
    const byName = Map.groupBy(this.list, ({ serviceName }) => serviceName);
    return Array.from(byName, ([serviceName, services]) => ({
      serviceName,
      healthy: services.some((service) => this.isHealthy(service)),
      activeRequests: BigInt(
        services.reduce((sum, each) => sum + callsTo(each.localEndpoint), 0),
      ),
    }));
  }

  #announce(): void {
    const text = JSON.stringify(
      this.list.map((each) => [each, this.isHealthy(each)]),
    );
    if (text === this.#announced) return;
    this.#announced = text;
    this.#parts.onChange();
  }

  async #check(
    services: readonly KnownService[],
    signal: AbortSignal,
  ): Promise<void> {
    if (signal.aborted) return;
    const byKey = new Map(services.map((each) => [keyOf(each), each]));
    await Promise.all(Array.from(byKey, async ([key, service]) => {
      const { localEndpoint: url, serviceType } = service;
      if (!url.includes("://") && !url.startsWith("unix:")) return;
      const name = checkedNames[serviceType];
      const check = await healthAt(this.#parts.pool, url, name, signal);
      if (signal.aborted) return;
      this.#health.set(key, healthAfter(this.#health.get(key), check));
    }));
    this.#announce();
  }

  async #rediscover(): Promise<void> {
    const { range, pool } = this.#parts;
    if (range === undefined) return;
    const isGone = (service: KnownService): boolean =>
      this.#health.get(keyOf(service))?.verdict instanceof UnansweredError;
    for (const [port, services] of this.#found) {
      if (!services.some(isGone)) continue;
      this.#found.delete(port);
      this.#incarnations.delete(port);
      for (const service of services) this.#health.delete(keyOf(service));
      pool.keepOnly(new Set(this.list.map((each) => each.localEndpoint)));
      log.info("Services of the pod removed", { port });
    }
    const restarted = this.#restarted();
    const found = await discover(range, this.#skipped(restarted));
    for (const [port, services] of found) {
      if (services.length === 0) {
        // A restarted service may still be starting. Its health check shows whether it is gone.
        if (!restarted.has(port)) this.#leaveAlone(port);
        continue;
      }
      const incarnation = restarted.get(port);
      if (incarnation !== undefined) this.#incarnations.set(port, incarnation);
      if (JSON.stringify(this.#found.get(port)) === JSON.stringify(services)) {
        continue;
      }
      this.#useless.delete(port);
      this.#found.set(port, services);
      const names = services.map(({ serviceName }) => serviceName).join();
      log.info("Services of the pod discovered", { services: names, port });
      const service = addressName(range.host, port);
      if (services.some(({ serviceName }) => serviceName === service)) {
        log.warn(
          "Service without an id: its name is made of its host and port",
          { service },
        );
      }
    }
  }

  /** Ports whose connection is newer than the last check. Another service may listen there now. */
  #restarted(): ReadonlyMap<number, number> {
    const restarted = new Map<number, number>();
    for (const [port, [service]] of this.#found) {
      const incarnation = this.#parts.pool.incarnation(service!.localEndpoint);
      if (this.#incarnations.get(port) === incarnation) continue;
      restarted.set(port, incarnation);
    }
    return restarted;
  }

  /** Ports to skip in this search. */
  #skipped(restarted: ReadonlyMap<number, number>): ReadonlySet<number> {
    const skipped = new Set([this.#parts.ownPort()]);
    for (const port of this.#found.keys()) {
      if (!restarted.has(port)) skipped.add(port);
    }
    for (const [port, rest] of this.#useless) {
      if (rest.left-- > 0) skipped.add(port);
    }
    return skipped;
  }

  /** The port has no useful service, so it is searched less and less often. */
  #leaveAlone(port: number): void {
    const pause = Math.min(
      2 * (this.#useless.get(port)?.pause ?? 0.5),
      uselessPortLooksMax,
    );
    this.#useless.set(port, { pause, left: pause });
  }
}

function keyOf({ serviceType, localEndpoint }: LocalService): string {
  return `${serviceType} ${localEndpoint}`;
}

function isReplica(a: LocalService, b: LocalService): boolean {
  return a.serviceName === b.serviceName && a.serviceType === b.serviceType;
}

/**
 * Tracks the services of a pod, both configured and discovered, and their health. A service counts
 * as broken after two failed health checks in a row. A discovered one is then removed, and may be
 * discovered again later, even under another name.
 */
import {
  HealthCheckResponseServingStatus as ServingStatus,
} from "../../proto/messages/health.ts";
import { rawMethod } from "../../proto/service.ts";
import { healthService } from "../../proto/services.ts";
import { asConveyorError, Code } from "../base/errors.ts";
import { log } from "../base/log.ts";
import type { ChannelPool } from "../net/channel_pool.ts";
import type { SidecarState } from "./cluster_assignments.ts";
import { discover, type DiscoveryRange } from "./discovery.ts";
import type { KnownService } from "./known_service.ts";
import {
  healthCheckTimeoutMs,
  healthFailuresMax,
  uselessPortLooksMax,
} from "./limits.ts";

const check = rawMethod(
  healthService.methods.check,
);
const checkResponse = healthService.methods.check.response;
/** An empty HealthCheckRequest: the server as a whole. */
const wholeServer = new Uint8Array(0);

export class LocalServices {
  readonly #configured: readonly KnownService[];
  readonly #range: DiscoveryRange | undefined;
  readonly #pool: ChannelPool;
  /** Port of this sidecar. */
  readonly #ownPort: () => number;
  readonly #found: Map<number, readonly KnownService[]> = new Map();
  /** The connection over which a discovered service was last checked, by port. */
  readonly #incarnations: Map<number, number> = new Map();
  /**
   * For ports without a useful service: how many searches to skip, and how many of these are left.
   */
  readonly #useless: Map<number, { readonly pause: number; left: number }> =
    new Map();
  /** Failed checks in a row, by URL. */
  readonly #failures: Map<string, number> = new Map();
  #version = 0;

  constructor(
    configured: readonly KnownService[],
    range: DiscoveryRange | undefined,
    pool: ChannelPool,
    ownPort: () => number,
  ) {
    this.#configured = configured;
    this.#range = range;
    this.#pool = pool;
    this.#ownPort = ownPort;
  }

  get list(): readonly KnownService[] {
    return [...this.#configured, ...[...this.#found.values()].flat()];
  }

  /** Rises when the list or the health of a service changes. */
  get version(): number {
    return this.#version;
  }

  /** Whether a service works, by its last check. */
  isHealthy({ localEndpoint }: KnownService): boolean {
    return (this.#failures.get(localEndpoint) ?? 0) < healthFailuresMax;
  }

  /** Checks all services and searches for new ones. Resolves with true if the list has changed. */
  async look(signal: AbortSignal): Promise<boolean> {
    const urls = new Set(this.list.map(({ localEndpoint }) => localEndpoint));
    const broken = this.#broken;
    await Promise.all([...urls].map((url) => this.#check(url, signal)));
    const changed = await this.#rediscover();
    if (changed || broken !== this.#broken) this.#version++;
    return changed;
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

  /** The broken services as text. */
  get #broken(): string {
    return this.list.filter((service) => !this.isHealthy(service))
      .map(({ localEndpoint }) => localEndpoint).join();
  }

  async #check(url: string, signal: AbortSignal): Promise<void> {
    if (!url.includes("://") && !url.startsWith("unix:")) return;
    if (await this.#answersWell(url, signal)) this.#failures.delete(url);
    else this.#failures.set(url, (this.#failures.get(url) ?? 0) + 1);
  }

  async #answersWell(url: string, signal: AbortSignal): Promise<boolean> {
    try {
      const answer = await this.#pool.call(url, check, wholeServer, {
        signal,
        timeoutMs: healthCheckTimeoutMs,
      });
      const { status } = checkResponse.decode(answer);
      return status === ServingStatus.Serving;
    } catch (error) {
      // An answer is enough, even if the service has no health checks.
      const { code } = asConveyorError(error);
      return code === Code.Unimplemented || code === Code.NotFound;
    }
  }

  async #rediscover(): Promise<boolean> {
    if (this.#range === undefined) return false;
    let changed = false;
    for (const [port, services] of this.#found) {
      if (services.every((service) => this.isHealthy(service))) continue;
      this.#found.delete(port);
      this.#incarnations.delete(port);
      for (const { localEndpoint } of services) {
        this.#failures.delete(localEndpoint);
      }
      log.info("Services of the pod removed", { port });
      changed = true;
    }
    const restarted = this.#restarted();
    const found = await discover(this.#range, this.#skipped(restarted));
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
      if (services.some(({ isAlias }) => isAlias)) {
        log.warn(
          "Service without an id: its name is made of its host and port",
          {
            service: services[0]!.serviceName,
          },
        );
      }
      changed = true;
    }
    return changed;
  }

  /** Ports whose connection is newer than the last check. Another service may listen there now. */
  #restarted(): ReadonlyMap<number, number> {
    const restarted = new Map<number, number>();
    for (const [port, [service]] of this.#found) {
      const incarnation = this.#pool.incarnation(service!.localEndpoint);
      if (this.#incarnations.get(port) === incarnation) continue;
      restarted.set(port, incarnation);
    }
    return restarted;
  }

  /** Ports to skip in this search. */
  #skipped(restarted: ReadonlyMap<number, number>): ReadonlySet<number> {
    const skipped = new Set([this.#ownPort()]);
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

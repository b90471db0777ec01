/**
 * Follows the replicas of a service that has an address: the addresses of its name, and their health. It reads the
 * secrets again at each look, so a new token or certificate needs no restart.
 */
import type { ServiceAddress } from "../../../../proto/messages/router.ts";
import {
  lookupService,
  sinkService,
  sourceService,
  transformService,
} from "../../../../proto/services.ts";
import { abortable } from "../../../base/abortable.ts";
import { systemClock } from "../../../base/clock.ts";
import { asConveyorError, ConveyorError } from "../../../base/errors.ts";
import { pause } from "../../../base/pause.ts";
import { onBeat, systemScheduler } from "../../../base/scheduler.ts";
import type { ChannelPool } from "../../../core/net/channel_pool.ts";
import type { AddressStage } from "../../../pipelines/plan/checks/address_checks.ts";
import { serviceConnectTimeoutMs } from "../../../core/limits.ts";
import type { Grants } from "../stages/grants.ts";
import { Link } from "./link.ts";
import { nextLookupMs } from "./name_schedule.ts";
import {
  type Health,
  healthAfter,
  mayGetCalls,
  passes,
  usable,
  type Verdict,
} from "./replica_health.ts";
import type { ClientTlsOptions } from "../../../core/net/channel_options.ts";
import {
  serviceName,
  wantedServer,
} from "../../../core/net/tls/server_names.ts";
import { healthAt } from "./service_health.ts";
import { replicaUrls, type ServiceTarget, targetOf } from "./service_target.ts";
import { HiddenTokens, HidingPool } from "./hidden_tokens.ts";
import { hasReference } from "../../../connectors/shared/secrets/secret_references.ts";

/** Time between two looks at the secrets of an address, and at the health of each replica. */
const addressLookMs = 1_000;
/** Time for which the first healthy replica waits for the first answers of the others. */
const firstLookMs = 200;
/** Time without calls after which the connections to an address are closed. */
const addressIdleMs = 60_000;

export interface AddressHost {
  readonly grants: Grants;
  /** The certificate and the authority of this process. @default those of the operator in ./access */
  readonly tls?: ClientTlsOptions | undefined;
  /** @default that of a channel */
  readonly messageBytesMax?: number;
}

interface Member extends Link {
  /** Undefined until its first check has ended. */
  health?: Health;
}

/** The last lookup of the name. */
interface Lookup {
  readonly url: string;
  readonly resolvedMs: number;
  readonly found: readonly string[] | ConveyorError;
}

const serviceNames = {
  source: sourceService.name,
  transform: transformService.name,
  lookup: lookupService.name,
  sink: sinkService.name,
} as const;

export class AddressedService {
  /** Undefined during the first look. A change makes a new array. */
  healthy: readonly Link[] | undefined;
  /** Why no replica is healthy. */
  absence: ConveyorError | undefined;
  /** Resolves when `healthy` is defined, or the service is closed. */
  readonly found: Promise<void>;
  /** Resolves when its connections are closed. That happens by itself if nobody uses it. */
  readonly ended: Promise<void>;
  readonly tokens: HiddenTokens;
  readonly #address: ServiceAddress;
  readonly #role: AddressStage["role"];
  readonly #host: AddressHost;
  readonly #changed: () => void;
  readonly #closing = new AbortController();
  #target: ServiceTarget | undefined;
  #lookup: Lookup | undefined;
  #changedMs = -Infinity;
  #members: readonly Member[] = [];
  readonly #left: Set<Link> = new Set();
  #usedMs = systemClock.monotonicMs();
  #cancelWait: (() => void) | undefined;

  constructor(
    { address, role }: Pick<AddressStage, "address" | "role">,
    host: AddressHost,
    changed: () => void = () => {},
  ) {
    const found = Promise.withResolvers<void>();
    this.found = found.promise;
    const { token } = address;
    this.tokens = new HiddenTokens(hasReference(token) ? token : "…");
    this.#address = address;
    this.#role = role;
    this.#host = host;
    this.#changed = () => {
      found.resolve();
      changed();
    };
    this.ended = this.#follow().finally(found.resolve);
  }

  /** Notes a use. Returns false if the service is closed. */
  keep(): boolean {
    this.#usedMs = systemClock.monotonicMs();
    return !this.#closing.signal.aborted;
  }

  /** Idempotent. */
  close(): Promise<void> {
    this.#closing.abort();
    this.#cancelWait?.();
    for (const link of this.#members) void link.close();
    return this.ended;
  }

  async #follow(): Promise<void> {
    const { signal } = this.#closing;
    while (!signal.aborted) {
      await this.#look().catch((error) =>
        this.#publish(asConveyorError(error))
      );
      await pause(addressLookMs, signal, onBeat());
      for (const link of this.#left) {
        if (link.uses === 0 && this.#left.delete(link)) await link.close();
      }
      for (const link of this.#members) {
        void link.tend(systemClock.monotonicMs());
      }
      if ([...this.#members, ...this.#left].some(({ uses }) => uses > 0)) {
        this.keep();
      }
      if (systemClock.monotonicMs() - this.#usedMs > addressIdleMs) {
        this.#closing.abort();
      }
    }
    for (const link of [...this.#members, ...this.#left]) await link.close();
  }

  /** While a secret or the name server is missing for a moment, the known replicas stay in use. */
  async #look(): Promise<void> {
    await this.#findMembers().catch((error) => {
      if (!this.healthy?.length) throw error;
    });
    const { signal } = this.#closing;
    await Promise.all(this.#members.map(async (member) => {
      const wasHealthy = (member.health?.verdict ?? "healthy") === "healthy";
      const check = await this.#check(member.pool, member.url);
      const { verdict } = member.health = healthAfter(member.health, check);
      if (wasHealthy !== (verdict === "healthy")) {
        this.#changedMs = systemClock.monotonicMs();
      }
      if (this.healthy !== undefined) this.#publish();
      else if (typeof verdict === "string" && !signal.aborted) {
        this.#cancelWait ??= systemScheduler.after(
          firstLookMs,
          () => this.#publish(),
        );
      }
    }));
    this.#cancelWait?.();
    this.#publish();
  }

  #check(pool: ChannelPool, url: string): Promise<Verdict | "busy"> {
    return healthAt(pool, url, serviceNames[this.#role], this.#closing.signal);
  }

  /** The URLs of the replicas. The last answer counts until the next lookup is due. */
  async #resolve(url: string): Promise<readonly string[]> {
    const nowMs = systemClock.monotonicMs();
    let last = this.#lookup;
    if (last?.url !== url || this.#isDue(last, nowMs)) {
      const found = await abortable(replicaUrls(url), this.#closing.signal)
        .catch((error) => asConveyorError(error));
      if (last && `${found}` !== `${last.found}`) this.#changedMs = nowMs;
      last = this.#lookup = { url, resolvedMs: nowMs, found };
    }
    if (last.found instanceof ConveyorError) throw last.found;
    return last.found;
  }

  #isDue({ resolvedMs, found }: Lookup, nowMs: number): boolean {
    const calls = this.#members.map(({ uses, calledMs }) =>
      uses > 0 ? nowMs : calledMs
    );
    return nowMs >= nextLookupMs({
      resolvedMs,
      changedMs: this.#changedMs,
      calledMs: Math.max(...calls),
      isStuck: !this.healthy?.length || found instanceof ConveyorError,
    });
  }

  async #findMembers(): Promise<void> {
    const before = this.#target;
    const target = await targetOf(
      this.#address,
      this.#host.grants,
      this.#host.tls,
    );
    const urls = await this.#resolve(target.url);
    const isSame = target.url === before?.url &&
      JSON.stringify(target.tls) === JSON.stringify(before.tls);
    const kept = this.#members.filter(({ url }) =>
      isSame && urls.includes(url)
    );
    for (const member of this.#members) {
      if (!kept.includes(member)) this.#left.add(member);
    }
    if (target.token) this.tokens.add(target.token);
    this.#target = target;
    this.#members = urls.map((url) =>
      kept.find((each) => each.url === url) ?? this.#link(url, target)
    );
  }

  #link(url: string, { url: named, tls, token }: ServiceTarget): Member {
    const { messageBytesMax } = this.#host;
    // A certificate and a proxy know the name, and not its addresses.
    const byName = url === named ? undefined : new URL(named);
    const newPool = () =>
      new HidingPool(this.tokens.hide, {
        connectTimeoutMs: serviceConnectTimeoutMs,
        ...tls.serverName === serviceName && { [wantedServer]: "address" },
        tls: { ...byName && { serverName: byName.hostname }, ...tls },
        ...byName && { authority: byName.host },
        ...token !== undefined && { bearerToken: () => this.#target!.token! },
        ...messageBytesMax && { messageBytesMax },
      });
    const isFit = async (pool: ChannelPool): Promise<boolean> => {
      // The link ends this check when it closes.
      const { signal } = new AbortController();
      const check = await healthAt(pool, url, serviceNames[this.#role], signal);
      return check === "busy" || mayGetCalls(check, this.#members.some(passes));
    };
    return new Link({ url, newPool, isFit });
  }

  #publish(failure?: ConveyorError): void {
    if (this.#closing.signal.aborted) return;
    const healthy = failure ? [] : usable(this.#members), before = this.healthy;
    const reasons = this.#members.flatMap(({ health }) =>
      typeof health?.verdict === "object" ? [health.verdict] : []
    );
    this.absence = healthy.length > 0
      ? undefined
      : failure ?? reasons[0] ?? this.absence;
    if (
      healthy.length === before?.length &&
      healthy.every((each, at) => each === before[at])
    ) return;
    this.healthy = healthy;
    this.#changed();
  }
}

/**
 * Follows the replicas of a service that has an address: the addresses of its name, and their health. It reads the
 * secrets again at each look, so a new token or certificate needs no restart.
 */
import type { ServiceAddress } from "../../../proto/messages/router.ts";
import {
  lookupService,
  sinkService,
  sourceService,
  transformService,
} from "../../../proto/services.ts";
import { abortable } from "../../base/abortable.ts";
import { systemClock } from "../../base/clock.ts";
import { asConveyorError, type ConveyorError } from "../../base/errors.ts";
import { pause } from "../../base/pause.ts";
import { onBeat, systemScheduler } from "../../base/scheduler.ts";
import { ChannelPool } from "../../net/channel_pool.ts";
import type { AddressStage } from "../../plan/address_checks.ts";
import { serviceConnectTimeoutMs } from "../../records/limits.ts";
import type { Grants } from "../stages/grants.ts";
import { addressIdleMs, addressLookMs, firstLookMs } from "./limits.ts";
import { healthAt } from "./service_health.ts";
import { replicaUrls, type ServiceTarget, targetOf } from "./service_target.ts";

export interface AddressHost {
  readonly grants: Grants;
  /** @default that of a channel */
  readonly messageBytesMax?: number;
}

/** The connection to one replica. */
export interface Link {
  readonly url: string;
  /** It has no other connection. */
  readonly pool: ChannelPool;
  /** Open calls, streams and pending writes. A replica that has left its name finishes them. */
  uses: number;
}

interface Member extends Link {
  /** Undefined until its first check has ended. */
  health?: "healthy" | ConveyorError;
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
  readonly #address: ServiceAddress;
  readonly #role: AddressStage["role"];
  readonly #host: AddressHost;
  readonly #changed: () => void;
  readonly #closing = new AbortController();
  #target: ServiceTarget | undefined;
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
    for (const { pool } of this.#members) void pool.close();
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
        if (link.uses === 0 && this.#left.delete(link)) await link.pool.close();
      }
      if ([...this.#members, ...this.#left].some(({ uses }) => uses > 0)) {
        this.keep();
      }
      if (systemClock.monotonicMs() - this.#usedMs > addressIdleMs) {
        this.#closing.abort();
      }
    }
    for (const { pool } of [...this.#members, ...this.#left]) {
      await pool.close();
    }
  }

  /** While a secret or the name server is missing for a moment, the known replicas stay in use. */
  async #look(): Promise<void> {
    await this.#findMembers().catch((error) => {
      if (!this.healthy?.length) throw error;
    });
    const { signal } = this.#closing;
    await Promise.all(this.#members.map(async (member) => {
      const health = await healthAt(
        member.pool,
        member.url,
        serviceNames[this.#role],
        signal,
      );
      member.health = health === "slow" ? member.health ?? "healthy" : health;
      if (this.healthy !== undefined) this.#publish();
      else if (member.health === "healthy" && !signal.aborted) {
        this.#cancelWait ??= systemScheduler.after(
          firstLookMs,
          () => this.#publish(),
        );
      }
    }));
    this.#cancelWait?.();
    this.#publish();
  }

  async #findMembers(): Promise<void> {
    const before = this.#target;
    const target = await targetOf(this.#address, this.#host.grants);
    const urls = await abortable(replicaUrls(target.url), this.#closing.signal);
    const isSame = target.url === before?.url &&
      JSON.stringify(target.tls) === JSON.stringify(before.tls);
    const kept = this.#members.filter(({ url }) =>
      isSame && urls.includes(url)
    );
    for (const member of this.#members) {
      if (!kept.includes(member)) this.#left.add(member);
    }
    this.#target = target;
    this.#members = urls.map((url) =>
      kept.find((each) => each.url === url) ?? this.#link(url, target)
    );
  }

  #link(url: string, { url: named, tls, token }: ServiceTarget): Member {
    const { messageBytesMax } = this.#host;
    // A certificate and a proxy know the name, and not its addresses.
    const byName = url === named ? undefined : new URL(named);
    const pool = new ChannelPool({
      connectTimeoutMs: serviceConnectTimeoutMs,
      tls: { ...byName && { serverName: byName.hostname }, ...tls },
      ...byName && { authority: byName.host },
      ...token !== undefined && { bearerToken: () => this.#target!.token! },
      ...messageBytesMax && { messageBytesMax },
    });
    return { url, pool, uses: 0 };
  }

  /** A name with both kinds of addresses usually has each server twice, so IPv6 counts only without IPv4. */
  #publish(failure?: ConveyorError): void {
    if (this.#closing.signal.aborted) return;
    const working = failure
      ? []
      : this.#members.filter(({ health }) => health === "healthy");
    const v4 = working.filter(({ url }) => !url.includes("["));
    const healthy = v4.length > 0 ? v4 : working, before = this.healthy;
    const reasons = this.#members.flatMap(({ health }) =>
      typeof health === "object" ? [health] : []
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

/** Lists the registrations with their last heartbeats, which only the leader knows. */
import { LeaseKind } from "../../../proto/messages/state.ts";
import { rawMethod } from "../../../proto/service.ts";
import { registryService } from "../../../proto/services.ts";
import { forbiddenAddress } from "../../base/permissions.ts";
import { timestampOf } from "../../base/wire_time.ts";
import type { LeaseKeeper } from "../../metadata/consensus/lease_keeper.ts";
import {
  otherRouters,
  type RouterPlace,
} from "../../metadata/consensus/other_routers.ts";
import type { ConnectOptions } from "../../net/channel_options.ts";
import { ChannelPool } from "../../net/channel_pool.ts";
import type { ListRegistrations } from "../../records/replicas/called_name.ts";
import { registrationsTimeoutMs } from "../../records/replicas/limits.ts";
import type { ListedRegistration } from "../../records/replicas/second_name.ts";

const { listServices } = registryService.methods;

type Listed = readonly ListedRegistration[] | undefined;

interface ListingNode extends RouterPlace {
  readonly leases: Pick<LeaseKeeper, "heardAtMs">;
}

/** Asks routers for the registrations. Callers share a question that is in flight. */
export class ListedRegistrations {
  readonly #routers: () => readonly string[];
  readonly #dial: ConnectOptions;
  readonly #closing = new AbortController();
  #asking: Promise<Listed> | undefined;

  constructor(routers: () => readonly string[], dial: ConnectOptions) {
    this.#routers = routers;
    this.#dial = dial;
  }

  readonly list: ListRegistrations = () =>
    this.#asking ??= this.#ask().finally(() => this.#asking = undefined);

  /** Idempotent. */
  async close(): Promise<void> {
    this.#closing.abort();
    await this.#asking;
  }

  /** Prefers the answer of the leader. */
  async #ask(): Promise<Listed> {
    const { signal } = this.#closing;
    const timeoutMs = registrationsTimeoutMs;
    await using channels = new ChannelPool({
      ...this.#dial,
      signal,
      connectTimeoutMs: timeoutMs,
    });
    const method = rawMethod(listServices);
    let listed: Listed;
    for (const url of this.#routers()) {
      if (signal.aborted || forbiddenAddress(url)) continue;
      listed = await channels
        .call(url, method, new Uint8Array(0), { signal, timeoutMs })
        .then((bytes) => listServices.response.decode(bytes).services)
        .catch(() => listed);
      if (listed?.some(({ lastHeartbeat }) => lastHeartbeat)) break;
    }
    return listed;
  }
}

/** The registrations for a router. A leader reads its own state. */
export function routerRegistrations(
  node: ListingNode,
  dial: ConnectOptions,
): Pick<ListedRegistrations, "list" | "close"> {
  const leaderId = () => node.replicated.metadata.leader?.id;
  const ofLeader = new ListedRegistrations(
    () =>
      [...otherRouters(node)].filter(([id]) => id === leaderId())
        .map(([, url]) => url),
    dial,
  );
  return {
    list: () =>
      leaderId() === node.nodeId
        ? Promise.resolve(ownRegistrations(node))
        : ofLeader.list(),
    close: () => ofLeader.close(),
  };
}

function ownRegistrations({ replicated, leases }: ListingNode): Listed {
  return replicated.state.services.list({}).map((service) => {
    const { identity, endpoint, registeredAtMs } = service;
    const lease = { kind: LeaseKind.Service, id: identity.serviceId };
    const heardMs = leases.heardAtMs(lease);
    return {
      identity,
      endpoint,
      registeredAt: timestampOf(registeredAtMs),
      lastHeartbeat: heardMs === undefined ? undefined : timestampOf(heardMs),
    };
  });
}

/**
 * Answers the heartbeats of services. A heartbeat renews a lease in the leader's memory, and
 * becomes a command only if the health has changed. The answer has the commands for the service:
 * drain, resume, and its partitions.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import type {
  HeartbeatRequest,
  HeartbeatResponse,
  RouterCommand,
  ServiceHealth,
} from "../../../../proto/messages/registry.ts";
import { LeaseKind } from "../../../../proto/messages/state.ts";
import type {
  LeaseKeeper,
  LeaseRenewal,
} from "../../../core/cluster/consensus/lease_keeper.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import { overlapped } from "../../../core/net/rpc/overlapped.ts";
import { normalizedHealth } from "../../../core/cluster/state/service_rules.ts";
import { GroupCommands } from "./group_commands.ts";
import { isReplaced } from "../is_replaced.ts";
import { ReportedLoads } from "./reported_loads.ts";
import { durationOf } from "../../../base/wire_time.ts";

/** Heartbeats of one stream that are processed at the same time. The next one waits. */
const heartbeatsAtOnceMax = 1_000;

/** The commands already sent on one stream of heartbeats. */
interface SentCommands {
  /** Services with a command to drain. */
  readonly draining: Set<string>;
  readonly groups: GroupCommands;
}

type Heard = MessageInit<HeartbeatResponse>;

export class ServiceHeartbeats {
  readonly loads: ReportedLoads = new ReportedLoads();
  readonly #replicated: ReplicatedState;
  readonly #leases: LeaseKeeper;

  constructor(replicated: ReplicatedState, leases: LeaseKeeper) {
    this.#replicated = replicated;
    this.#leases = leases;
  }

  /** Answers the heartbeats of one stream in order. They may be of many services. */
  answer(
    requests: AsyncIterable<HeartbeatRequest>,
    signal: AbortSignal,
  ): AsyncIterable<Heard> {
    const sent = { draining: new Set<string>(), groups: new GroupCommands() };
    return overlapped(requests, heartbeatsAtOnceMax, (request) => {
      const { serviceId: id, registrationId } = request;
      const renewal = this.#leases.renew({
        kind: LeaseKind.Service,
        id,
        registrationId,
      });
      // Errors are reported when their turn comes.
      if (renewal instanceof Promise) renewal.catch(() => {});
      return () => this.#answer(request, renewal, sent, signal);
    });
  }

  /**
   * Answers one heartbeat. `sent` has the commands already sent on the stream. Most answers need no
   * await, as there are thousands of heartbeats per second.
   */
  #answer(
    request: HeartbeatRequest,
    renewal: LeaseRenewal | Promise<LeaseRenewal>,
    sent: SentCommands,
    signal: AbortSignal,
  ): Heard | Promise<Heard> {
    if (renewal instanceof Promise) {
      return renewal.then((renewal) =>
        this.#answer(request, renewal, sent, signal)
      );
    }
    const { serviceId } = request;
    if (renewal.kind !== "renewed") return refuse(serviceId, sent);
    this.#release(serviceId, sent);
    if (!this.#bringsNews(request)) {
      return this.#acknowledge(request, renewal.lastsMs, sent);
    }
    return this.#noteHealth(request, signal).then((held) =>
      held
        ? this.#acknowledge(request, renewal.lastsMs, sent)
        : refuse(serviceId, sent)
    );
  }

  #acknowledge(
    { serviceId, load }: HeartbeatRequest,
    lastsMs: number,
    sent: SentCommands,
  ): Heard {
    const { services, groups } = this.#replicated.state;
    const service = services.get(serviceId);
    if (service && load) this.loads.note(service, load, lastsMs);
    const draining = service?.draining ?? false;
    return {
      acknowledged: true,
      nextHeartbeatDeadline: durationOf(lastsMs),
      commands: [
        ...drainCommands(sent.draining, serviceId, draining),
        ...sent.groups.next(serviceId, groups),
      ],
    };
  }

  /**
   * Releases the partitions that the service has given up, so that others get them. After a
   * failure, the next heartbeat tries again.
   */
  #release(serviceId: string, { groups }: SentCommands): void {
    const { state } = this.#replicated;
    for (const round of groups.givenUp(serviceId, state.groups)) {
      this.#replicated.change(
        `release partitions of group "${round.groupId}"`,
        { releasePartitions: { serviceId, ...round } },
      ).catch(() => {});
    }
  }

  #bringsNews(
    { serviceId, registrationId, health }: HeartbeatRequest,
  ): boolean {
    const service = this.#replicated.state.services.get(serviceId);
    // This node may not have applied the registration yet. The next heartbeat tries again.
    return health !== undefined && service?.registrationId === registrationId &&
      isNews(health, service.health);
  }

  /**
   * Writes a changed health to the state. Resolves with false if the registration no longer holds
   * its id.
   */
  async #noteHealth(
    { serviceId, registrationId, health }: HeartbeatRequest,
    signal: AbortSignal,
  ): Promise<boolean> {
    try {
      await this.#replicated.change(
        `change the health of service "${serviceId}"`,
        { setServiceHealth: { serviceId, registrationId, health } },
        signal,
      );
      return true;
    } catch (error) {
      if (isReplaced(error)) return false;
      throw error;
    }
  }
}

/** Refuses a heartbeat, as its registration does not hold the id any more. */
function refuse(serviceId: string, sent: SentCommands): Heard {
  sent.draining.delete(serviceId);
  sent.groups.forget(serviceId);
  return { acknowledged: false };
}

/** Whether the reported health differs from the state. */
function isNews(said: ServiceHealth, known: Readonly<ServiceHealth>): boolean {
  const { status, message, components } = normalizedHealth(said);
  return status !== known.status || message !== known.message ||
    JSON.stringify(components) !== JSON.stringify(known.components);
}

function drainCommands(
  sent: Set<string>,
  serviceId: string,
  draining: boolean,
): MessageInit<RouterCommand>[] {
  if (draining === sent.has(serviceId)) return [];
  if (draining) sent.add(serviceId);
  else sent.delete(serviceId);
  return draining
    ? [{ drain: { reason: "the service is being deregistered" } }]
    : [{ resume: {} }];
}

/**
 * Calls the leader if it is another node. Calls use the connection of the Raft stream, so that the
 * first write to a new leader waits for no dial. Without that stream, they open their own.
 * Proposals take one hop. The leader answers when it has applied the request. The answer contains
 * the index that this node must apply before its own state shows the change.
 */
import {
  LeaseOutcome,
  type StatusResponse,
} from "../../../../proto/messages/cluster.ts";
import type { LeaseRef } from "../../../../proto/messages/state.ts";
import type { MessageInit } from "../../../../proto/codec.ts";
import type { Method } from "../../../../proto/service.ts";
import { clusterService } from "../../../../proto/services.ts";
import { abortable } from "../../../base/abortable.ts";
import { Code, ConveyorError, hasCode } from "../../../base/errors.ts";
import type { Channel } from "../../net/channel.ts";
import { connectChannel } from "../../net/late_channel.ts";
import { type ConnectOptions, quickPings } from "../../net/channel_options.ts";
import { connectTimeoutMs } from "../../net/limits.ts";
import { optionsFor } from "../../net/options_for.ts";
import { anyLevel, type CommandLevels } from "./command_level.ts";
import type { LeaseLeaderPort, LeaseRenewal } from "./lease_keeper.ts";
import type { Member } from "./members.ts";
import type { LeaderPort } from "./metadata.ts";
import type { Proposed } from "./proposals.ts";

const { methods } = clusterService;

/** Calls the leader over gRPC. */
export class LeaderClient
  implements LeaderPort, LeaseLeaderPort, AsyncDisposable {
  readonly #options: ConnectOptions;
  readonly #linkTo: (nodeId: number) => Channel | undefined;
  #address = "";
  #channel: Promise<Channel> | undefined;
  #closed = false;

  /** `options` apply to the connections between nodes, such as certificates and timeouts. */
  constructor(
    options: ConnectOptions = {},
    linkTo: (nodeId: number) => Channel | undefined = () => undefined,
  ) {
    this.#linkTo = linkTo;
    this.#options = { connectTimeoutMs, ...quickPings, ...options };
  }

  async propose(
    leader: Member,
    requestId: Uint8Array,
    command: Uint8Array,
    signal: AbortSignal,
    { full, least }: CommandLevels = anyLevel,
  ): Promise<Proposed> {
    const message = await this.#call(
      leader,
      methods.propose,
      { requestId, command, level: full, leastLevel: least },
      signal,
    );
    return { index: Number(message.index), answer: message.answer };
  }

  async renewLeases(
    leader: Member,
    leases: readonly LeaseRef[],
    signal: AbortSignal,
  ): Promise<readonly LeaseRenewal[]> {
    const { outcomes, lastsMs } = await this.#call(
      leader,
      methods.renewLeases,
      { leases },
      signal,
    );
    return leases.map((_, at): LeaseRenewal => {
      switch (outcomes[at]) {
        case LeaseOutcome.Renewed:
          return { kind: "renewed", lastsMs: lastsMs[at] ?? 0 };
        case LeaseOutcome.Replaced:
          return { kind: "replaced" };
        case LeaseOutcome.Unknown:
          return { kind: "unknown" };
        default:
          throw new ConveyorError(
            Code.DataLoss,
            `Cannot renew ${leases.length} leases: the leader sent ${outcomes.length} results`,
          );
      }
    });
  }

  /** The status of the cluster. Only the leader knows all of it. */
  status(leader: Member, signal: AbortSignal): Promise<StatusResponse> {
    return this.#call(leader, methods.status, {}, signal);
  }

  /** Closes the channel. Idempotent. */
  async close(): Promise<void> {
    this.#closed = true;
    await this.#drop();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #call<I, O>(
    leader: Member,
    method: Method<I, O, "unary">,
    request: MessageInit<I>,
    signal: AbortSignal,
  ): Promise<O> {
    if (this.#closed) throw closingError();
    const channel = this.#linkTo(leader.id) ??
      await abortable(this.#to(leader), signal);
    try {
      return (await channel.unary(method, request, { signal })).message;
    } catch (cause) {
      if (signal.aborted || !hasCode(cause, Code.Canceled)) throw cause;
      // The channel was closed, and the caller can repeat the request on the next one.
      throw new ConveyorError(
        Code.Unavailable,
        `Cannot reach the leader: the connection to node ${leader.id} has ended`,
        { cause },
      );
    }
  }

  #to({ address }: Member): Promise<Channel> {
    if (this.#channel === undefined || this.#address !== address) {
      void this.#drop();
      this.#address = address;
      const channel = connectChannel(
        address,
        optionsFor(address, this.#options),
      );
      this.#channel = channel;
      // After a failed connection, the next request connects again.
      channel.catch(() => {
        if (this.#channel === channel) this.#channel = undefined;
      });
    }
    return this.#channel;
  }

  async #drop(): Promise<void> {
    const channel = this.#channel;
    this.#channel = undefined;
    try {
      await (await channel)?.close();
    } catch {
      // The connection was never made. Its callers already got the error.
    }
  }
}

function closingError(): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    "Cannot reach the leader: this node is closing",
  );
}

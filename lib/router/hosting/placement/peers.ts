/** Calls the other routers of the cluster by their node ids. Pings end a call to a router that has frozen. */
import type { MessageInit } from "../../../../proto/codec.ts";
import { type Method, rawMethod } from "../../../../proto/service.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  reasonIn,
  UnansweredError,
} from "../../../base/errors.ts";
import { forbiddenAddress } from "../../../base/permissions.ts";
import type { Member } from "../../../core/cluster/consensus/members.ts";
import {
  expectedMembers,
  otherRouters,
  routerCallee,
  type RouterPlace,
} from "../../../core/cluster/consensus/other_routers.ts";
import {
  type ConnectOptions,
  quickPings,
} from "../../../core/net/channel_options.ts";
import { ChannelPool } from "../../../core/net/channel_pool.ts";
import { askMs } from "./limits.ts";
import { IdleConnections } from "./idle_connections.ts";

export interface Asking {
  /** Undefined for no timeout. */
  readonly timeoutMs: number | undefined;
  readonly signal?: AbortSignal;
  /** For a steady flow of calls. @default an idle connection, or a new one */
  readonly channels?: ChannelPool;
  /** True to call a router even if its lease has just expired. */
  readonly includeExpired?: boolean;
}

export class Peers {
  readonly #place: RouterPlace;
  readonly #dial: ConnectOptions;
  readonly #closing = new AbortController();
  readonly #idleConnections = new IdleConnections(
    () => this.newChannels(),
    askMs,
  );

  constructor(place: RouterPlace, dial: ConnectOptions) {
    this.#place = place;
    this.#dial = { ...dial, ...quickPings, connectTimeoutMs: askMs };
  }

  /** The ids of all members, with this router. */
  get members(): readonly number[] {
    return this.history.flatMap(({ id, removed }) => removed ? [] : [id]);
  }

  /** The ids of the members that should answer, with this router. */
  get expected(): readonly number[] {
    return expectedMembers(this.#place).map(({ id }) => id);
  }

  /** All present and former members. */
  get history(): readonly Member[] {
    return this.#place.replicated.metadata.members;
  }

  /** The ids of the members that vote. */
  get voters(): readonly number[] {
    return this.#place.replicated.metadata.status().voters;
  }

  /** The ids of the other routers that hold a lease. */
  get live(): readonly number[] {
    return [...otherRouters(this.#place).keys()];
  }

  newChannels(): ChannelPool {
    return new ChannelPool(this.#dial);
  }

  async call<Request, Response>(
    nodeId: number,
    method: Method<Request, Response, "unary">,
    request: MessageInit<Request>,
    { timeoutMs, signal = this.#closing.signal, channels, includeExpired }:
      Asking,
  ): Promise<Response> {
    const answer = await (channels ?? this.#idleConnections).call(
      routerCallee(this.#place, this.#urlOf(nodeId, includeExpired)),
      rawMethod(method),
      method.request.encode(request),
      { signal, timeoutMs },
    ).catch(rethrow);
    return method.response.decode(answer);
  }

  async *stream<Request, Response>(
    nodeId: number,
    method: Method<Request, Response, "server_stream">,
    request: MessageInit<Request>,
    signal: AbortSignal,
  ): AsyncGenerator<Response> {
    await using channels = this.newChannels();
    const answers = channels.stream(
      routerCallee(this.#place, this.#urlOf(nodeId)),
      rawMethod(method),
      method.request.encode(request),
      AbortSignal.any([signal, this.#closing.signal]),
    );
    try {
      for await (const answer of answers) yield method.response.decode(answer);
    } catch (error) {
      rethrow(error);
    }
  }

  /** Ends the calls that have no signal of their own. Idempotent. */
  close(): Promise<void> {
    this.#closing.abort();
    return this.#idleConnections.close();
  }

  #urlOf(nodeId: number, includeExpired = false): string {
    const url = otherRouters(this.#place, { includeExpired }).get(nodeId);
    const obstacle = url === undefined
      ? `the cluster has no contact with router ${nodeId}`
      : forbiddenAddress(url);
    if (!obstacle) return url!;
    throw new UnansweredError("unsent", Code.Unavailable, obstacle);
  }
}

/** Takes the name of the method out of another router's answer. The caller of this router adds its own. */
function rethrow(cause: unknown): never {
  if (cause instanceof UnansweredError) throw cause;
  const error = asConveyorError(cause), { code, details } = error;
  throw new ConveyorError(code, reasonIn(error), { details, cause });
}

/**
 * Connections to service instances, one for each address. The first call makes a connection, and it
 * stays open until the instance is removed. After a failed connection, the next call tries again.
 */
import type { Channel } from "./channel.ts";
import { connectChannel } from "./late_channel.ts";
import {
  authorizationOf,
  type ConnectOptions,
  quickPings,
} from "./channel_options.ts";
import { onlyItem } from "./only_item.ts";
import { optionsFor } from "./options_for.ts";
import type { Method } from "../../../proto/service.ts";
import { abortable } from "../../base/abortable.ts";
import {
  asConveyorError,
  Code,
  type ConveyorError,
  UnansweredError,
} from "../../base/errors.ts";
import { messageBytesMax } from "./limits.ts";
import { asOversized } from "./runtime/oversized.ts";
import { wantedServer, type WantingDial } from "./tls/server_names.ts";
import {
  plaintextRuleKey,
  type RuledDial,
} from "./access/plaintext_services.ts";

/**
 * Services of routers and sidecars. Their connections are pinged often: a call that forwards
 * records can take hours, and only pings show that the receiver is gone.
 */
const ownServices =
  /^\/conveyor\.(sidecar\.\w+|cluster\.\w+|source\.SourceRouter)\//;

/** Sidecars call this method to forward records. */
const relayPath = "/conveyor.sidecar.SidecarDataPlane/ReceiveRecords";

type Server = "router" | "sidecar" | "service";

/** The connection to one address. */
interface Connection {
  readonly channel: Promise<Channel>;
  /** Undefined until the connection is made. */
  open: Channel | undefined;
  losses: number;
  incarnation: number;
}

/** A registered service that calls are meant for. */
export interface CalledService {
  /** The headers that name it. */
  readonly metadata: Readonly<Record<string, string>> | undefined;
  /** The error to throw for a failed call. It differs if another service has turned the call away. */
  errorFor(url: string, thrown: unknown): unknown;
}

/** A URL, or a sidecar. A sidecar with a secret gets that secret in place of the caller's token. */
export type Callee = string | {
  readonly endpoint: string;
  readonly secret?: string | undefined;
};

export function urlOf(callee: Callee): string {
  return typeof callee === "string" ? callee : callee.endpoint;
}

function secretOf(callee: Callee): string | undefined {
  return typeof callee === "string" ? undefined : callee.secret;
}

/** The connections of one node. */
export class ChannelPool implements AsyncDisposable {
  readonly #options: ConnectOptions & RuledDial;
  /** By URL. A call for a router never takes a connection that has accepted the certificate of another server. */
  readonly #connections: Record<Server, Map<string, Connection>> = {
    router: new Map(),
    sidecar: new Map(),
    service: new Map(),
  };
  readonly #maps = Object.values(this.#connections);
  readonly #closing = new AbortController();
  #incarnations = 0;
  /** Sent only with calls of `ownServices`. */
  #nodeToken: ConnectOptions["bearerToken"];
  #callsServices = false;

  /** `options` apply to all connections. */
  constructor(options: ConnectOptions & WantingDial & RuledDial = {}) {
    this.#options = options;
  }

  /** A pool that calls services too. They never get the token, which would give them its role. */
  static forServices(
    { bearerToken, ...options }: ConnectOptions & RuledDial,
  ): ChannelPool {
    const pool = new ChannelPool(options);
    pool.#nodeToken = bearerToken;
    pool.#callsServices = true;
    return pool;
  }

  /** Maximum size of a received message, in bytes. */
  get messageBytesMax(): number {
    return this.#options.messageBytesMax ?? messageBytesMax;
  }

  /**
   * Calls a service. Rejects with the status of the service, or with the reason why it
   * was not reached. A message that is too large rejects with OutOfRange.
   */
  async call(
    callee: Callee,
    method: Method<Uint8Array, Uint8Array, "unary">,
    request: Uint8Array,
    { signal, timeoutMs }: {
      readonly signal: AbortSignal;
      /** Undefined for no timeout. */
      readonly timeoutMs: number | undefined;
    },
    service?: CalledService,
  ): Promise<Uint8Array> {
    const url = urlOf(callee), secret = secretOf(callee);
    const channel = await this.#channel(callee, method);
    const metadata = secret !== undefined || ownServices.test(method.path)
      ? authorizationOf(secret ?? this.#nodeToken)
      : service?.metadata;
    try {
      const { message } = await channel.unary(method, request, {
        signal,
        ...timeoutMs === undefined ? {} : { timeoutMs },
        ...metadata ? { metadata } : {},
      });
      return message;
    } catch (thrown) {
      const error = service?.errorFor(url, thrown) ?? thrown;
      // A missing role says nothing about the records, so they must not become dead letters.
      const isDenied = asConveyorError(error).code === Code.PermissionDenied;
      if (isDenied && method.path === relayPath) {
        throw unreachable(url, error);
      }
      throw asOversized(error, [request.length, this.messageBytesMax]);
    }
  }

  /** The serialized answers of a service. */
  async *stream(
    callee: Callee,
    method: Method<Uint8Array, Uint8Array, "server_stream">,
    request: Uint8Array,
    signal: AbortSignal,
    service?: CalledService,
  ): AsyncGenerator<Uint8Array, void, void> {
    const url = urlOf(callee), secret = secretOf(callee);
    const channel = await abortable(this.#channel(callee, method), signal);
    const metadata = secret ? authorizationOf(secret) : service?.metadata;
    try {
      yield* channel.stream(method, onlyItem(request), {
        signal,
        ...metadata && { metadata },
      });
    } catch (thrown) {
      throw service?.errorFor(url, thrown) ?? thrown;
    }
  }

  /**
   * A number that identifies the current connection to `url`. Each new connection gets a new
   * number. Without a connection, this is the number of the next one.
   */
  incarnation(url: string): number {
    let newest = 0;
    for (const connections of this.#maps) {
      const connection = connections.get(url);
      if (connection === undefined) continue;
      const losses = connection.open?.losses ?? 0;
      if (losses !== connection.losses) {
        connection.losses = losses;
        connection.incarnation = ++this.#incarnations;
      }
      newest = Math.max(newest, connection.incarnation);
    }
    return newest || this.#incarnations + 1;
  }

  /** Closes the connections to all other addresses. */
  keepOnly(urls: Pick<ReadonlySet<string>, "has" | "keys" | "size">): void {
    for (const connections of this.#maps) {
      for (const [url, { channel }] of connections) {
        if (urls.has(url)) continue;
        connections.delete(url);
        channel.then((channel) => channel.close(), () => {});
      }
    }
  }

  /** Closes all connections, including those that are being made. Idempotent. */
  async close(): Promise<void> {
    this.#closing.abort(new Error("closing"));
    const all = this.#maps.flatMap((connections) => [...connections.values()]);
    for (const connections of this.#maps) connections.clear();
    for (const { channel } of all) {
      await channel.then((channel) => channel.close(), () => {});
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** The first method that is called at `url` decides how often its connection is pinged. */
  #channel(
    callee: Callee,
    { path }: { readonly path: string },
  ): Promise<Channel> {
    const url = urlOf(callee);
    if (this.#closing.signal.aborted) {
      return Promise.reject(
        new UnansweredError(
          "unsent",
          Code.Unavailable,
          `Cannot call "${url}": its connection is being closed`,
        ),
      );
    }
    const server = this.#serverOf(callee, path);
    const connections = this.#connections[server];
    const known = connections.get(url);
    if (known !== undefined) return known.channel;
    const rule = this.#options[plaintextRuleKey];
    const fault = server !== "router" && rule?.(url, server);
    if (fault) return Promise.reject(notInPlaintext(fault));
    return this.#dial(url, connections, {
      ...ownServices.test(path) && quickPings,
      [wantedServer]: server,
    }).channel;
  }

  #serverOf(callee: Callee, path: string): Server {
    if (typeof callee !== "string") return "sidecar";
    return this.#callsServices && !ownServices.test(path)
      ? "service"
      : "router";
  }

  #dial(
    url: string,
    connections: Map<string, Connection>,
    own: Partial<typeof quickPings> & WantingDial,
  ): Connection {
    const connection: Connection = {
      channel: connectChannel(
        url,
        optionsFor(url, {
          signal: this.#closing.signal,
          ...own,
          ...this.#options,
        }),
      ).catch(
        (error) => {
          throw unreachable(url, error);
        },
      ),
      open: undefined,
      losses: 0,
      incarnation: ++this.#incarnations,
    };
    connections.set(url, connection);
    connection.channel.then((channel) => connection.open = channel, () => {
      if (connections.get(url) === connection) connections.delete(url);
    });
    return connection;
  }
}

/** The records wait, as for a service that is down. */
function notInPlaintext(fault: string): ConveyorError {
  const text = `Cannot send records in plain text: ${fault}`;
  return new UnansweredError("unsent", Code.Unavailable, text, {
    problem: { kind: "plaintext", text },
  });
}

/**
 * If there is no connection, the records were not sent. So every connection error becomes
 * Unavailable, even an invalid address.
 */
function unreachable(url: string, reason: unknown): ConveyorError {
  const error = asConveyorError(reason);
  const text = error.code === Code.Unavailable || error.code === Code.Canceled
    ? error.message
    : `Cannot connect to "${url}": ${error.message}`;
  return new UnansweredError("unsent", Code.Unavailable, text, {
    cause: error,
  });
}

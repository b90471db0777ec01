/**
 * The types of service implementations. A handler is one function per method, over messages and
 * async iterables. It does not depend on the transport. The gRPC server runs it, and tests run it
 * without a socket.
 */
import type { CallMetadata } from "../../../base/errors.ts";
import type { Reach } from "../access/reach.ts";
import type { Role } from "../access/roles.ts";
import type { MessageInit } from "../../../../proto/codec.ts";
import type {
  MethodKind,
  MethodTypes,
  Service,
} from "../../../../proto/service.ts";

/** Information about a call for its handler. */
export interface CallContext {
  /** Aborts when the caller cancels or disconnects, the deadline passes, or the server stops. */
  readonly signal: AbortSignal;
  /** Request metadata. */
  readonly metadata: CallMetadata;
  /** Address of the caller. */
  readonly peer: string;
  /** Name of the caller's token or certificate. */
  readonly caller?: string | undefined;
  /** The role of that token or certificate. */
  readonly role?: Role | undefined;
  /** The names that the caller may see. Absent if its token has no limits. */
  readonly reach?: Reach | undefined;
  /**
   * For a handler that reads the source id of each pushed record anyway. From now on, the server leaves these ids to it.
   * The returned function throws if the caller's token does not reach an id. Undefined for a token without limits.
   */
  takeOverSourceIds?(): ((sourceId: string) => void) | undefined;
  /** The address of this server that the caller has used: `host:port`. */
  readonly host?: string;
  /** Time until the deadline of the caller, in ms. Absent without a deadline. */
  readonly timeLeftMs?: number;
  /**
   * Resolves with true if the caller's connection answers a ping in time. Absent without a
   * connection.
   */
  readonly answersPing?: (timeoutMs: number) => Promise<boolean>;
  /** True while the caller's connection is open, also after the call. Absent if that is not known. */
  readonly isConnected?: (() => boolean) | undefined;
  /**
   * Keeps the response headers of a stream back for up to 1 s, while another server can still refuse the call. The
   * returned function sends them. Absent for a unary call, and without a connection.
   */
  holdHeaders?(): () => void;
}

/** The function that implements one method. */
export type Handler<T extends MethodTypes> = HandlerOf<
  T["kind"],
  T["request"],
  T["response"]
>;

type HandlerOf<K extends MethodKind, I, O> = {
  unary: (
    request: I,
    context: CallContext,
  ) => Promise<MessageInit<O>> | MessageInit<O>;
  client_stream: (
    requests: AsyncIterable<I>,
    context: CallContext,
  ) => Promise<MessageInit<O>>;
  server_stream: (
    request: I,
    context: CallContext,
  ) => AsyncIterable<MessageInit<O>>;
  bidi: (
    requests: AsyncIterable<I>,
    context: CallContext,
  ) => AsyncIterable<MessageInit<O>>;
}[K];

/** Handlers for some or all methods of a service. Other methods answer Unimplemented. */
export type Handlers<M extends { readonly [P in keyof M]: MethodTypes }> = {
  readonly [P in keyof M]?: Handler<M[P]>;
};

/** Serves services, on a port or in this process. */
export interface ServiceHost {
  add<M extends { readonly [P in keyof M]: MethodTypes }>(
    service: Service<M>,
    handlers: Handlers<M>,
  ): this;
}

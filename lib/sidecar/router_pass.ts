/** Passes calls to a router. The router checks the caller's own token, so no caller gains the rights of the sidecar. */
import type { RouterChannel } from "../../clients/router_channel.ts";
import type { MessageInit } from "../../proto/codec.ts";
import {
  type Method,
  type MethodTypes,
  rawMethod,
  type Service,
} from "../../proto/service.ts";
import { asConveyorError, Code, ConveyorError } from "../base/errors.ts";
import { timeoutMsMax } from "../base/limits.ts";
import { leaderKey, requestIdKey } from "../base/metadata_keys.ts";
import { type Access, anonymous } from "../core/net/access/access.ts";
import { permittedAt } from "../core/net/access/method_roles.ts";
import { confirmedKey } from "../core/net/confirmed.ts";
import { onlyItem } from "../core/net/only_item.ts";
import { isReset } from "../core/net/reopening.ts";
import type { CallContext, Handlers } from "../core/net/rpc/handler.ts";
import type { CallOptions } from "../core/net/transport.ts";

export class RouterPass {
  readonly #routers: RouterChannel;
  readonly #access: Pick<Access, "isRequired">;

  constructor(routers: RouterChannel, access: Pick<Access, "isRequired">) {
    this.#routers = routers;
    this.#access = access;
  }

  /** A service for the gRPC server. Each method that `own` lacks goes to a router, as bytes. */
  serve<M extends { readonly [P in keyof M]: MethodTypes }>(
    { name, methods }: Service<M>,
    own: Handlers<M> = {},
  ): [Service<M>, Handlers<M>] {
    const passed = Object.entries<Method>(methods)
      .filter(([key]) => !(key in own))
      .map(([key, method]) => [key, rawMethod(method)] as const);
    const handlers = passed.map(([key, raw]) => [key, this.#handlerOf(raw)]);
    return [
      { name, methods: { ...methods, ...Object.fromEntries(passed) } },
      { ...own, ...Object.fromEntries(handlers) },
    ];
  }

  async unary<I, O>(
    method: Method<I, O, "unary">,
    request: MessageInit<I>,
    call: CallContext,
  ): Promise<O> {
    const timeLeftMs = Math.min(call.timeLeftMs ?? Infinity, timeoutMsMax);
    try {
      const { message } = await this.#routers.unary(method, request, {
        ...this.#optionsOf(method.path, call),
        timeoutMs: Math.max(1, Math.ceil(timeLeftMs)),
        retry: { maxAttempts: this.#routers.routers.length },
      });
      return message;
    } catch (error) {
      throw passedOn(error);
    }
  }

  async *stream<I, O>(
    method: Method<I, O>,
    requests: AsyncIterable<MessageInit<I>>,
    call: CallContext,
  ): AsyncGenerator<O, void, void> {
    try {
      const options = this.#optionsOf(method.path, call);
      const onHeaders = call.holdHeaders?.();
      yield* this.#routers.stream(method, requests, { ...options, onHeaders });
    } catch (error) {
      throw passedOn(error);
    }
  }

  #handlerOf(method: Method<Uint8Array, Uint8Array>): unknown {
    type Requests = AsyncIterable<Uint8Array>;
    return {
      unary: (request: Uint8Array, call: CallContext) =>
        this.unary({ ...method, kind: "unary" }, request, call),
      server_stream: (request: Uint8Array, call: CallContext) =>
        this.stream(method, onlyItem(request), call),
      client_stream: async (requests: Requests, call: CallContext) =>
        (await Array.fromAsync(this.stream(method, requests, call)))[0],
      bidi: (requests: Requests, call: CallContext) =>
        this.stream(method, requests, call),
    }[method.kind];
  }

  /**
   * A certificate cannot be passed on. So the sidecar uses its own credentials for a call that any source may make, if
   * it has checked the role of the caller's certificate.
   */
  #optionsOf(path: string, { metadata, signal }: CallContext): CallOptions {
    const requestId = metadata[requestIdKey]?.[0];
    const confirmed = metadata[confirmedKey]?.[0];
    const vouches = this.#access.isRequired &&
      permittedAt(path).includes("source");
    const authorization = metadata.authorization?.[0] ??
      (vouches ? undefined : anonymous);
    return {
      signal,
      metadata: {
        ...requestId && { [requestIdKey]: requestId },
        ...confirmed && { [confirmedKey]: confirmed },
        ...authorization !== undefined && { authorization },
      },
    };
  }
}

/** The router's own error. A hint at the leader is left out, because the caller would leave its sidecar for good. */
function passedOn(thrown: unknown): ConveyorError {
  const { code, message, problem, metadata, details, retryDelayMs } =
    asConveyorError(thrown);
  const text = problem?.text ?? message;
  if (isReset(thrown)) {
    const reason = `The sidecar cannot reach a router: ${text}`;
    return new ConveyorError(Code.Unavailable, reason);
  }
  const trailers = Object.entries(metadata)
    .filter(([name]) => name.startsWith("conveyor-") && name !== leaderKey);
  return new ConveyorError(code, text, {
    metadata: Object.fromEntries(trailers),
    details,
    retryDelayMs,
  });
}

/**
 * A Transport that calls handlers in this process, for a router without ports and for tests.
 * Messages are encoded and decoded as on the wire, and errors are those that a remote client gets.
 */
import { canceled } from "../canceled.ts";
import type { Answer, CallOptions, Transport } from "../transport.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { CallContext, Handlers } from "./handler.ts";
import type { MessageInit } from "../../../../proto/codec.ts";
import type {
  Method,
  MethodTypes,
  Service,
} from "../../../../proto/service.ts";

/** `served` can have other codecs than the client's method, if the handler keeps messages as bytes. */
interface Route {
  readonly served: Method;
  readonly handler: (request: unknown, context: CallContext) => unknown;
}

/** Serves the services that were added to it. */
export class Loopback implements Transport {
  readonly #handlers = new Map<string, Route>();
  readonly #closed = new AbortController();

  /** Serves `service` with `handlers`. A method without a handler answers UNIMPLEMENTED. */
  add<M extends { readonly [P in keyof M]: MethodTypes }>(
    service: Service<M>,
    handlers: Handlers<M>,
  ): this {
    for (const [name, method] of Object.entries<Method>(service.methods)) {
      const handler = (handlers as Record<string, unknown>)[name];
      if (typeof handler === "function") {
        this.#handlers.set(method.path, {
          served: method,
          handler: handler.bind(handlers),
        });
      }
    }
    return this;
  }

  async unary<I, O>(
    method: Method<I, O, "unary">,
    request: MessageInit<I>,
    options: CallOptions = {},
  ): Promise<Answer<O>> {
    const { served, handler, context } = this.#call(method.path, options);
    const decoded = served.request.decode(method.request.encode(request));
    const answer = await handler(decoded, context);
    return {
      message: roundTrip(served, method, answer),
      header: {},
      trailer: {},
    };
  }

  async *stream<I, O>(
    method: Method<I, O>,
    requests: AsyncIterable<MessageInit<I>>,
    options: CallOptions = {},
  ): AsyncGenerator<O, void, void> {
    const leaving = new AbortController();
    const signal = options.signal
      ? AbortSignal.any([options.signal, leaving.signal])
      : leaving.signal;
    const { served, handler, context } = this.#call(method.path, {
      ...options,
      signal,
    });
    const decoded = received(served, method, requests);
    try {
      if (method.kind === "client_stream") {
        yield roundTrip(
          served,
          method,
          await handler(decoded, context),
        );
        return;
      }
      const input = method.kind === "bidi"
        ? decoded
        : (await decoded.next()).value;
      const answers = handler(input, context) as AsyncIterable<unknown>;
      for await (const answer of answers) {
        yield roundTrip(served, method, answer);
      }
    } finally {
      leaving.abort();
    }
  }

  close(): Promise<void> {
    this.#closed.abort(new Error("the client was closed"));
    return Promise.resolve();
  }

  #call(
    path: string,
    options: CallOptions,
  ): Route & { readonly context: CallContext } {
    const route = this.#handlers.get(path);
    const closed = this.#closed.signal;
    const signal = options.signal
      ? AbortSignal.any([options.signal, closed])
      : closed;
    if (signal.aborted) throw canceled(path, signal);
    if (!route) {
      throw new ConveyorError(
        Code.Unimplemented,
        `Cannot call "${path}": no handler serves it`,
      );
    }
    const metadata = Object.fromEntries(
      Object.entries(options.metadata ?? {}).map((
        [key, value],
      ) => [key, [value]]),
    );
    return { ...route, context: { signal, metadata, peer: "loopback" } };
  }
}

function roundTrip<O>(
  served: Method,
  method: Method<unknown, O>,
  answer: unknown,
): O {
  return method.response.decode(served.response.encode(answer as never));
}

async function* received<I>(
  served: Method,
  method: Method<I>,
  requests: AsyncIterable<MessageInit<I>>,
): AsyncGenerator<unknown, void, void> {
  for await (const request of requests) {
    yield served.request.decode(method.request.encode(request));
  }
}

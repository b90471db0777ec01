/** What the clients of all services have in common: a connection, its calls, and its end. */
import {
  callNames,
  refuseUnknownCallOptions,
} from "../lib/core/net/channel_options.ts";
import type { CallOptions, Transport } from "../lib/core/net/transport.ts";
import type { MessageInit } from "../proto/codec.ts";
import type { Method } from "../proto/service.ts";

/** A client of one service. */
export abstract class Client implements AsyncDisposable {
  /** The connection. It refuses a call with an unknown option. */
  protected readonly transport: Transport;
  /** The options that the calls of this client take. */
  protected readonly callNames: readonly string[] = callNames;

  /** Uses an existing connection. `connect` opens one. */
  constructor(transport: Transport) {
    this.transport = {
      unary: (method, request, options) => {
        refuseUnknownCallOptions(options, this.callNames);
        return transport.unary(method, request, options);
      },
      stream: (method, requests, options) => {
        refuseUnknownCallOptions(options, this.callNames);
        return transport.stream(method, requests, options);
      },
      close: () => transport.close(),
    };
  }

  /** Makes a call, and resolves with the message of its answer. */
  protected async call<I, O>(
    method: Method<I, O, "unary">,
    request: MessageInit<I>,
    options?: CallOptions,
  ): Promise<O> {
    return (await this.transport.unary(method, request, options)).message;
  }

  /** Closes the connection and cancels calls in flight. Idempotent. */
  close(): Promise<void> {
    return this.transport.close();
  }

  /** Same as `close()`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** Calls DeadLetters at the other routers of the cluster. */
import type { MessageInit } from "../../../proto/codec.ts";
import { type Method, rawMethod } from "../../../proto/service.ts";
import { asConveyorError, Code, ConveyorError } from "../../base/errors.ts";
import { forbiddenAddress } from "../../base/permissions.ts";
import {
  otherRouters,
  type RouterPlace,
} from "../../metadata/consensus/other_routers.ts";
import { quickPings } from "../../net/channel_options.ts";
import { ChannelPool } from "../../net/channel_pool.ts";
import type { Dial } from "../../net/rpc/dial.ts";
import { holderConnectTimeoutMs } from "../limits.ts";

/** The connections of one task. Pings end its calls to a router that has frozen. */
export class OtherHolders implements AsyncDisposable {
  readonly #place: RouterPlace;
  readonly #signal: AbortSignal;
  readonly #channels: ChannelPool;

  constructor(
    place: RouterPlace & { readonly dial: Dial },
    signal: AbortSignal,
  ) {
    this.#place = place;
    this.#signal = signal;
    this.#channels = new ChannelPool({
      ...place.dial,
      ...quickPings,
      connectTimeoutMs: holderConnectTimeoutMs,
    });
  }

  async call<I, O>(
    nodeId: number,
    method: Method<I, O, "unary">,
    request: MessageInit<I>,
  ): Promise<O> {
    const answer = await this.#channels.call(
      this.#urlOf(nodeId),
      rawMethod(method),
      method.request.encode(request),
      { signal: this.#signal, timeoutMs: undefined },
    ).catch(rethrow);
    return method.response.decode(answer);
  }

  async *stream<I, O>(
    nodeId: number,
    method: Method<I, O, "server_stream">,
    request: MessageInit<I>,
  ): AsyncGenerator<O, void, void> {
    const answers = this.#channels.stream(
      this.#urlOf(nodeId),
      rawMethod(method),
      method.request.encode(request),
      this.#signal,
    );
    try {
      for await (const answer of answers) yield method.response.decode(answer);
    } catch (error) {
      rethrow(error);
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#channels.close();
  }

  #urlOf(nodeId: number): string {
    const url = otherRouters(this.#place).get(nodeId);
    if (url === undefined) {
      throw new ConveyorError(Code.Unavailable, "it is not running");
    }
    // Dialling an address without permission would make Deno ask at the terminal.
    const reason = forbiddenAddress(url);
    if (reason === undefined) return url;
    throw new ConveyorError(Code.PermissionDenied, reason);
  }
}

/** The caller of this router adds the name of the method, so the error must not have it yet. */
function rethrow(cause: unknown): never {
  const { code, message, details } = asConveyorError(cause);
  const reason = message.replace(/^Cannot call "\/[^"]+": /, "");
  throw new ConveyorError(code, reason, { details, cause });
}

/** The calls of `conveyor.cluster.Founding` over gRPC. They are rare, so each has its own connection. */
import type { MessageInit } from "../../../proto/codec.ts";
import type { Method } from "../../../proto/service.ts";
import { foundingService } from "../../../proto/services.ts";
import type { ConnectOptions } from "../../core/net/channel_options.ts";
import { openChannel } from "../../core/net/late_channel.ts";
import { optionsFor } from "../../core/net/options_for.ts";
import type { FoundingPort } from "./greeting.ts";

/** Time for a router to answer a greeting, and for the leader to take a router in. Then the router asks again. */
const greetTimeoutMs = 2_000;
const joinTimeoutMs = 30_000;

const { greet, join } = foundingService.methods;

/** `signal` ends all calls. */
export function foundingCalls(
  dial: ConnectOptions,
  signal: AbortSignal,
): FoundingPort {
  async function call<I, O>(
    url: string,
    method: Method<I, O, "unary">,
    request: MessageInit<I>,
    timeoutMs: number,
  ): Promise<O> {
    const channel = await openChannel(url, optionsFor(url, dial));
    const options = { signal, timeoutMs, retry: { maxAttempts: 1 } };
    try {
      return (await channel.unary(method, request, options)).message;
    } finally {
      await channel.close();
    }
  }
  return {
    greet: (url, request) => call(url, greet, request, greetTimeoutMs),
    join: (url, request) => call(url, join, request, joinTimeoutMs),
  };
}

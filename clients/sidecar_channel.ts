/**
 * A connection to the sidecar of a pod: the Transport over several addresses, which may include
 * routers. While no sidecar answers, a router takes the records. A router does not know the
 * services of the pod. So a stream to a router ends as soon as a sidecar answers again, and the
 * next stream goes there.
 */
import { JoinedSignal } from "../lib/base/joined_signal.ts";
import { asConveyorError, Code, ConveyorError } from "../lib/base/errors.ts";
import { pause } from "../lib/base/pause.ts";
import { systemRandom } from "../lib/base/random.ts";
import { backoffMs } from "../lib/base/retry.ts";
import { resolveRetryPolicy } from "../lib/base/retry_option.ts";
import { Channel } from "../lib/core/net/channel.ts";
import type { ConnectOptions } from "../lib/core/net/channel_options.ts";
import { reconnectBackoffMs } from "../lib/core/net/limits.ts";
import type {
  Answer,
  CallOptions,
  Transport,
} from "../lib/core/net/transport.ts";
import type { MessageInit } from "../proto/codec.ts";
import { HealthCheckResponseServingStatus as ServingStatus } from "../proto/messages/health.ts";
import type { Method } from "../proto/service.ts";
import { healthService } from "../proto/services.ts";
import type { RouterChannel } from "./router_channel.ts";

/**
 * Longest pause between searches for the sidecar while a source pushes to a router, and the timeout
 * of each.
 */
const sidecarLookMsMax = 3_000;
const sidecarLookTimeoutMs = 2_000;

/** Served by routers only. */
const routerOnly = "conveyor.source.SourceRouter";

const pauses = resolveRetryPolicy({
  initialBackoffMs: reconnectBackoffMs,
  maxBackoffMs: sidecarLookMsMax,
});

export class SidecarChannel implements Transport {
  readonly #channel: RouterChannel;
  readonly #options: ConnectOptions;

  /** Uses `channel`, whose addresses are dialled with `options`. */
  constructor(channel: RouterChannel, options: ConnectOptions) {
    this.#channel = channel;
    this.#options = options;
  }

  unary<I, O>(
    method: Method<I, O, "unary">,
    request: MessageInit<I>,
    options?: CallOptions,
  ): Promise<Answer<O>> {
    return this.#channel.unary(method, request, options);
  }

  async *stream<I, O>(
    method: Method<I, O>,
    requests: AsyncIterable<MessageInit<I>>,
    options: CallOptions = {},
  ): AsyncGenerator<O, void, void> {
    const ended = new AbortController();
    const back = new JoinedSignal(options.signal);
    this.#sidecarInsteadOf(this.#channel.current, ended.signal).then((url) => {
      if (url === undefined) return;
      this.#channel.moveTo(url);
      back.abort(
        new ConveyorError(
          Code.Unavailable,
          `Stream ended: sidecar "${url}" answers again`,
        ),
      );
    });
    try {
      const { signal } = back;
      yield* this.#channel.stream(method, requests, { ...options, signal });
    } finally {
      back.close();
      ended.abort();
    }
  }

  close(): Promise<void> {
    return this.#channel.close();
  }

  /**
   * Waits during a stream to a router for a sidecar to answer. Resolves with its address, or
   * undefined if the stream ends first.
   */
  async #sidecarInsteadOf(
    current: string,
    ended: AbortSignal,
  ): Promise<string | undefined> {
    const others = this.#channel.routers.filter((url) => url !== current);
    if (others.length === 0) return undefined;
    let kind = await this.#kindOf(current, ended);
    for (let looks = 1; kind !== "sidecar" && !ended.aborted; looks++) {
      for (const url of kind === "router" ? others : []) {
        if (await this.#kindOf(url, ended) === "sidecar") return url;
      }
      const pauseMs = backoffMs(pauses, looks, systemRandom);
      await pause(pauseMs, ended);
      kind ??= await this.#kindOf(current, ended);
    }
    return undefined;
  }

  /** The kind of server at `url`; undefined if none takes records there. */
  async #kindOf(
    url: string,
    signal: AbortSignal,
  ): Promise<"router" | "sidecar" | undefined> {
    let channel: Channel | undefined;
    try {
      channel = await Channel.connect(url, {
        ...this.#options,
        connectTimeoutMs: sidecarLookTimeoutMs,
        signal,
      });
      const isRouter = await statusOf(channel, routerOnly, signal);
      if (isRouter !== undefined) return "router";
      // A sidecar that is stopping does not count.
      const status = await statusOf(channel, "", signal);
      return status === ServingStatus.NotServing ? undefined : "sidecar";
    } catch {
      return undefined;
    } finally {
      await channel?.close();
    }
  }
}

/** The health of a service; undefined if the server does not have or report it. */
async function statusOf(
  channel: Channel,
  service: string,
  signal: AbortSignal,
): Promise<ServingStatus | undefined> {
  try {
    const options = { timeoutMs: sidecarLookTimeoutMs, signal };
    const answer = await channel.unary(
      healthService.methods.check,
      { service },
      options,
    );
    return answer.message.status;
  } catch (error) {
    const { code } = asConveyorError(error);
    if (code === Code.NotFound || code === Code.Unimplemented) return undefined;
    throw error;
  }
}

/**
 * Keeps the connection of a finished call for the next call to the same router.
 *
 * A dial shows within seconds that a router has frozen, and that it has not got the request. A health check
 * shows the same for an idle connection, and costs much less. Each connection has one call at a time, so
 * closing it after a failure ends no other call.
 */
import { rawMethod } from "../../../../proto/service.ts";
import { healthService } from "../../../../proto/services.ts";
import { Code, hasCode, UnansweredError } from "../../../base/errors.ts";
import { systemScheduler, type Timers } from "../../../base/scheduler.ts";
import { type ChannelPool, urlOf } from "../../../core/net/channel_pool.ts";

/** Time for which the connection of a finished call waits for the next call to the same router. */
export const idleConnectionMs = 2_000;

const check = rawMethod(healthService.methods.check);

interface IdleConnection {
  readonly url: string;
  readonly channels: ChannelPool;
  readonly cancelExpiry: () => void;
}

export class IdleConnections {
  readonly #newChannels: () => ChannelPool;
  readonly #checkMs: number;
  readonly #timers: Timers;
  /** The newest is last. */
  readonly #idleConnections: IdleConnection[] = [];
  #isClosed = false;

  constructor(
    newChannels: () => ChannelPool,
    checkMs: number,
    timers: Timers = systemScheduler,
  ) {
    this.#newChannels = newChannels;
    this.#checkMs = checkMs;
    this.#timers = timers;
  }

  readonly call: ChannelPool["call"] = async (callee, ...call) => {
    const url = urlOf(callee), [, , limits] = call;
    const channels = await this.#checked(url, limits.signal) ??
      this.#newChannels();
    try {
      const answer = await channels.call(callee, ...call);
      if (this.#isClosed) await channels.close();
      else this.#keep(url, channels);
      return answer;
    } catch (error) {
      await channels.close();
      throw error;
    }
  };

  /** Calls in flight go on, and then close their connections. Idempotent. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(
      [...this.#idleConnections].map((it) => this.#take(it).close()),
    );
  }

  /** An idle connection on which the router has just answered. */
  async #checked(
    url: string,
    signal: AbortSignal,
  ): Promise<ChannelPool | undefined> {
    const idle = this.#idleConnections.findLast((each) => each.url === url);
    if (!idle) return undefined;
    const channels = this.#take(idle);
    const timeoutMs = this.#checkMs;
    try {
      await channels.call(url, check, new Uint8Array(), { signal, timeoutMs });
      return channels;
    } catch (cause) {
      await channels.close();
      // The router may be restarting, and a dial waits for that.
      if (!hasCode(cause, Code.DeadlineExceeded)) return undefined;
      const text =
        `Cannot connect to "${url}": no answer within ${timeoutMs} ms`;
      throw new UnansweredError("unsent", Code.Unavailable, text, { cause });
    }
  }

  #keep(url: string, channels: ChannelPool): void {
    const cancelExpiry = this.#timers.after(
      idleConnectionMs,
      () => void this.#take(idle).close(),
    );
    const idle = { url, channels, cancelExpiry };
    this.#idleConnections.push(idle);
  }

  #take(idle: IdleConnection): ChannelPool {
    this.#idleConnections.splice(this.#idleConnections.indexOf(idle), 1);
    idle.cancelExpiry();
    return idle.channels;
  }
}

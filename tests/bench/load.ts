/**
 * Clients with one call at a time over a connection to each node. Failed calls are retried at the next
 * node. It records the duration and end time of each call.
 */
import { Channel } from "../../lib/core/net/channel.ts";
import { ConveyorError } from "../../lib/base/errors.ts";
import type { Request } from "./cluster_target.ts";

/** The timeout of one attempt. */
const attemptMs = 1_000;
const pauseMs = 5;

/** A successful call. Times are those of `performance.now`. */
export interface Answered {
  readonly beganMs: number;
  readonly answeredMs: number;
}

export class Load implements AsyncDisposable {
  readonly #channels: readonly Channel[];
  readonly #stopped = new AbortController();
  readonly answered: Answered[] = [];
  /** Calls that failed and were retried. */
  failures = 0;

  private constructor(channels: readonly Channel[]) {
    this.#channels = channels;
  }

  /** Connects to the nodes at `urls`. */
  static async open(urls: readonly string[]): Promise<Load> {
    return new Load(
      await Promise.all(
        urls.map((url) => Channel.open(url, { reconnectBackoffMs: 20 })),
      ),
    );
  }

  /** Runs `clients` clients until `stop`. */
  async run(
    clients: number,
    next: (client: number) => Request,
  ): Promise<void> {
    await Promise.all(
      Array.from(
        { length: clients },
        (_, client) => this.#client(client, next),
      ),
    );
  }

  /** Lets every client finish its current call. */
  stop(): void {
    this.#stopped.abort();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.stop();
    await Promise.all(this.#channels.map((channel) => channel.close()));
  }

  async #client(
    client: number,
    next: (client: number) => Request,
  ): Promise<void> {
    const { signal } = this.#stopped;
    let at = client;
    while (!signal.aborted) {
      const { method, bytes } = next(client);
      const beganMs = performance.now();
      for (;;) {
        const channel = this.#channels[at % this.#channels.length]!;
        try {
          await channel.unary(method, bytes, { timeoutMs: attemptMs });
          break;
        } catch (error) {
          if (signal.aborted) return;
          if (!(error instanceof ConveyorError)) throw error;
          this.failures++;
          at++;
          await new Promise((resolve) => setTimeout(resolve, pauseMs));
        }
      }
      this.answered.push({ beganMs, answeredMs: performance.now() });
    }
  }
}

/** The value that `part` of the ascending list `sorted` is below. */
export function percentile(sorted: readonly number[], part: number): number {
  if (sorted.length === 0) return NaN;
  const at = Math.min(sorted.length - 1, Math.floor(part * sorted.length));
  return sorted[at]!;
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = sorted.length >> 1;
  return sorted.length % 2 === 1
    ? sorted[middle]!
    : (sorted[middle - 1]! + sorted[middle]!) / 2;
}

/**
 * The producers that push to a sidecar, and their part in its stop. The application of a pod can get SIGTERM together
 * with its sidecar, and push its last records after that. It may open a stream for each push, so the end of a stream
 * means nothing. A producer has gone when its connection has closed.
 */
import { systemClock } from "../base/clock.ts";
import { log } from "../base/log.ts";
import { pause } from "../base/pause.ts";
import type { CallContext } from "../core/net/rpc/handler.ts";
import { stopping } from "../core/flow/failure.ts";
import { restLookMs } from "./limits.ts";
import { ProducerStream } from "./producer_stream.ts";
import type { SourcePlaces } from "./source_places.ts";

/** That wait ends early if the producers have gone, and none has come for this time. */
const producerQuietMs = 2_000;
/** Connections of producers that a sidecar waits for between their streams. The oldest ones are forgotten. */
const producersKeptMax = 64;

export class PodProducers {
  readonly #places: SourcePlaces;
  readonly #streams: Set<ProducerStream> = new Set();
  /** The connections that have pushed, by peer, the latest last. */
  readonly #connections: Map<string, CallContext["isConnected"]> = new Map();
  #openedMs = -Infinity;
  #isOver = false;

  constructor(places: SourcePlaces) {
    this.#places = places;
  }

  /** True once a producer has opened a stream. */
  get hasAny(): boolean {
    return this.#connections.size > 0;
  }

  /** Throws Unavailable after `leave`. */
  open(requests: AsyncIterable<Uint8Array>, call: CallContext): ProducerStream {
    if (this.#isOver) throw stopping("open source");
    if (!this.#connections.delete(call.peer)) this.#forgetClosed();
    this.#connections.set(call.peer, call.isConnected);
    const [oldest] = this.#connections.keys();
    if (this.#connections.size > producersKeptMax) {
      this.#connections.delete(oldest!);
    }
    this.#openedMs = systemClock.monotonicMs();
    const stream = new ProducerStream(requests, call, this.#places);
    this.#streams.add(stream);
    return stream;
  }

  close(stream: ProducerStream): void {
    stream.close();
    this.#streams.delete(stream);
  }

  /** Waits at most `waitMs` until the producers have gone. If none is connected now, one may still come. */
  async lastRecords(waitMs: number): Promise<void> {
    log.info("Waiting for the last records of the pod's producers", { waitMs });
    const startMs = systemClock.monotonicMs();
    let lookedMs = startMs, seenMs = Infinity;
    while (lookedMs < Math.min(startMs + waitMs, seenMs + producerQuietMs)) {
      const wasConnected = this.#isAnyConnected;
      await pause(restLookMs);
      const nowMs = systemClock.monotonicMs();
      if (wasConnected || this.#openedMs >= lookedMs) seenMs = nowMs;
      lookedMs = nowMs;
    }
  }

  /** Takes no more records. Each stream ends after its last ack. */
  leave(): void {
    this.#isOver = true;
    for (const stream of this.#streams) stream.leave();
  }

  /** True while a stream to a router is open. */
  get isPassing(): boolean {
    return this.#streams.values().some(({ place }) => place === "router");
  }

  /** An entry holds the buffers of its connection. */
  #forgetClosed(): void {
    for (const [peer, isConnected] of this.#connections) {
      if (!isConnected?.()) this.#connections.delete(peer);
    }
  }

  get #isAnyConnected(): boolean {
    return this.#streams.size > 0 ||
      this.#connections.values().some((isConnected) => isConnected?.());
  }
}

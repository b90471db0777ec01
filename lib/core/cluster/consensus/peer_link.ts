/**
 * Keeps a stream of messages open to one peer. If the stream breaks, the link dials again, and the
 * pauses grow while the peer does not answer. Queued messages are dropped then, and so are new ones
 * until the next attempt. They would be obsolete when they arrive.
 */
import { pause } from "../../../base/pause.ts";
import { systemClock } from "../../../base/clock.ts";
import { backoffMs } from "../../../base/retry.ts";
import { Code, type ConveyorError } from "../../../base/errors.ts";
import { log } from "../../../base/log.ts";
import { systemRandom } from "../../../base/random.ts";
import { systemScheduler, type Timers } from "../../../base/scheduler.ts";
import { streamWorkedMs } from "../../net/limits.ts";
import { isProxyReset } from "../../net/reopening.ts";
import type { Message } from "../raft/types.ts";
import { type PeerAddress, PeerStream } from "./peer_stream.ts";
import { SendQueue } from "./send_queue.ts";
import type { TransportEvents } from "./transport.ts";

/** First and longest pause before a peer is dialled again. */
const peerBackoffMs = 25;
const peerBackoffMsMax = 1_000;
/**
 * First and longest time for a dialled peer to answer. Then it is dialled again. The time is long,
 * because grpc-js keeps the socket of a cancelled attempt as long as the peer does.
 */
export const peerDialTimeoutMs = 1_000;
const peerDialTimeoutMsMax = 5 * 60_000;
/** Time for a peer to answer for the first time. Then the log warns of it. */
const peerStartMs = 3_000;
/** grpc-js keeps a timer this long for a dial, even if its channel closes. A link that closes waits for it. */
const peerDialTimerMs = 250;

/** Pauses between attempts to reach a peer. */
export const redialPolicy: Parameters<typeof backoffMs>[0] = {
  maxAttempts: Infinity,
  initialBackoffMs: peerBackoffMs,
  maxBackoffMs: peerBackoffMsMax,
  multiplier: 2,
};

/** Status codes that mean a refusal by the peer. All others are network problems. */
const refusals: readonly Code[] = [
  Code.PermissionDenied,
  Code.NotFound,
  Code.AlreadyExists,
  Code.FailedPrecondition,
  Code.Unimplemented,
  Code.DataLoss,
];

/** The connection to one peer, until it is closed. */
export class PeerLink {
  readonly #address: PeerAddress;
  readonly #events: TransportEvents;
  readonly #policy: typeof redialPolicy;
  readonly #dialTimers: Timers;
  readonly #queue = new SendQueue();
  readonly #running: Promise<void>;
  #stream: PeerStream | undefined;
  /** True if the peer has not answered for so long that messages would arrive too late. */
  #late = false;
  #pause: AbortController | undefined;
  #dialNow = false;
  #closed = false;
  /** The kind of loss to report at the end of this turn. */
  #losing: "queueFull" | "broken" | undefined;
  /** The last logged reason, without its numbers. Each reason is logged once. */
  #reason = "";
  /** A new peer may still be starting, and may not know this node yet. */
  #patientUntilMs = systemClock.monotonicMs() + peerStartMs;

  constructor(
    address: PeerAddress,
    events: TransportEvents,
    dialTimers: Timers = systemScheduler,
    policy: typeof redialPolicy = redialPolicy,
  ) {
    this.#address = address;
    this.#events = events;
    this.#dialTimers = dialTimers;
    this.#policy = policy;
    this.#running = this.#run();
  }

  get url(): string {
    return this.#address.url;
  }

  get channel(): PeerStream["channel"] {
    return this.#stream?.channel;
  }

  send(message: Message): void {
    if (!this.#stream || this.#late) this.#lose("broken");
    else if (this.#queue.push(message)) this.#stream.wake();
    else this.#lose("queueFull");
  }

  /** Called when the peer has opened a stream to this node. It is running, so it is dialled now. */
  connected(): void {
    if (this.#pause) this.#pause.abort();
    else if (this.#late) {
      this.#dialNow = true;
      this.#stream?.end("the peer has connected meanwhile");
    }
  }

  async close(): Promise<void> {
    this.#closed = true;
    const isDialling = this.#stream?.up === false;
    this.#stream?.end("the transport was closed");
    this.#pause?.abort();
    await this.#running;
    if (isDialling) await pause(peerDialTimerMs);
  }

  async #run(): Promise<void> {
    for (let failures = 0; !this.#closed;) {
      const stream = this.#stream = new PeerStream(this.#address, this.#queue);
      const dialledMs = systemClock.monotonicMs();
      const error = await this.#runStream(stream, failures);
      const lastedMs = systemClock.monotonicMs() - dialledMs;
      this.#stream = undefined;
      this.#queue.clear();
      if (this.#closed) return;
      // If a peer accepts a stream and ends it soon, the next attempt waits too.
      const wasStable = stream.up && lastedMs >= this.#policy.maxBackoffMs;
      // If the peer is gone, the next stream reports that.
      const wasReset = stream.up && isProxyReset(error) &&
        lastedMs >= streamWorkedMs;
      failures = wasStable || wasReset ? 1 : failures + 1;
      if (wasReset) this.#lose("broken");
      else this.#report(error);
      if (!this.#dialNow) await this.#wait(failures);
      this.#dialNow = false;
    }
  }

  async #runStream(
    stream: PeerStream,
    failures: number,
  ): Promise<ConveyorError> {
    const timeoutMs = Math.min(
      peerDialTimeoutMs * 2 ** failures,
      peerDialTimeoutMsMax,
    );
    const cancelLate = this.#dialTimers.after(peerDialTimeoutMs, () => {
      this.#late = true;
      this.#queue.clear();
      this.#lose("broken");
    });
    const cancelEnd = this.#dialTimers.after(
      timeoutMs,
      () => stream.end(`no answer within ${timeoutMs} ms`),
    );
    const answered = (): void => {
      cancelEnd();
      cancelLate();
      this.#late = false;
    };
    try {
      return await stream.run(() => {
        answered();
        this.#reason = "";
        this.#patientUntilMs = 0;
        log.info("Connected to peer", this.#fields());
      });
    } finally {
      answered();
    }
  }

  async #wait(failures: number): Promise<void> {
    this.#pause = new AbortController();
    await pause(
      backoffMs(this.#policy, failures, systemRandom),
      this.#pause.signal,
    );
    this.#pause = undefined;
  }

  #report(error: ConveyorError): void {
    const { peer } = this.#address;
    const refuses = refusals.includes(error.code);
    const reason = error.message.replace(/\d+/g, "");
    const mayBeStarting = (!refuses || error.code === Code.NotFound) &&
      systemClock.monotonicMs() < this.#patientUntilMs;
    if (this.#reason !== reason && !mayBeStarting) {
      this.#reason = reason;
      log.warn(refuses ? "Peer refused this node" : "Lost peer", {
        ...this.#fields(),
        reason: error.message,
      });
    }
    this.#address.gate.refusedBy(this.url, error);
    if (refuses) this.#events.refused(peer, error);
    this.#lose("broken");
  }

  #fields(): { readonly node: number; readonly url: string } {
    return { node: this.#address.peer, url: this.#address.url };
  }

  /** Reports lost messages once per turn, and never inside a call of the driver. */
  #lose(why: "queueFull" | "broken"): void {
    if (this.#losing === undefined) {
      queueMicrotask(() => {
        const broken = this.#losing === "broken";
        this.#losing = undefined;
        if (!this.#closed) this.#events.unreachable(this.#address.peer, broken);
      });
    }
    if (this.#losing !== "broken") this.#losing = why;
  }
}

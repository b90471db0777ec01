/**
 * Reads the messages of a stream in order, without acks. A missed delivery or a lost consumer ends the read
 * with an error. The ordered consumer of the library would continue at its sequence number, and so
 * skip the first messages of a recreated stream.
 */
import {
  AckPolicy,
  type ConsumerInfo,
  DeliverPolicy,
  type StreamInfo,
} from "@nats-io/jetstream";
import { createInbox, type Msg, nanos } from "@nats-io/transport-node";
import { Code, ConveyorError } from "../../base/errors.ts";
import type { Redialer } from "../shared/connection/redialer.ts";
import { collectMessagesMs } from "../shared/source/limits.ts";
import { Rest } from "../shared/source/rest.ts";
import { hasNatsCode, type Nats } from "./connection.ts";
import { nanosOf, type Position } from "./position.ts";
import { noResponders } from "./publisher.ts";
import { requirePullRight } from "./rights.ts";

/** Messages, bytes and time of one pull from a stream. The next pull waits until all are taken. */
export const natsPullMessages = 1_000;
const natsPullBytes = 1024 * 1024;
const natsPullMs = 1_000;
/** Time without a pull after which NATS removes a consumer. Its reader then starts again. */
const natsConsumerIdleMs = 15 * 60_000;
/** Time after which NATS removes a consumer that only counts, if the source could not delete it. */
const natsCounterIdleMs = 1_000;

export interface StreamMessage extends Position {
  readonly message: Msg;
  /** True if no later message waited at the server. */
  readonly isLatest: boolean;
}

export interface Selection {
  readonly stream: string;
  readonly subject: string;
  readonly firstSequence: number;
  /** Also reports the two ends of the stream, which costs a request for each pull. */
  readonly watches?: boolean;
  /** Lets messages that keep coming collect. */
  readonly collects?: boolean;
}

export interface Pulled {
  readonly messages: readonly StreamMessage[];
  /** The number of the oldest message in the stream, when a pull began before these messages. */
  readonly firstKept?: number | undefined;
  /** The end of the stream, if a pull has waited until now and no message is pending. */
  readonly end?: Position | undefined;
  /** With `end`: the bytes that still fit into the stream. */
  readonly roomBytes?: number;
}

type Idle = Pick<Pulled, "end" | "roomBytes">;

/** The error code of JetStream for an idle time above the `consumer_limits` of the stream. */
const idleTimeTooLong = 10153;

/** Yields the messages that have arrived, and no messages while the stream is idle. */
export async function* orderedMessages(
  connection: Redialer<Nats>,
  selection: Selection,
  signal: AbortSignal,
): AsyncGenerator<Pulled> {
  const consumer = await connection.use((nats) =>
    OrderedConsumer.create(nats, selection)
  );
  const stop = (): void => consumer.endPull();
  signal.addEventListener("abort", stop);
  try {
    while (!signal.aborted) {
      yield await connection.use(() => consumer.next(signal));
    }
  } finally {
    signal.removeEventListener("abort", stop);
    consumer.close();
  }
}

/** Only a consumer counts the messages of a subject from a position on. */
export async function countFrom(
  nats: Nats,
  selection: Selection,
): Promise<number> {
  const counter = await addConsumer(nats, selection, natsCounterIdleMs);
  // The login may lack this right. The server then removes the idle consumer.
  await nats.manager.consumers.delete(selection.stream, counter.name)
    .catch(() => {});
  return counter.num_pending;
}

/** Adds a consumer without acks, which the server removes after `idleMs` without a request. */
function addConsumer(
  { manager }: Nats,
  { stream, subject, firstSequence }: Selection,
  idleMs: number,
): Promise<ConsumerInfo> {
  return manager.consumers.add(stream, {
    name: `conveyor-${crypto.randomUUID()}`,
    ...subject !== ">" && { filter_subject: subject },
    deliver_policy: DeliverPolicy.StartSequence,
    opt_start_seq: firstSequence,
    ack_policy: AckPolicy.None,
    inactive_threshold: nanos(idleMs),
    mem_storage: true,
    num_replicas: 1,
  });
}

/** Has one pull request open at a time, which bounds the messages in memory. */
class OrderedConsumer {
  readonly #nats: Nats;
  readonly #stream: string;
  readonly #name: string;
  readonly #watches: boolean;
  /** The server can have a lower limit than ours. */
  readonly #pullMessages: number;
  readonly #arrived: Msg[] = [];
  /** It lasts only while a pull is open. So messages collect here, where no limit of the stream deletes them. */
  readonly #rest: Rest | undefined;
  #delivered = 0;
  #wasPullEmpty = false;
  /** True if the server has ended the latest pull with a status message. */
  #wasPullAnswered = false;
  #failure: Error | undefined;
  #cancelPull: (() => void) | undefined;
  #wake: () => void = () => {};

  static async create(
    nats: Nats,
    selection: Selection,
  ): Promise<OrderedConsumer> {
    const add = (idleMs: number) => addConsumer(nats, selection, idleMs);
    const info = await add(natsConsumerIdleMs).catch((error) => {
      if (!hasNatsCode(error, idleTimeTooLong)) throw error;
      // The consumer then gets the limit of the stream.
      return add(0);
    });
    return new OrderedConsumer(nats, selection, info);
  }

  private constructor(
    nats: Nats,
    { stream, watches = false, collects }: Selection,
    { name, config }: ConsumerInfo,
  ) {
    this.#nats = nats;
    this.#stream = stream;
    this.#name = name;
    this.#watches = watches;
    this.#rest = collects ? new Rest(collectMessagesMs) : undefined;
    this.#pullMessages = Math.min(
      natsPullMessages,
      config.max_batch || Infinity,
    );
  }

  /** The next messages. None if a pull has ended without further messages. */
  async next(signal: AbortSignal): Promise<Pulled> {
    let firstKept: number | undefined, idle: Idle | undefined;
    await this.#rest?.over();
    if (this.#arrived.length === 0) {
      if (this.#failure) throw this.#failure;
      if (this.#wasPullEmpty) await this.#verify();
      if (signal.aborted) return { messages: [] };
      const woken = new Promise<void>((resolve) => this.#wake = resolve);
      if (!this.#cancelPull) {
        this.#pull();
        if (this.#watches) firstKept = (await this.#info()).state.first_seq;
      }
      await woken;
      const isIdle = this.#wasPullAnswered && this.#arrived.length === 0;
      if (this.#watches && isIdle && !this.#failure) idle = await this.#idle();
    }
    const messages = this.#arrived.splice(0).map((each) => this.#located(each));
    this.#rest?.count(messages.length);
    if (this.#cancelPull && messages.at(-1)?.isLatest) this.#rest?.begin();
    return { messages, firstKept, ...idle };
  }

  endPull(): void {
    this.#cancelPull?.();
    this.#cancelPull = undefined;
    this.#rest?.end();
    this.#wake();
  }

  close(): void {
    this.endPull();
    // If this request fails, the server removes the idle consumer later.
    this.#nats.manager.consumers.delete(this.#stream, this.#name).catch(
      () => {},
    );
  }

  #pull(): void {
    const { core, payloadBytesMax } = this.#nats;
    const reply = createInbox();
    const subscription = core.subscribe(reply, {
      callback: (error, message) => {
        if (error || !message.reply) {
          // A server of a cluster may not yet have the route to the consumer. `#verify` finds out if it is gone.
          if (!error && message.headers?.code === noResponders) return;
          this.#wasPullAnswered = true;
          this.#failure = error ?? failureOf(message);
          return this.endPull();
        }
        this.#wasPullEmpty = false;
        this.#arrived.push(message);
        if (subscription.getReceived() === this.#pullMessages) this.endPull();
        this.#wake();
      },
    });
    // The server ends a pull with a status message, unless the server or the consumer is gone.
    let received = 0;
    const timer = setInterval(() => {
      if (subscription.getReceived() === received) this.endPull();
      received = subscription.getReceived();
    }, 2 * natsPullMs);
    this.#cancelPull = () => {
      clearInterval(timer);
      subscription.unsubscribe();
    };
    this.#wasPullEmpty = true;
    this.#wasPullAnswered = false;
    const request = JSON.stringify({
      batch: this.#pullMessages,
      max_bytes: natsPullBytes + payloadBytesMax,
      expires: nanos(natsPullMs),
    });
    core.publish(
      `$JS.API.CONSUMER.MSG.NEXT.${this.#stream}.${this.#name}`,
      request,
      { reply },
    );
  }

  /**
   * Notices a lost consumer, and lost messages that no later message follows. Returns the number of
   * pending messages.
   */
  async #verify(): Promise<number> {
    // The server drops a pull without an answer if the login lacks the right.
    if (!this.#wasPullAnswered) {
      await requirePullRight(this.#nats, this.#stream);
    }
    const { delivered, num_pending: pending } = await this.#nats.manager
      .consumers.info(this.#stream, this.#name);
    if (delivered.consumer_seq !== this.#delivered) throw this.#missed();
    this.#wasPullEmpty = false;
    return pending;
  }

  async #idle(): Promise<Idle | undefined> {
    const { state, config: { max_bytes: bytesMax } } = await this.#info();
    if (await this.#verify() !== 0) return undefined;
    return {
      end: { sequence: state.last_seq, timeNs: nanosOf(state.last_ts) },
      roomBytes: bytesMax > 0 ? bytesMax - state.bytes : Infinity,
    };
  }

  #info(): Promise<StreamInfo> {
    return this.#nats.manager.streams.info(this.#stream);
  }

  #located(message: Msg): StreamMessage {
    // The long form of the reply subject also has a domain and an account before the numbers.
    const tokens = message.reply!.split(".");
    const [sequence, delivery, timeNs, pending] = tokens.slice(
      tokens.length > 9 ? 7 : 5,
    );
    if (Number(delivery) !== ++this.#delivered) throw this.#missed();
    return {
      message,
      sequence: Number(sequence),
      timeNs: BigInt(timeNs!),
      isLatest: pending === "0",
    };
  }

  #missed(): ConveyorError {
    return new ConveyorError(
      Code.Unavailable,
      `Cannot continue to read stream "${this.#stream}": a message did not arrive and must be read again`,
    );
  }
}

/** The error in a status message. Undefined if the pull has only reached one of its limits. */
function failureOf({ headers }: Msg): Error | undefined {
  const text = headers?.description || "the consumer is gone";
  return /request timeout|batch completed|exceeds maxbytes/i.test(text)
    ? undefined
    : new Error(text);
}

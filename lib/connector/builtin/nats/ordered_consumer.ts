/**
 * Reads the messages of a stream in order, without acks. A gap or a lost consumer ends the read
 * with an error. The ordered consumer of the library would continue at its sequence number, and so
 * skip the first messages of a recreated stream.
 */
import { AckPolicy, DeliverPolicy } from "@nats-io/jetstream";
import { createInbox, type Msg, nanos } from "@nats-io/transport-node";
import { Code, ConveyorError } from "../../../base/errors.ts";
import {
  natsConsumerIdleMs,
  natsPullBytes,
  natsPullMessages,
  natsPullMs,
} from "../../limits.ts";
import type { Redialer } from "../../parts/redialer.ts";
import type { Nats } from "./connection.ts";
import type { Position } from "./position.ts";

export interface StreamMessage extends Position {
  readonly message: Msg;
}

export interface Selection {
  readonly stream: string;
  readonly subject: string;
  readonly firstSequence: number;
}

/** Yields messages as soon as they arrive, and empty arrays while the stream is idle. */
export async function* orderedMessages(
  connection: Redialer<Nats>,
  selection: Selection,
  signal: AbortSignal,
): AsyncGenerator<readonly StreamMessage[]> {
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

/** Has one pull request open at a time, which bounds the messages in memory. */
class OrderedConsumer {
  readonly #nats: Nats;
  readonly #stream: string;
  readonly #name: string;
  readonly #arrived: Msg[] = [];
  #delivered = 0;
  #wasPullEmpty = false;
  #failure: Error | undefined;
  #cancelPull: (() => void) | undefined;
  #wake: () => void = () => {};

  static async create(
    nats: Nats,
    { stream, subject, firstSequence }: Selection,
  ): Promise<OrderedConsumer> {
    const { name } = await nats.manager.consumers.add(stream, {
      name: `conveyor-${crypto.randomUUID()}`,
      ...subject !== ">" && { filter_subject: subject },
      deliver_policy: DeliverPolicy.StartSequence,
      opt_start_seq: firstSequence,
      ack_policy: AckPolicy.None,
      inactive_threshold: nanos(natsConsumerIdleMs),
      mem_storage: true,
      num_replicas: 1,
    });
    return new OrderedConsumer(nats, stream, name);
  }

  private constructor(nats: Nats, stream: string, name: string) {
    this.#nats = nats;
    this.#stream = stream;
    this.#name = name;
  }

  /** The next messages. Empty if a pull has ended without further messages. */
  async next(signal: AbortSignal): Promise<StreamMessage[]> {
    if (this.#arrived.length === 0) {
      if (this.#failure) throw this.#failure;
      if (this.#wasPullEmpty) await this.#verify();
      if (signal.aborted) return [];
      if (!this.#cancelPull) this.#pull();
      await new Promise<void>((resolve) => this.#wake = resolve);
    }
    return this.#arrived.splice(0).map((message) => this.#located(message));
  }

  endPull(): void {
    this.#cancelPull?.();
    this.#cancelPull = undefined;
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
          this.#failure = error ?? failureOf(message);
          return this.endPull();
        }
        this.#wasPullEmpty = false;
        this.#arrived.push(message);
        if (subscription.getReceived() === natsPullMessages) this.endPull();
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
    const request = JSON.stringify({
      batch: natsPullMessages,
      max_bytes: natsPullBytes + payloadBytesMax,
      expires: nanos(natsPullMs),
    });
    core.publish(
      `$JS.API.CONSUMER.MSG.NEXT.${this.#stream}.${this.#name}`,
      request,
      { reply },
    );
  }

  /** Notices a lost consumer, and lost messages that no later message follows. */
  async #verify(): Promise<void> {
    const { delivered } = await this.#nats.manager.consumers.info(
      this.#stream,
      this.#name,
    );
    if (delivered.consumer_seq !== this.#delivered) throw this.#gap();
  }

  #located(message: Msg): StreamMessage {
    // The long form of the reply subject also has a domain and an account before the numbers.
    const tokens = message.reply!.split(".");
    const [sequence, delivery, timeNs] = tokens.slice(
      tokens.length > 9 ? 7 : 5,
    );
    if (Number(delivery) !== ++this.#delivered) throw this.#gap();
    return { message, sequence: Number(sequence), timeNs: BigInt(timeNs!) };
  }

  #gap(): ConveyorError {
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

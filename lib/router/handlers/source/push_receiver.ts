/**
 * The server side of a push stream, for every service that accepts records. Messages stay bytes:
 * their records are indexed, not decoded. The stream is read only while there is room for its
 * records and the source reads its answers. If the source ends the stream, it stays open until all
 * records are settled, so that no ack is lost, and until their offset is stored.
 */
import { Code, ConveyorError, invalidArgument } from "../../../base/errors.ts";
import { memoryBounds } from "../../../base/memory_limit.ts";
import { requiredString } from "../../../base/options.ts";
import { inTime } from "../../../base/pause.ts";
import { freshPartitionMin } from "../../../core/limits.ts";
import { releaseBytes } from "../../../core/net/runtime/release_bytes.ts";
import { tooManyWait } from "../../../core/flow/failure.ts";
import { hasDrawnKeys } from "../../../core/records/batch_marks.ts";
import type { SourceListener } from "../../../core/flow/admission/source_listener.ts";
import type { SourceSession } from "../../../core/flow/admission/source_session.ts";
import type { CallContext } from "../../../core/net/rpc/handler.ts";
import { varintSize } from "../../../../proto/field_reader.ts";
import type {
  ProducerTraits,
  RecordRange,
} from "../../../../proto/messages/common.ts";
import { AnswerQueue } from "./answer_queue.ts";

/** Unread answers of a push stream in bytes. Above this, the stream is not read either. */
export const pushAnswersBytesMax = 4 * 1024 * 1024;
/** Time for a producer to answer a ping. Then another one may push to its partitions. */
const producerPingMs = 2_000;
/** A stream that its producer has ended waits this long for its offset to be stored. */
const pushEndMs = 3_000;

/** Position of the batch in a message. */
export interface BatchRange {
  readonly start: number;
  readonly end: number;
}

/** The other fields of a message. */
export interface PushNotes {
  /** Name of the producer, or empty. */
  readonly producerId: string;
  /** Refused records that are not sent again. */
  readonly givenUp: readonly RecordRange[];
  readonly traits?: ProducerTraits | undefined;
}

/** Reads the messages of one kind of push stream. */
export interface PushWire {
  /**
   * Position of the batch in a message, or undefined if it has none. A malformed message is
   * InvalidArgument.
   */
  readonly batchIn: (message: Uint8Array) => BatchRange | undefined;
  /** The fields besides the batch. A malformed message is InvalidArgument. */
  readonly notesIn: (message: Uint8Array) => PushNotes;
  readonly acked: (
    intake: Parameters<SourceListener["acked"]>[0],
  ) => Uint8Array;
  readonly granted: (
    ...grant: Parameters<SourceListener["granted"]>
  ) => Uint8Array;
  readonly pressed: (
    ...pressure: Parameters<SourceListener["pressed"]>
  ) => Uint8Array;
}

export type PushCall = Pick<
  CallContext,
  "signal" | "answersPing" | "takeOverSourceIds"
>;

/** The messages of all streams that wait for `caughtUp`. */
let catchingUpBytes = 0;

/** Connects the messages of one stream with the session of its source. */
export class PushReceiver implements SourceListener {
  readonly answers: AnswerQueue = new AnswerQueue(() => this.#wake());
  readonly #requireSource: ((sourceId: string) => void) | undefined;
  readonly #wire: PushWire;
  readonly #session: SourceSession;
  readonly #signal: AbortSignal;
  readonly #caughtUp: () => Promise<void>;
  readonly #answersPing: NonNullable<CallContext["answersPing"]>;
  readonly #onAbort = (): void => this.close();
  #closed = false;
  /** Bytes of answers that wait for a commit. */
  #lateBytes = 0;
  /** Wakes the loop that waits for room or for the last ack. */
  #wake: () => void = () => {};

  /**
   * Processes `requests` until they end or the signal of the call aborts. `open` opens the session.
   * `caughtUp` resolves when this node has the current state. The stream waits for that before the
   * first batch, and before it reports that no pipeline takes the records.
   */
  constructor(
    wire: PushWire,
    open: (listener: SourceListener) => SourceSession,
    requests: AsyncIterable<Uint8Array>,
    call: PushCall,
    caughtUp: () => Promise<void> = () => Promise.resolve(),
  ) {
    const { signal, answersPing } = call;
    this.#requireSource = call.takeOverSourceIds?.();
    this.#wire = wire;
    this.#session = open(this);
    this.#signal = signal;
    this.#caughtUp = caughtUp;
    this.#answersPing = answersPing ?? (() => Promise.resolve(true));
    signal.addEventListener("abort", this.#onAbort);
    this.#read(requests).then(
      () => this.answers.end(),
      (error) => this.answers.end(error),
    );
  }

  /** Whether no pipeline takes the records of the source, in the state of this node. */
  get unclaimed(): boolean {
    return this.#session.unclaimed;
  }

  acked: SourceListener["acked"] = (intake, held) => {
    const answer = this.#wire.acked(intake);
    if (held) void this.#answerAfter(held, answer);
    else this.answers.put(answer);
    if (this.#session.inFlight === 0) this.#wake();
  };

  /** Records without an answer are sent again, to this router or to one that can commit. */
  async #answerAfter(
    held: Promise<boolean>,
    answer: Uint8Array,
  ): Promise<void> {
    this.#lateBytes += answer.length;
    const isHeld = await held;
    this.#lateBytes -= answer.length;
    if (isHeld) this.answers.put(answer);
    else this.answers.end(notHeld());
    this.#wake();
  }

  granted: SourceListener["granted"] = (...grant) =>
    this.answers.put(this.#wire.granted(...grant));

  pressed: SourceListener["pressed"] = (...pressure) =>
    this.answers.put(this.#wire.pressed(...pressure));

  requireSources: NonNullable<SourceListener["requireSources"]> = (ids) => {
    if (this.#requireSource) ids.eachSourceId(this.#requireSource);
  };

  hasDrawnKeys(batchId: string): boolean {
    return hasDrawnKeys(batchId);
  }

  readable: SourceListener["readable"] = () => this.#wake();

  answersPing = (): Promise<boolean> => this.#answersPing(producerPingMs);

  /** Closes the session after the stream has ended. Its records continue. Idempotent. */
  close(): void {
    this.#closed = true;
    this.#signal.removeEventListener("abort", this.#onAbort);
    this.#session.close();
    this.answers.end();
    this.#wake();
  }

  /**
   * Processes every message. An error of the stream is thrown after the accepted records are
   * settled.
   */
  async #read(requests: AsyncIterable<Uint8Array>): Promise<void> {
    const session = this.#session;
    try {
      for await (const message of requests) {
        const batch = this.#wire.batchIn(message);
        if (!batch || isMoreThan(batch, message)) this.#note(message);
        if (batch) {
          if (session.unclaimed) await this.#catchUp(message);
          session.accept(message, batch.start, batch.end);
        }
        while (!this.#closed && !this.#mayRead) await this.#woken();
      }
    } finally {
      while (!this.#closed && session.inFlight + this.#lateBytes > 0) {
        await this.#woken();
      }
    }
    if (this.#closed) return;
    session.close();
    if (session.stored) await inTime(pushEndMs, session.stored);
  }

  /** Many streams can begin at once, each with a large message. */
  async #catchUp(message: Uint8Array): Promise<void> {
    const { length } = message;
    if (catchingUpBytes > memoryBounds().waitingBytes) {
      releaseBytes(message);
      throw tooManyWait();
    }
    catchingUpBytes += length;
    await this.#caughtUp().finally(() => catchingUpBytes -= length);
  }

  #note(message: Uint8Array): void {
    const { producerId, givenUp, traits } = this.#wire.notesIn(message);
    if (producerId !== "") this.#session.producerId = producerId;
    if (traits) this.declare(traits);
    for (const records of givenUp) this.#session.giveUp(records);
  }

  /** Applies what the producer says of itself. Bad traits are InvalidArgument. */
  declare(traits: ProducerTraits): void {
    const { freshPartition } = traits;
    if (freshPartition !== undefined) {
      requiredString("producer_id", this.#session.producerId);
      if (freshPartition < freshPartitionMin) {
        const rule = `must be a random number of at least ${freshPartitionMin}`;
        throw invalidArgument("traits.fresh_partition", rule, freshPartition);
      }
    }
    this.#session.traits = traits;
  }

  /** Whether there is room for another batch and its answers. */
  get #mayRead(): boolean {
    return this.answers.bytes + this.#lateBytes < pushAnswersBytesMax &&
      this.#session.mayRead;
  }

  #woken(): Promise<void> {
    return new Promise((resolve) => this.#wake = resolve);
  }
}

function notHeld(): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    "Cannot refuse records now: the cluster is unable to save that their offsets are " +
      "held back. Send them again",
  );
}

/** Whether a message has other fields than a batch of this length. */
function isMoreThan({ start, end }: BatchRange, message: Uint8Array): boolean {
  return end < message.length || start > 1 + varintSize(end - start);
}

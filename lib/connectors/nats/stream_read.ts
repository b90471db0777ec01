/**
 * One read of a stream. It knows the sequence number up to which it has missed nothing, and yields a
 * gap if the server has deleted a later message. With a filter, that message may have had another
 * subject. So an idle read moves its cursor over the messages of other subjects.
 */
import {
  RetentionPolicy,
  type StreamInfo,
  type StreamState,
} from "@nats-io/jetstream";
import type { Msg } from "@nats-io/transport-node";
import { Code, ConveyorError, messageOf } from "../../base/errors.ts";
import { BatchBuilder } from "../../core/records/batch_builder.ts";
import type { Redialer } from "../shared/connection/redialer.ts";
import type {
  ReadEvent,
  ReadRecords,
  ReadStart,
  StageName,
} from "../shared/contract/contract.ts";
import { sourceKey } from "../shared/source/source_key.ts";
import { type Nats, requireJetStream, unlessMissing } from "./connection.ts";
import type { NatsSourceOptions } from "./definition.ts";
import { orderedMessages, type StreamMessage } from "./ordered_consumer.ts";
import { covers, nanosOf, type Position, timeOfMessage } from "./position.ts";
import { metadataOfHeaders } from "./header_list.ts";

interface Cursor extends Position {
  readonly stream: string;
  readonly createdNs: bigint;
  readonly subject: string;
  /** The end of the stream at a reset to a time, if messages were missing then. Otherwise 0. */
  readonly holesUpTo: number;
}

interface Start {
  readonly last?: Position;
  readonly firstSequence: number;
  readonly state: StreamState;
}

export class StreamRead {
  readonly #connection: Redialer<Nats>;
  readonly #options: NatsSourceOptions;
  /** The start of each cursor. */
  #identity = "";
  /** The position of the latest cursor. */
  #position: Position = { sequence: 0, timeNs: 0n };
  /** The end of the stream when the read last had all its messages. Only with a filter. */
  #end: Position | undefined;
  /** Messages up to this number are older than the source. Their deletion is a gap only by retention. */
  #oldUpTo = 0;
  /** As in the cursor at which the read began. */
  #holesUpTo = 0;

  constructor(connection: Redialer<Nats>, options: NatsSourceOptions) {
    this.#connection = connection;
    this.#options = options;
  }

  async *events(
    { cursor, signal, until }: ReadStart,
    stage: StageName,
  ): AsyncGenerator<ReadEvent> {
    const { stream, subject, record_type: recordType } = this.#options;
    // Unlike the cursor, the key stays the same if the option "subject" changes.
    const keyStart = sourceKey(stage, `${stream}:`);
    const { last, firstSequence, state } = yield* this.#start(
      parseCursor(cursor),
    );
    if (until && (state.messages === 0 || firstSequence > state.last_seq)) {
      return yield { kind: "end" };
    }
    const isFiltered = subject !== ">";
    const watches = isFiltered || until !== undefined;
    const collects = this.#options.collect && !until;
    const selection = { stream, subject, firstSequence, watches, collects };
    for await (
      const pulled of orderedMessages(this.#connection, selection, signal)
    ) {
      const fresh = pulled.messages.filter((each) =>
        !last || !covers(last, each)
      );
      if (isFiltered) yield* this.#skipTo(pulled.firstKept ?? 0);
      else yield* this.#checkNumbers(fresh);
      if (fresh.length > 0) {
        const { sequence, timeNs } = fresh.at(-1)!;
        this.#position = { sequence, timeNs };
        this.#end = undefined;
        yield recordsOf(fresh, this.#cursorAt, keyStart, recordType);
        if (until && sequence >= state.last_seq) return yield { kind: "end" };
        continue;
      }
      // The last message was deleted. The cursor stays, so that the next message shows the gap.
      if (until && pulled.end && !isFiltered) return yield { kind: "end" };
      // A replica can lag, so the cursor moves to an end only after one more empty pull.
      const before = this.#end;
      this.#end = pulled.end ?? before;
      yield pulled.end && before && before.sequence > this.#position.sequence
        ? this.#moveTo(before)
        : { kind: "idle" };
      if (until && pulled.end && before) return yield { kind: "end" };
    }
  }

  /** Compares the cursor with the stream. `last` is the cursor, if it belongs to this stream. */
  async *#start(
    given: Cursor | undefined,
  ): AsyncGenerator<ReadEvent, Start> {
    const { stream, subject } = this.#options;
    const saved = given?.stream === stream ? given : undefined;
    const found = await this.#info();
    const timeNs = found && saved &&
      await this.#connection.use((nats) =>
        timeOfMessage(nats, stream, saved.sequence)
      );
    // Some servers report another time of creation after a setting has changed.
    const continues = saved !== undefined && timeNs === saved.timeNs;
    const isSame = continues ||
      found && nanosOf(found.created) === saved?.createdNs;
    if (saved && !isSame) {
      yield {
        kind: "gap",
        id: `nats ${stream} ${saved.createdNs} deleted`,
        what:
          `NATS stream "${stream}" was deleted or created again. Its messages after number ${saved.sequence} are lost, if it had any`,
      };
    }
    const { created, state } = readable(stream, found);
    const createdNs = isSame ? saved!.createdNs : nanosOf(created);
    this.#identity = identityOf(this.#options, createdNs);
    if (!isSame || saved?.subject !== subject) {
      this.#oldUpTo = state.last_seq;
      const sequence = Math.max(0, state.first_seq - 1);
      // Without a cursor, a restart would not notice what was deleted in the meantime.
      yield this.#moveTo({ sequence, timeNs: 0n });
      return { firstSequence: 1, state };
    }
    this.#position = saved;
    this.#oldUpTo = this.#holesUpTo = saved.holesUpTo;
    if (!continues && (timeNs || state.last_seq < saved.sequence)) {
      yield {
        kind: "gap",
        id: `${this.#identity} set back ${saved.sequence} ${saved.timeNs}`,
        what:
          `NATS stream "${stream}" has lost its latest messages, as after a crash or a restore. The source had read up to number ${saved.sequence}`,
      };
    }
    yield* this.#skipTo(state.first_seq);
    // If the last message is gone, the server may have used the numbers below it again.
    return {
      last: saved,
      firstSequence: continues ? saved.sequence + 1 : 1,
      state,
    };
  }

  /** Yields a gap if the oldest message of the stream lies beyond the next one to read. */
  *#skipTo(firstKept: number): Generator<ReadEvent> {
    const { sequence, timeNs } = this.#position;
    const reached = Math.max(sequence, this.#end?.sequence ?? 0);
    if (firstKept <= reached + 1) return;
    yield this.#deleted(sequence, firstKept - reached - 1);
    yield this.#moveTo({ sequence: firstKept - 1, timeNs });
  }

  /** Without a filter, each missing number is a deleted message. */
  async *#checkNumbers(fresh: readonly Position[]): AsyncGenerator<ReadEvent> {
    const reached = this.#position.sequence + fresh.length;
    if (fresh.length > 0 && fresh.at(-1)!.sequence <= reached) return;
    const info = await this.#info();
    if (!info) return;
    const { config, state: { first_seq: firstKept } } = info;
    yield* this.#skipTo(Math.min(firstKept, fresh[0]?.sequence ?? Infinity));
    // These streams replace messages by later ones, or copy only a part of another stream.
    const hasHoles = config.max_msgs_per_subject > 0 ||
      config.allow_rollup_hdrs || config.mirror;
    let previous = this.#position.sequence;
    let after: number | undefined;
    let count = 0;
    for (const { sequence } of fresh) {
      const isLoss = sequence <= firstKept ||
        !hasHoles && sequence - 1 > this.#oldUpTo;
      if (isLoss && sequence > previous + 1) {
        after ??= previous;
        count += sequence - previous - 1;
      }
      previous = sequence;
    }
    if (after !== undefined) yield this.#deleted(after, count);
  }

  #deleted(after: number, count: number): ReadEvent {
    const { stream, subject } = this.#options;
    const lost = subject === ">"
      ? "They are lost"
      : `Some may have had the subject "${subject}": NATS does not say which it deleted`;
    return {
      kind: "gap",
      id: `${this.#identity} after ${after}`,
      what:
        `NATS deleted ${count} messages of stream "${stream}" after number ${after}, before they were read. ${lost}`,
    };
  }

  #moveTo(position: Position): ReadEvent {
    this.#position = position;
    return { kind: "progress", cursor: this.#cursorAt(position) };
  }

  readonly #cursorAt = (position: Position): string =>
    cursorText(this.#identity, position, this.#holesUpTo);

  #info(): Promise<StreamInfo | undefined> {
    return this.#connection.use((nats) =>
      streamInfo(nats, this.#options.stream)
    );
  }
}

/** Undefined if the stream does not exist. */
export function streamInfo(
  nats: Nats,
  stream: string,
): Promise<StreamInfo | undefined> {
  requireJetStream(nats);
  return unlessMissing(nats.manager.streams.info(stream));
}

/** Throws FailedPrecondition if a source cannot read the stream. */
export function readable(stream: string, info?: StreamInfo): StreamInfo {
  if (info?.config.retention === RetentionPolicy.Limits) return info;
  const reason = info
    ? `its retention must be "limits", found "${info.config.retention}", which deletes messages before they are settled`
    : "it does not exist";
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot read stream "${stream}": ${reason}`,
  );
}

/** The start of each cursor. */
export function identityOf(
  { stream, subject }: NatsSourceOptions,
  createdNs: bigint,
): string {
  return `nats ${stream} ${createdNs} ${subject}`;
}

export function cursorText(
  identity: string,
  { sequence, timeNs }: Position,
  holesUpTo: number,
): string {
  const place = sequence === 0 ? "start" : `${sequence} ${timeNs}`;
  const holes = sequence < holesUpTo ? ` holes ${holesUpTo}` : "";
  return `${identity} ${place}${holes}`;
}

export function parseCursor(text = ""): Cursor | undefined {
  const parts =
    /^nats (\S+) (\d+) (\S+) (?:start|(\d+) (\d+))(?: holes (\d+))?$/.exec(
      text,
    );
  return parts === null ? undefined : {
    stream: parts[1]!,
    createdNs: BigInt(parts[2]!),
    subject: parts[3]!,
    sequence: Number(parts[4] ?? 0),
    timeNs: BigInt(parts[5] ?? 0),
    holesUpTo: Number(parts[6] ?? 0),
  };
}

const nanosPerSecond = 1_000_000_000n;

/** Turns the messages of a stream into records. */
function recordsOf(
  messages: readonly StreamMessage[],
  cursorAt: (position: Position) => string,
  keyStart: Uint8Array,
  recordType: string | undefined,
): ReadRecords {
  const batch = new BatchBuilder();
  const sequences: number[] = [];
  const timesNs: bigint[] = [];
  for (const { message, sequence, timeNs } of messages) {
    sequences.push(sequence);
    timesNs.push(timeNs);
    batch.idempotencyKey.raw(keyStart).decimal(sequence).text(`:${timeNs}`);
    batch.eventTime(timeNs / nanosPerSecond, Number(timeNs % nanosPerSecond));
    batch.add({
      recordType: recordType ?? message.subject,
      payload: message.data,
      metadata: metadataOf(message),
    });
  }
  return {
    kind: "records",
    batch,
    cursorAfter: (i) =>
      cursorAt({ sequence: sequences[i]!, timeNs: timesNs[i]! }),
  };
}

function metadataOf(message: Msg): Record<string, string> | undefined {
  try {
    return message.headers && metadataOfHeaders(message.headers);
  } catch (error) {
    // The server stores headers that the library cannot read. They must not stop the source.
    return { "nats.header_error": messageOf(error) };
  }
}

/** Reads a JetStream stream. The router keeps the position, so the server needs no acks. */
import { RetentionPolicy, type StreamInfo } from "@nats-io/jetstream";
import type { Msg } from "@nats-io/transport-node";
import { Code, ConveyorError, messageOf } from "../../../base/errors.ts";
import { BatchBuilder } from "../../../data/batch_builder.ts";
import type {
  ReadEvent,
  ReadRecords,
  ReadStart,
  SourceDriver,
  StageContext,
} from "../../contract.ts";
import type { Redialer } from "../../parts/redialer.ts";
import { sourceKey } from "../../parts/source_key.ts";
import {
  type Nats,
  natsConnection,
  requireJetStream,
  unlessMissing,
} from "./connection.ts";
import { orderedMessages, type StreamMessage } from "./ordered_consumer.ts";
import { covers, hasMessage, nanosOf, type Position } from "./position.ts";
import type { NatsSourceOptions } from "./definition.ts";

const nanosPerSecond = 1_000_000_000n;

export const driver: SourceDriver<NatsSourceOptions> = {
  check: async (options) => {
    await using connection = natsConnection(options);
    await connection.use((nats) => readableStream(nats, options.stream));
    return [];
  },
  open: (options, stage) => {
    const connection = natsConnection(options);
    return {
      read: (start) => read(connection, options, start, stage),
      close: () => connection.close(),
    };
  },
};

async function readableStream(nats: Nats, stream: string): Promise<StreamInfo> {
  requireJetStream(nats);
  const info = await unlessMissing(nats.manager.streams.info(stream));
  if (info?.config.retention === RetentionPolicy.Limits) return info;
  const reason = info
    ? `its retention must be "limits", found "${info.config.retention}", which deletes messages before they are settled`
    : "it does not exist";
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot read stream "${stream}": ${reason}`,
  );
}

async function* read(
  connection: Redialer<Nats>,
  { stream, subject, record_type: recordType }: NatsSourceOptions,
  { cursor, signal }: ReadStart,
  stage: StageContext,
): AsyncGenerator<ReadEvent> {
  const { created, state } = await connection.use((nats) =>
    readableStream(nats, stream)
  );
  const identity = `nats ${stream} ${nanosOf(created)} ${subject}`;
  // Unlike the cursor, the key stays the same if the option "subject" changes.
  const keyStart = sourceKey(stage, `${stream}:`);
  const last = positionIn(identity, cursor);
  // With a filter, the deleted messages may have had other subjects.
  const readsAll = subject === ">";
  const reportLost = (messages: number): void => {
    if (messages <= 0) return;
    stage.log.error("Messages lost: NATS deleted them before they were read", {
      stream,
      messages,
    });
  };
  if (last && readsAll) reportLost(state.first_seq - last.sequence - 1);
  // If the last message is gone, the server may have used the numbers below it again.
  const continues = last &&
    await connection.use((nats) => hasMessage(nats, stream, last));
  const selection = {
    stream,
    subject,
    firstSequence: continues ? last.sequence + 1 : 1,
  };
  // The first unread number. A scan from the start also brings messages below it.
  let next = Math.max((last?.sequence ?? 0) + 1, state.first_seq);
  for await (const messages of orderedMessages(connection, selection, signal)) {
    const unread = messages.filter(({ sequence }) => sequence >= next);
    const end = (unread.at(-1)?.sequence ?? next - 1) + 1;
    if (readsAll && end - next > unread.length) {
      // Gaps inside the stream are normal, for example with a limit for each subject.
      const { state } = await connection.use((nats) =>
        readableStream(nats, stream)
      );
      const kept = Math.min(state.first_seq, end);
      const arrived = unread.filter(({ sequence }) => sequence < kept);
      reportLost(kept - next - arrived.length);
    }
    next = end;
    const fresh = messages.filter((each) => !last || !covers(last, each));
    yield fresh.length === 0
      ? { kind: "idle" }
      : recordsOf(fresh, identity, keyStart, recordType);
  }
}

function recordsOf(
  messages: readonly StreamMessage[],
  identity: string,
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
    cursorAfter: (i) => `${identity} ${sequences[i]} ${timesNs[i]}`,
  };
}

function positionIn(identity: string, cursor = ""): Position | undefined {
  const [, owner, sequence, timeNs] = /^(.*) (\d+) (\d+)$/.exec(cursor) ?? [];
  return owner === identity
    ? { sequence: Number(sequence), timeNs: BigInt(timeNs!) }
    : undefined;
}

function metadataOf(message: Msg): Record<string, string> | undefined {
  try {
    return message.headers && Object.fromEntries(
      Array.from(
        message.headers,
        ([name, values]) => [name, values.join(", ")],
      ),
    );
  } catch (error) {
    // The server stores headers that the library cannot read. They must not stop the source.
    return { "nats.header_error": messageOf(error) };
  }
}

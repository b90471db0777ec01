/** Turns the messages of a stream into records. */
import type { Msg } from "@nats-io/transport-node";
import { messageOf } from "../../../base/errors.ts";
import { BatchBuilder } from "../../../data/batch_builder.ts";
import type { ReadRecords } from "../../contract.ts";
import type { StreamMessage } from "./ordered_consumer.ts";

const nanosPerSecond = 1_000_000_000n;

/** `identity` is the start of each cursor. */
export function recordsOf(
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

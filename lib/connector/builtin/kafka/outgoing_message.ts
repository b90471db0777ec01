/** Makes the message for a record, and chooses its partition. */
import { Buffer } from "node:buffer";
import { type MessageRecord, murmur2 } from "@platformatic/kafka";
import type { Record } from "../../../../proto/messages/common.ts";
import { msOf } from "../../../base/wire_time.ts";
import { bufferOf } from "../../parts/node_buffer.ts";
import { fieldText } from "../record_field.ts";
import { headersOf, tombstoneName } from "./headers.ts";
import type { SinkOptions } from "./definition.ts";

export interface OutgoingMessage extends MessageRecord {
  readonly partition: number;
  /** The index of the record in its batch. */
  readonly at: number;
}

/** Throws InvalidArgument if the option `key` cannot be read from the record. */
export function outgoingMessage(
  record: Record,
  at: number,
  partitions: number,
  { topic, key: keyField, idempotency_header: header }: SinkOptions,
): OutgoingMessage {
  const { id, payload, metadata, eventTime } = record;
  const key = keyField
    ? Buffer.from(fieldText(keyField(record)) ?? "")
    : bufferOf(record.key);
  // Keys go where Kafka's Java client puts them. Other records keep the order of their partition.
  const hash = key.length > 0 ? murmur2(key) & 0x7fff_ffff : id!.partition;
  const isTombstone = payload.length === 0 &&
    metadata[tombstoneName] === "true";
  const ms = msOf(eventTime) ?? -1;
  return {
    at,
    topic,
    partition: hash % partitions,
    ...key.length > 0 && { key },
    // The library writes a null value, although its types have none.
    value: isTombstone ? null! : bufferOf(payload),
    headers: headersOf(
      header ? { ...metadata, [header]: id!.idempotencyKey.toHex() } : metadata,
    ),
    ...ms >= 0 && { timestamp: BigInt(Math.floor(ms)) },
  };
}

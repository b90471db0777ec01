/**
 * The stored form of a buffer. A message is a serialized RecordBatch, and its subject names the
 * source stage and the partition. Later versions must read these messages and choose the same
 * partitions.
 */
import { codecOf } from "../../../../proto/codec.ts";
import type { Record, RecordBatch } from "../../../../proto/messages/common.ts";
import { schema } from "../../../../proto/schema.ts";
import { crc32c } from "../../../base/crc32c.ts";
import { hashOfNames } from "../../../records/flow/lineage.ts";
import { bufferMessageRecords } from "../../limits.ts";

const codec = codecOf<RecordBatch>(
  schema.lookupType("conveyor.common.RecordBatch"),
);

export interface Packed {
  readonly records: readonly Record[];
  readonly bytes: Uint8Array;
}

/** Packs records into messages, in order. Only a message of one record can exceed `bytesMax`. */
export function* pack(
  records: readonly Record[],
  bytesMax: number,
): Generator<Packed> {
  let count = bufferMessageRecords;
  for (let at = 0; at < records.length;) {
    const part = records.slice(at, at + count);
    const bytes = codec.encode({ records: part });
    const fitting = Math.floor(0.9 * part.length * bytesMax / bytes.length);
    count = Math.max(1, Math.min(fitting, bufferMessageRecords));
    if (bytes.length > bytesMax && part.length > 1) continue;
    at += part.length;
    yield { records: part, bytes };
  }
}

/** The records of a message. Empty if the message is not from a router. */
export function unpack(bytes: Uint8Array): readonly Record[] {
  try {
    const { records } = codec.decode(bytes);
    return records.every(({ id }) => id !== undefined) ? records : [];
  } catch {
    return [];
  }
}

/** Records with the same key share a partition. So do records without a key from one partition of a source. */
export function partitionOf({ key, id }: Record, partitions: number): number {
  const hash = key.length > 0
    ? crc32c(key)
    : hashOfNames(id!.sourceId) + id!.partition;
  return (hash >>> 0) % partitions;
}

export function subjectPrefix(stream: string): string {
  return `conveyor.buffer.${stream}`;
}

/** The subject of a partition. The writing and the reading stage of a source get the same one. */
export function subjectOf(
  stream: string,
  stageId: string,
  partition: number,
): string {
  const source = encodeURIComponent(stageId.slice(0, stageId.lastIndexOf(".")))
    .replaceAll(".", "%2E").replaceAll("*", "%2A");
  return `${subjectPrefix(stream)}.${source}.${partition}`;
}

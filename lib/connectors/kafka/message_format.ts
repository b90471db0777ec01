/** The layout of Kafka's batches of messages, and the metadata names that the connector uses. */
import { tombstoneName } from "../../core/records/tombstone.ts";

/** The positions of the fields of a batch. */
export const batchAt = {
  firstOffset: 0,
  /** Counts the bytes from `leaderEpoch` on. */
  length: 8,
  leaderEpoch: 12,
  version: 16,
  /** Covers the bytes from `attributes` on. */
  checksum: 17,
  attributes: 21,
  lastOffsetDelta: 23,
  firstTime: 27,
  latestTime: 35,
  producerId: 43,
  producerEpoch: 51,
  firstSequence: 53,
  count: 57,
  messages: 61,
} as const;

export const batchVersion = 2;

/** The bits of a batch's attributes. With `appendTime`, the broker has set the time. */
export const attribute = {
  compression: 7,
  appendTime: 8,
  transactional: 16,
  control: 32,
} as const;

/** A header with this prefix could pass for the connector's metadata, so it gets `escapePrefix`. */
export const ownPrefix = "kafka.";
export const escapePrefix = "kafka.header.";
/** Lists the headers of a message that repeats a name, or has a header without a value. */
export const headerListName = "kafka.all_headers";
/** "true" if the key is empty. A record cannot tell that from no key. */
export const emptyKeyName = "kafka.empty_key";
/** The metadata that describes a message, and is no header. */
export const ownNames: readonly string[] = [
  "kafka.topic",
  "kafka.partition",
  "kafka.offset",
  tombstoneName,
  headerListName,
  emptyKeyName,
];
/** Metadata is text, so a header that is not UTF-8 gets this prefix and is encoded. */
export const binaryPrefix = "kafka.base64.";

/** For messages that cannot be read, and whose end is not known. The source reports deleted messages as a gap. */
export const unreadableWayOut =
  "Make an intact replica the leader, or delete the oldest messages with kafka-delete-records.sh";

/** Offsets and times are numbers, which are exact up to 2^53. */
export function int64At(view: DataView, at: number): number {
  return view.getInt32(at) * 2 ** 32 + view.getUint32(at + 4);
}

export function setInt64(view: DataView, at: number, value: number): void {
  view.setInt32(at, Math.floor(value / 2 ** 32));
  view.setUint32(at + 4, value >>> 0);
}

/** The position after the batch that begins at `at`. */
export function batchEnd(view: DataView, at: number): number {
  return at + batchAt.leaderEpoch + view.getUint32(at + batchAt.length);
}

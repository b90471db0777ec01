// Pure: no I/O, no clock, no randomness.
/**
 * Reasons to reject a record. The source still has a rejected record and may send it again. Reasons are numbers, so
 * that a batch needs only one byte for each record.
 */

import type { TextField } from "../../../../proto/bad_texts.ts";

export enum Rejection {
  None = 0,
  /** The record has no source_id. */
  NoIdentity = 1,
  /** No enabled pipeline takes the source. */
  NoPipeline = 2,
  /** The source sent more records than its credit allowed. */
  NoCredit = 3,
  /** The limit for records or bytes in flight is reached, for this source or for all. */
  NoRoom = 4,
  /** The pipeline was removed, or no longer accepts the source, before the record was settled. */
  PipelineRemoved = 5,
  /** The batch has more partitions than the router can track. */
  TooManyPartitions = 6,
  /** The batch is larger than the limit of the router. */
  TooLarge = 7,
  /** The record names another source than the one that the router pulls from. */
  ForeignSource = 8,
  /** The record is larger than the limit of the router. */
  RecordTooLarge = 9,
  /** A different record with the same sequence number is in flight. */
  OtherRecord = 10,
  /** A text field of the record is not UTF-8. */
  SourceIdNotText = 11,
  RecordTypeNotText = 12,
  MetadataNotText = 13,
  /** Another connected producer pushes to the partition. */
  OtherProducer = 14,
}

/** Reasons for which sending the record again does not help. */
const lasting: ReadonlySet<Rejection> = new Set([
  Rejection.NoIdentity,
  Rejection.ForeignSource,
  Rejection.RecordTooLarge,
  Rejection.SourceIdNotText,
  Rejection.RecordTypeNotText,
  Rejection.MetadataNotText,
]);

/** Reasons that can end without a change of the producer. */
const passing: readonly Rejection[] = [
  Rejection.NoPipeline,
  Rejection.NoCredit,
  Rejection.NoRoom,
  Rejection.PipelineRemoved,
  Rejection.TooManyPartitions,
];

/** True if the record can never be accepted. All other records can be sent again and hold back the offset. */
export function isLasting(reason: Rejection): boolean {
  return lasting.has(reason);
}

const ofTexts = {
  "id.source_id": Rejection.SourceIdNotText,
  record_type: Rejection.RecordTypeNotText,
  metadata: Rejection.MetadataNotText,
} as const satisfies Record<TextField, Rejection>;

/** The reason for a text field that is not UTF-8. */
export function notText(field: TextField): Rejection {
  return ofTexts[field];
}

const sentences: Readonly<Record<Rejection, string>> = {
  [Rejection.None]: "",
  [Rejection.NoIdentity]: "id.source_id must be a non-empty string",
  [Rejection.NoPipeline]:
    'no enabled pipeline takes this source: if its pipeline is paused, run "conveyor enable" for it. Otherwise name the source in the source stage of a pipeline',
  [Rejection.NoCredit]:
    "the source has no credit for the record: wait for credit, then send it again",
  [Rejection.NoRoom]:
    "the limit for records in flight is reached: wait for acks, then send it again",
  [Rejection.PipelineRemoved]:
    "its pipeline was removed or no longer takes its source: send it again if it is still needed",
  [Rejection.TooManyPartitions]:
    "the limit for active partitions is reached: send it again later",
  [Rejection.TooLarge]:
    "its batch is larger than the buffer of the router: send smaller batches",
  [Rejection.ForeignSource]:
    "id.source_id must be the source_id of the pull request",
  [Rejection.RecordTooLarge]:
    "the record is larger than the buffer of the router: it can never be accepted",
  [Rejection.OtherRecord]:
    "a different record with this sequence number is in flight: check that only one producer uses this source_id and partition",
  [Rejection.SourceIdNotText]:
    "id.source_id must be UTF-8: the record can never be accepted",
  [Rejection.RecordTypeNotText]:
    "record_type must be UTF-8: the record can never be accepted",
  [Rejection.MetadataNotText]:
    "names and values in metadata must be UTF-8: the record can never be accepted",
  [Rejection.OtherProducer]:
    "another producer pushes to this partition of the source: give each replica a source_id or partitions of its own",
};

/** The text for RecordAck.error_message. */
export function rejectionMessage(reason: Rejection): string {
  return sentences[reason];
}

/** True if the text of a rejection says that two producers use one partition. Clients read this text, so it must not change. */
export function isOfOtherProducer(message: string): boolean {
  return message === sentences[Rejection.OtherProducer] ||
    message === sentences[Rejection.OtherRecord];
}

/** True if the text of a rejection says that the same push can pass later. Clients read these texts, so they must not change. */
export function mayPassLater(message: string): boolean {
  return isOfOtherProducer(message) ||
    passing.some((reason) => message === sentences[reason]);
}

/** True if the text of a rejection says that a smaller batch can pass. Clients read this text, so it must not change. */
export function isOfLargeBatch(message: string): boolean {
  return message === sentences[Rejection.TooLarge];
}

/** The options and facts that both durable buffers have. */
import type { BufferOptions } from "../contract/definition.ts";
import type { Facts } from "../contract/facts.ts";
import {
  duration,
  type Field,
  flag,
  integer,
  optional,
} from "../contract/option.ts";
import { bufferMessageBytes, bufferMessageRecords } from "./limits.ts";

/** Bytes in a buffer. Then sources wait. */
const bufferStoredBytes = 1024 * 1024 * 1024;
/** Partitions of a buffer. More are refused. */
const bufferPartitionsMax = 64;
/** Time for which a buffer can keep settled records. A longer `keep` is refused. */
const bufferKeepMsMax = 3_650 * 24 * 3_600_000;

export function partitionsField(byDefault: number, use: string): Field<number> {
  return optional(
    integer(1, bufferPartitionsMax),
    `Partitions for each source stage. ${use}`,
    { default: byDefault },
  );
}

export function maxBytesField(help: string): Field<number> {
  return optional(
    integer(2 * bufferMessageBytes, Number.MAX_SAFE_INTEGER),
    help,
    { default: bufferStoredBytes },
  );
}

/** In milliseconds. */
export const keepField: Field<number> = optional(
  duration(0, bufferKeepMsMax),
  "How long a settled record stays, so that `offsets reset` can send it again.",
  { readAs: 0 },
);

/** `drain` also deletes the settled records. After a change of the layout, their keys would be out of order. */
export function keepMsOf({ keep, drain }: BufferOptions): number {
  return drain ? 0 : keep;
}

export const bufferFields: Record<"id_metadata" | "drain", Field<boolean>> = {
  id_metadata: optional(
    flag,
    "Adds the metadata `conveyor.source_id`, `conveyor.partition` and `conveyor.sequence`.",
    { default: false },
  ),
  drain: optional(
    flag,
    "Sources wait, and the stages empty the buffer, even with `keep`.",
    {
      default: false,
    },
  ),
};

export const writerFacts: Facts = {
  replacesBy: [],
  batch: {
    maxRecords: 4 * bufferMessageRecords,
    maxBytes: 4 * bufferMessageBytes,
  },
};

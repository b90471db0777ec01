/** A tombstone is a message of Kafka without a value. It says that its key is deleted. */
import { Code, ConveyorError } from "../../base/errors.ts";
import type { BatchView } from "./batch_view.ts";

/** The record of a tombstone has an empty payload, and "true" under this name in its metadata. */
export const tombstoneName = "kafka.tombstone";

export function isTombstone(batch: BatchView, i: number): boolean {
  return batch.payloads.starts[i] === batch.payloads.ends[i] &&
    batch.metadata(i)[tombstoneName] === "true";
}

/** For a sink that writes only the payload. A tombstone would arrive as an empty value. */
export function requireValue(batch: BatchView, i: number): void {
  if (!isTombstone(batch, i)) return;
  throw new ConveyorError(
    Code.InvalidArgument,
    "The record is a delete (a tombstone of Kafka), and the sink would write it as an empty value. " +
      "Set tombstones: delete if the sink has that option, or tombstones: skip in the source, or let a function give the record a payload",
  );
}

/**
 * Finds the batch in a pushed message without decoding it. The batch is one of several fields of a
 * oneof.
 */
import { WireReader } from "../../../../proto/wire.ts";
import type { BatchRange } from "./push_receiver.ts";
import { asMalformed } from "../../../core/net/rpc/malformed.ts";

/**
 * Position of the field with the tag `batch` in a serialized message. Undefined if it is not set,
 * or if a later field with a tag in `others` replaces it. A malformed message is InvalidArgument.
 */
export function batchIn(
  message: Uint8Array,
  batch: number,
  ...others: readonly number[]
): BatchRange | undefined {
  try {
    const reader = new WireReader(message);
    let found: BatchRange | undefined;
    while (reader.pos < reader.end) {
      const tag = reader.tag();
      if (tag === batch) {
        const end = reader.delimited();
        found = { start: reader.pos, end };
        reader.pos = end;
      } else {
        if (others.includes(tag)) found = undefined;
        reader.skip(tag & 7, tag >>> 3);
      }
    }
    return found;
  } catch (error) {
    throw unreadable(error);
  }
}

/** Calls `read`. If the message is malformed, throws InvalidArgument. */
export function readable<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw unreadable(error);
  }
}

/** Converts a WireError to InvalidArgument. Returns other errors unchanged. */
export function unreadable(error: unknown): unknown {
  return asMalformed(error, "read a pushed message");
}

/** Writes the records of a batch that can be encoded, and refuses the others one by one. */
import { Code, ConveyorError, messageOf } from "../../../base/errors.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { spareBatchBytesMax } from "../../../core/records/batch_builder.ts";
import { EncodeAgain } from "../formats/binary_format.ts";
import type { Failure } from "../contract/contract.ts";
import { BlockedKeyUpdate } from "./key_updates.ts";

/** Appends record `i` to `out`. Throws if the record does not fit the format. */
export type Encode = (batch: BatchView, i: number, out: ByteWriter) => void;

/** The encoded records of a batch, one after the other. */
export interface Encoded {
  readonly bytes: Uint8Array;
  /** For each of these records, its index in the batch and its end in `bytes`. */
  readonly indexes: readonly number[];
  readonly ends: readonly number[];
}

/** The buffer of an earlier batch. New memory costs more than filling it does. */
let spare: ByteWriter | undefined;

/**
 * If `write` throws InvalidArgument for several records, the router sends the batch again in halves.
 * If it resolves without a failure, its bytes are reused or freed. Before the write, `review` can throw for
 * refusals that later records must not pass.
 */
export async function writeEncoded(
  batch: BatchView,
  encode: Encode,
  write: (encoded: Encoded) => Promise<readonly Failure[] | void> | void,
  review?: (refusals: readonly Failure[]) => Promise<void>,
): Promise<readonly Failure[]> {
  const out = spare ?? new ByteWriter();
  spare = undefined;
  out.length = 0;
  // `bytes` would make the records of blocks.
  if (!batch.runs) out.reserve(batch.bytes.length);
  const indexes: number[] = [];
  const ends: number[] = [];
  const refusals: Failure[] = [];
  for (let i = 0; i < batch.count; i++) {
    try {
      encode(batch, i, out);
      indexes.push(i);
      ends.push(out.length);
    } catch (error) {
      if (error instanceof BlockedKeyUpdate) throw error;
      if (error instanceof EncodeAgain) {
        out.length =
          indexes.length =
          ends.length =
          refusals.length =
            0;
        i = -1;
        continue;
      }
      out.length = ends.at(-1) ?? 0;
      refusals.push(failureAt(i, encodingFault(error)));
    }
  }
  if (review && refusals.length > 0) await review(refusals);
  if (indexes.length === 0) return refusals;
  try {
    const failures = await write({ bytes: out.written, indexes, ends });
    if (!failures?.length) {
      // A sink makes little garbage, so several large buffers would wait for one collection.
      if (out.bytes.length > spareBatchBytesMax) out.free();
      else spare = out;
    }
    return refusals.concat(failures ?? []);
  } catch (error) {
    if (indexes.length > 1) throw error;
    return [...refusals, failureAt(indexes[0]!, asRefusal(error))];
  }
}

/** The failure of one record. Without an error, the record was not tried. */
export function failureAt(i: number, error?: Error): Failure {
  return { from: i, to: i + 1, ...error && { error } };
}

/** Encoding needs no server, so any error blames the record, even a stack overflow in deep JSON. */
export function encodingFault(error: unknown): ConveyorError {
  return error instanceof ConveyorError ? error : new ConveyorError(
    Code.InvalidArgument,
    `Cannot encode the record: ${messageOf(error)}`,
  );
}

/** Returns an error that blames the record, and throws any other. */
export function asRefusal(error: unknown): ConveyorError {
  if (error instanceof ConveyorError && error.code === Code.InvalidArgument) {
    return error;
  }
  throw error;
}

/**
 * The answer of a function to a batch. It repeats no ids: the outputs are in the order of the records,
 * and each record has one output unless an exception says otherwise.
 *
 * The bytes are the outputs as a RecordBatch, then `[tried, exceptions]` as JSON, then the length of
 * that JSON in four bytes. A Halt is a third element of that JSON.
 */
import { decodeUtf8 } from "../../../proto/utf8.ts";
import { Code, ConveyorError } from "../../base/errors.ts";
import { type ByteWriter, viewOf } from "./byte_writer.ts";

/** The number of a record's outputs, or the message of its failure. */
export type Outcome = number | string;
export type Exception = readonly [index: number, outcome: Outcome];

/** The failure of the record behind the last outcome. The stage's `on_error` decides about it, so no later record has run. */
export interface Halt {
  readonly message: string;
  /** Set if the code has said that its server is away or busy: the least time to wait. */
  readonly waitMs?: number;
}

export interface FunctionAnswer {
  /** A serialized RecordBatch, at the start of the answer. */
  readonly outputs: Uint8Array;
  /** By record. The function has not tried the records behind the last outcome. */
  readonly outcomes: readonly Outcome[];
  readonly halt?: Halt;
}

/** Ends an answer whose outputs are in `out`. */
export function endAnswer(
  out: ByteWriter,
  tried: number,
  exceptions: readonly Exception[],
  halt?: Halt,
): Uint8Array {
  const start = out.length;
  const parts = halt ? [tried, exceptions, halt] : [tried, exceptions];
  out.text(JSON.stringify(parts)).reserve(4);
  out.view.setUint32(out.length, out.length - start, true);
  out.length += 4;
  return out.written;
}

/** Reads the answer for `count` records. It is checked, because it comes from a user's process. */
export function readAnswer(bytes: Uint8Array, count: number): FunctionAnswer {
  try {
    const end = bytes.length - 4;
    const start = end - viewOf(bytes).getUint32(end, true);
    const [tried, exceptions, halt] = JSON.parse(
      decodeUtf8(bytes, checked(start, end), end)!,
    );
    const outcomes: Outcome[] = Array(checked(tried, count)).fill(1);
    for (const [index, outcome] of exceptions) {
      outcomes[checked(index, tried - 1)] = typeof outcome === "string"
        ? outcome.toWellFormed()
        : checked(outcome, start);
    }
    const answer = { outputs: bytes.subarray(0, start), outcomes };
    if (halt === undefined) return answer;
    checked(tried, count - 1);
    return { ...answer, halt: checkedHalt(halt) };
  } catch (cause) {
    throw malformedAnswer(cause);
  }
}

export function malformedAnswer(cause?: unknown): ConveyorError {
  return new ConveyorError(
    Code.DataLoss,
    "the function's process sent a malformed answer",
    { cause },
  );
}

function checkedHalt({ message, waitMs }: Halt): Halt {
  return {
    message: message.toWellFormed(),
    ...waitMs !== undefined && { waitMs: Number(waitMs) || 0 },
  };
}

function checked(value: number, max: number): number {
  if (value >>> 0 === value && value <= max) return value;
  throw new RangeError(`${value} is not an integer from 0 to ${max}`);
}

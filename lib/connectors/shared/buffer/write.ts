/** The outcome of one write to a durable buffer, which stores a batch as several messages. */
import { returnBytes } from "../../../base/byte_pool.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import type { Failure } from "../contract/contract.ts";
import type { BufferOptions } from "../contract/definition.ts";
import { failureAt } from "../sink/write_encoded.ts";
import type { Packed } from "./messages.ts";

export class BufferWrite {
  readonly batch: BatchView;
  readonly #settled: Packed[] = [];
  readonly #refusals: Failure[] = [];

  constructor(batch: BatchView) {
    this.batch = batch;
  }

  /** Notes that a message is stored, or refused for good. Its bytes must not be read again. */
  settle(message: Packed, refusal?: Error): void {
    this.#settled.push(message);
    const { bytes } = message;
    if (bytes.buffer !== this.batch.bytes.buffer) returnBytes(bytes);
    if (!refusal) return;
    for (const i of message.indexes) this.#refusals.push(failureAt(i, refusal));
  }

  /** The result of the write. `error` has ended it early, and is thrown if no message is settled. */
  failures(error: unknown): readonly Failure[] {
    if (error === undefined && this.#refusals.length === 0) return [];
    if (this.#settled.length === 0) throw error;
    // If the whole batch were sent again, its repeats could keep a nearly full buffer full.
    const settled = new Set(this.#settled.flatMap(({ indexes }) => indexes));
    const rest = [...Array(this.batch.count).keys()]
      .filter((i) => !settled.has(i));
    return this.#refusals.concat(rest.map((i) => failureAt(i)));
  }
}

export function requireUndrained({ drain }: BufferOptions): void {
  if (!drain) return;
  throw new ConveyorError(
    Code.Unavailable,
    'The buffer takes no records while "drain" is set',
  );
}

export function tooLarge(
  { length }: Uint8Array,
  limit: string,
  bytesMax: number,
): ConveyorError | undefined {
  if (length <= bytesMax) return undefined;
  return new ConveyorError(
    Code.InvalidArgument,
    `Cannot buffer a record of ${length} bytes: ${limit} is ${bytesMax}`,
  );
}

export function tooLargeForBuffer(
  message: Uint8Array,
  { max_bytes: bytesMax }: BufferOptions,
): ConveyorError | undefined {
  return tooLarge(message, 'half of "max_bytes"', Math.floor(bytesMax / 2));
}

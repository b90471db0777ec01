/** Cuts the bytes from a broker into answers. Each begins with its size and the number of its request. */
import { kafkaSpareBytesMax } from "../limits.ts";
import { WrongSetup } from "./errors.ts";
import { FieldReader } from "./fields.ts";
import type { Receiver } from "./socket.ts";

/** Bytes of a connection's buffer for answers. A larger answer borrows memory. */
export const kafkaReadBytes = 32 * 1024;

/** The bytes are not those of the next answer. */
export class ForeignAnswer extends Error {}

const headBytes = 8;
/** The first bytes of an alert of TLS. */
const tlsAlert = 0x1503;
/** The memory of the last large answer. All connections of the thread share it. */
let spare: FieldReader | undefined;

/** Requests are numbered from 0. */
export function nextNumber(number: number): number {
  return number + 1 & 0x7fff_ffff;
}

export class Answers implements Receiver {
  readonly #answered: (input: FieldReader) => void;
  readonly #own = new FieldReader(new Uint8Array(kafkaReadBytes));
  /** Begins with the next answer. A larger buffer than `#own` gets only that answer. */
  #input = this.#own;
  #length = 0;
  #limit = kafkaReadBytes;
  #number = 0;

  /** The bytes of an answer are valid only during the call. */
  constructor(answered: (input: FieldReader) => void) {
    this.#answered = answered;
  }

  room(): Uint8Array {
    const { bytes } = this.#input;
    return this.#length > 0 ? bytes.subarray(this.#length, this.#limit) : bytes;
  }

  filled(size: number): void {
    const input = this.#input, { view } = input;
    this.#length += size;
    if (this.#number === 0 && view.getInt16(0) === tlsAlert) {
      throw new WrongSetup("Broker requires TLS.");
    }
    while (this.#length >= headBytes) {
      const end = 4 + view.getInt32(0);
      if (end < headBytes || view.getInt32(4) !== this.#number) {
        throw new ForeignAnswer("the answer is not that of a Kafka broker");
      }
      if (end > this.#limit) return this.#enlarge(end);
      if (end > this.#length) return;
      this.#number = nextNumber(this.#number);
      input.at = headBytes;
      input.end = end;
      this.#answered(input);
      if (end < this.#length) input.bytes.copyWithin(0, end, this.#length);
      this.#length -= end;
    }
    if (input !== this.#own) this.#shrink();
  }

  #enlarge(size: number): void {
    if (spare && spare.bytes.length >= size) {
      this.#input = spare;
      spare = undefined;
    } else this.#input = new FieldReader(new Uint8Array(size + kafkaReadBytes));
    this.#input.bytes.set(this.#own.bytes);
    this.#limit = size;
  }

  #shrink(): void {
    let unused: FieldReader | undefined = this.#input;
    const { length } = unused.bytes;
    if (length <= kafkaSpareBytesMax && length > (spare?.bytes.length ?? 0)) {
      [spare, unused] = [unused, spare];
    }
    (unused?.bytes.buffer as ArrayBuffer | undefined)?.transfer(0);
    this.#input = this.#own;
    this.#limit = kafkaReadBytes;
  }
}

/** Unpacks a compressed transaction of MySQL. It takes the bytes in pieces, and holds only one of its events. */
import { ZstdDecoder } from "../../../base/zstd_decoder.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { Bytes, DamagedBinlog, UnknownInBinlog } from "./bytes.ts";
import { headBytes } from "./events.ts";

const field = { end: 0, size: 1, method: 2 };
const method = { zstd: 0, none: 255 };

export class Payload implements Disposable {
  readonly #zstd: ZstdDecoder | undefined;
  readonly #events = new ByteWriter();
  /** The packed bytes that are still to come. */
  #left: number;

  /** Reads the fields before the packed bytes. */
  constructor(input: Bytes) {
    const fields = new Map<number, number>();
    for (let tag; (tag = input.packed()) !== field.end;) {
      fields.set(tag, input.part(input.packed()).packed());
    }
    const used = fields.get(field.method);
    this.#left = fields.get(field.size) ?? 0;
    if (used === method.zstd) {
      this.#zstd = new ZstdDecoder((message) => new DamagedBinlog(message));
    } else if (used !== method.none) {
      throw new UnknownInBinlog(`a transaction with the compression ${used}`);
    }
  }

  /** The events that end in this piece. Each is valid until the next. */
  *events(piece: Bytes, isLast: boolean): Generator<Bytes> {
    const events = this.#events, packed = piece.take().subarray(0, this.#left);
    this.#left -= packed.length;
    for (const plain of this.#zstd?.push(packed) ?? [packed]) {
      const { view, bytes, length } = events.raw(plain);
      let at = 0;
      while (length - at >= headBytes) {
        const size = view.getUint32(at + 9, true);
        if (size > length - at) break;
        yield new Bytes(view, at, at += size);
      }
      if (at > 0) bytes.copyWithin(0, at, length);
      events.length -= at;
    }
    if (isLast && events.length + this.#left > 0) {
      throw new DamagedBinlog("a payload ends in an event");
    }
  }

  [Symbol.dispose](): void {
    this.#zstd?.[Symbol.dispose]();
  }
}

/** Joins header blocks from their frames and decodes them (RFC 9113, section 4.3). */
import { headerFieldsMax, headerListBytesMax } from "../../limits.ts";
import { HpackDecoder, HpackError } from "../hpack/decoder.ts";
import {
  ConnectionError,
  errorCodes,
  frameFlags,
  idMask,
  StreamError,
  uint32At,
} from "./codes.ts";
import { initialSettings } from "./settings.ts";

/** Encoded headers of one message, and their frames. A message with more ends the connection. */
const headerBlockBytesMax = 256 * 1024;
export const headerBlockFramesMax = 64;

/** The content of a HEADERS frame and its CONTINUATION frames. */
export interface HeaderBlock {
  readonly streamId: number;
  /** True if the sender sends nothing more on the stream. */
  readonly isEnd: boolean;
  readonly fields: readonly string[];
  /** An error that ends only this stream. */
  readonly fault: StreamError | undefined;
}

/** Reads the header blocks of one connection. Their size is limited before and after decoding. */
export class HeaderBlocks {
  readonly #decoder = new HpackDecoder({
    tableBytes: initialSettings.headerTableSize,
    listBytes: headerListBytesMax,
    fields: headerFieldsMax,
  });
  #streamId = 0;
  #isEnd = false;
  #isSelfDependent = false;
  #parts: Uint8Array[] = [];
  #bytes = 0;

  /** The stream of an incomplete header block, or 0. */
  get openStreamId(): number {
    return this.#parts.length > 0 ? this.#streamId : 0;
  }

  /** Processes a HEADERS frame. Returns the block if it is complete. */
  begin(
    streamId: number,
    flags: number,
    payload: Uint8Array,
  ): HeaderBlock | undefined {
    let from = 0;
    let to = payload.length;
    if (flags & frameFlags.padded) to -= payload[from++] ?? 1;
    this.#isSelfDependent = false;
    if (flags & frameFlags.priority) {
      this.#isSelfDependent = from + 4 <= to &&
        (uint32At(payload, from) & idMask) === streamId;
      from += 5;
    }
    if (from > to) {
      throw new ConnectionError(
        errorCodes.protocolError,
        "A HEADERS frame is too short for its padding and priority",
      );
    }
    this.#streamId = streamId;
    this.#isEnd = (flags & frameFlags.endStream) !== 0;
    return this.#add(payload.subarray(from, to), flags);
  }

  /** Processes a CONTINUATION frame. Returns the block if it is complete. */
  continue(flags: number, payload: Uint8Array): HeaderBlock | undefined {
    return this.#add(payload, flags);
  }

  #add(part: Uint8Array, flags: number): HeaderBlock | undefined {
    const isLast = (flags & frameFlags.endHeaders) !== 0;
    if (isLast && this.#parts.length === 0) return this.#decoded(part);
    this.#parts.push(part.slice());
    this.#bytes += part.length;
    if (
      this.#bytes > headerBlockBytesMax ||
      this.#parts.length > headerBlockFramesMax
    ) {
      throw new ConnectionError(
        errorCodes.enhanceYourCalm,
        `A header block has more than ${headerBlockBytesMax} bytes or ${headerBlockFramesMax} frames`,
      );
    }
    if (!isLast) return undefined;
    const block = joined(this.#parts, this.#bytes);
    this.#parts = [];
    this.#bytes = 0;
    return this.#decoded(block);
  }

  #decoded(block: Uint8Array): HeaderBlock {
    const { fields, isTooLarge } = this.#decode(block);
    return {
      streamId: this.#streamId,
      isEnd: this.#isEnd,
      fields,
      fault: isTooLarge
        ? new StreamError(
          errorCodes.enhanceYourCalm,
          `The headers have more than ${headerListBytesMax} bytes or ${headerFieldsMax} fields`,
        )
        : this.#isSelfDependent
        ? new StreamError(
          errorCodes.protocolError,
          "The stream depends on itself",
        )
        : undefined,
    };
  }

  #decode(block: Uint8Array): ReturnType<HpackDecoder["decode"]> {
    try {
      return this.#decoder.decode(block);
    } catch (error) {
      if (!(error instanceof HpackError)) throw error;
      throw new ConnectionError(errorCodes.compressionError, error.message);
    }
  }
}

function joined(parts: readonly Uint8Array[], size: number): Uint8Array {
  const bytes = new Uint8Array(size);
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}

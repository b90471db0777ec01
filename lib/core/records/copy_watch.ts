/**
 * Tells whether a deep copy of a record was made before a change of its views, or after it. Both copies have the
 * old bytes, but only the first one is meant to. Each way to copy reads `payload`, so that field becomes a getter.
 * After a change, it gives the same bytes in a buffer with a mark. `structuredClone` and lodash copy whole buffers:
 *
 *   before = structuredClone(record)   has {"card":"4111"}
 *   record.json.card = "****"
 *   after = structuredClone(record)    has {"card":"4111"}, behind the mark of this watch
 *   watch.ageOf(after.payload)         is "late", so the stage writes {"card":"****"}
 */
import type { Record } from "../../../proto/messages/common.ts";
import { sameBytes } from "../../base/same_bytes.ts";

/** A watch for copies looks for a change at this many reads of a payload, and at further reads up to `watchedBytesMax`. */
const watchedReadsMin = 16;
/** The sum of the payloads of those further reads. After it, a stage fails at a deep copy of a changed record. */
const watchedBytesMax = 1024 * 1024;
/** The buffer that the marked payloads of such watches share. A larger payload gets its own. */
const markedBufferBytes = 8 * 1024;

/** A mark is the number of its watch, the length of its payload, and this seal. No length in a message ends with the byte 0xff. */
const seal = 0xc0_4e_e9_02_5e_a1_ed_ffn;
const lengthAt = 8;
const sealAt = 16;
const markBytes = 24;
let marks = 0;
let isPaused = false;
/** Marked payloads share a buffer, because a buffer for each would cost as much as parsing it. */
let shared = new DataView(new ArrayBuffer(0));
let sharedEnd = 0;

export class CopyWatch {
  /** The payload with the mark, once a program has read it after a change. */
  marked: Uint8Array | undefined;
  readonly #bytes: Uint8Array;
  /** Below zero, the watch has missed reads. */
  #readsLeft: number;

  /** `seesReads` is false if the record could not get the getter. */
  constructor(bytes: Uint8Array, seesReads: boolean) {
    this.#bytes = bytes;
    this.#readsLeft = seesReads
      ? watchedReadsMin + (watchedBytesMax / bytes.length | 0)
      : -1;
  }

  /** For a copy with the bytes of the payload. Undefined if it can be either. */
  ageOf(copy: Uint8Array): "early" | "late" | undefined {
    if (this.#readsLeft < 0) return undefined;
    if (!this.marked) return "early";
    if (markOf(copy) === markOf(this.marked)) return "late";
    const { byteOffset, buffer } = this.#bytes;
    const hasOldBuffer = byteOffset > 0 && copy.byteOffset === byteOffset &&
      copy.buffer.byteLength === buffer.byteLength;
    return hasOldBuffer ? "early" : undefined;
  }

  /** Counts a read of the payload. If true, the caller must look for a change, and `mark` it. */
  countRead(): boolean {
    return !this.marked && !isPaused && --this.#readsLeft >= 0;
  }

  /** `isSent` is true if a client sends the changes of the record. */
  mark(isSent: boolean): Uint8Array {
    marks++;
    this.marked = withMark(this.#bytes, isSent ? marks : -marks);
    return this.marked;
  }
}

/**
 * True if more than the payload of `output` is copied from `origin`. A new record lacks the other parts, and a spread
 * shares them. In both, the program has chosen the payload.
 */
export function hasCopiedParts(
  output: { readonly [name in keyof Record]?: unknown },
  origin: Record,
): boolean {
  const { id, key, metadata, ingestionTime } = output;
  if (key instanceof Uint8Array && sameBytes(key, origin.key)) return true;
  if (isCopyOf(metadata, origin.metadata)) return true;
  if (isCopyOf(output.eventTime, origin.eventTime)) return true;
  if (ingestionTime) return ingestionTime !== origin.ingestionTime;
  return id !== undefined && metadata !== origin.metadata;
}

/** True if `part` is another object than `original`, with the same fields. */
export function isCopyOf(part: unknown, original: object | undefined): boolean {
  if (!part || !original || part === original) return false;
  const fields = Object.entries(part);
  return fields.length === Object.keys(original).length &&
    fields.every(([name, value]) => Reflect.get(original, name) === value);
}

/** Runs code of this library, whose reads of a payload are no copies. */
export function unwatched<Result>(work: () => Result): Result {
  const wasPaused = isPaused;
  isPaused = true;
  try {
    return work();
  } finally {
    isPaused = wasPaused;
  }
}

/** 0 unless the payload was read or copied after a change. Positive if a client sends such changes. */
export function markOf(payload: unknown): number {
  if (!(payload instanceof Uint8Array)) return 0;
  if (payload.byteOffset < markBytes) return 0;
  const mark = new DataView(payload.buffer, payload.byteOffset - markBytes);
  const isMark = mark.getFloat64(lengthAt) === payload.length &&
    mark.getBigUint64(sealAt) === seal;
  return isMark ? mark.getFloat64(0) : 0;
}

export function lostChange(): TypeError {
  return new TypeError(
    'a deep copy of a record may lack the change of its "json" or "text". To keep the change, copy with { ...record }. To keep the old payload, write { ...record, payload: record.payload.slice() }. If the record is from another version of this library, write { ...record, payload: undefined, json: record.json }',
  );
}

function withMark(bytes: Uint8Array, number: number): Uint8Array {
  const size = markBytes + bytes.length;
  if (sharedEnd + size > shared.buffer.byteLength) {
    shared = new DataView(new ArrayBuffer(Math.max(size, markedBufferBytes)));
    sharedEnd = 0;
  }
  shared.setFloat64(sharedEnd, number);
  shared.setFloat64(sharedEnd + lengthAt, bytes.length);
  shared.setBigUint64(sharedEnd + sealAt, seal);
  const marked = new Uint8Array(
    shared.buffer,
    sharedEnd + markBytes,
    bytes.length,
  );
  marked.set(bytes);
  sharedEnd += size;
  return marked;
}

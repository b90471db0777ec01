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
import { watchedBytesMax, watchedReadsMin } from "./limits.ts";

export interface Watched {
  /** True if a client sends the changes of this record. */
  readonly isSent: boolean;
  isChanged(): boolean;
  /** Gets the payload with the mark. */
  readonly marked: ((payload: Uint8Array) => void) | undefined;
}

/** A mark is the number of its watch, and this seal. No length in a message ends with the byte 0xff. */
const seal = 0xc0_4e_e9_02_5e_a1_ed_ffn;
const markBytes = 16;
let marks = 0;
let isPaused = false;

const watch = Symbol("watch");
/** All records share this getter. V8 keeps getters in its old space, so a closure would keep each record alive for long. */
const watchedPayload = {
  get(this: { [watch](): Uint8Array }): Uint8Array {
    return this[watch]();
  },
  set: setPayload,
};

export class CopyWatch {
  /** The payload with the mark, once a program has read it after a change. */
  marked: Uint8Array | undefined;
  readonly #bytes: Uint8Array;
  readonly #watched: Watched;
  /** Below zero, the watch has missed reads. */
  #readsLeft: number;

  constructor(
    record: { readonly payload: unknown },
    bytes: Uint8Array,
    watched: Watched,
  ) {
    this.#bytes = bytes;
    this.#watched = watched;
    const isWatched = record.payload === bytes &&
      Reflect.defineProperty(record, watch, { value: () => this.#read() }) &&
      Reflect.defineProperty(record, "payload", watchedPayload);
    this.#readsLeft = isWatched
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

  #read(): Uint8Array {
    const bytes = this.#bytes, watched = this.#watched;
    if (this.marked) return this.marked;
    if (isPaused || --this.#readsLeft < 0 || !watched.isChanged()) return bytes;
    this.marked = withMark(bytes, watched.isSent ? ++marks : -++marks);
    watched.marked?.(this.marked);
    return this.marked;
  }
}

/** A watch slows a function down, so only code that seems to copy gets one. Other code fails at a doubtful copy. */
export function seemsToCopy(code: string): boolean {
  return /clone|copy(?!right)|snapshot/i.test(code);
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
  if (marks === 0 || !(payload instanceof Uint8Array)) return 0;
  if (payload.byteOffset !== markBytes) return 0;
  const mark = new DataView(payload.buffer);
  if (mark.byteLength !== markBytes + payload.length) return 0;
  return mark.getBigUint64(8) === seal ? mark.getFloat64(0) : 0;
}

export function lostChange(): TypeError {
  return new TypeError(
    'a deep copy of a record may lack the change of its "json" or "text". To keep the change, copy with { ...record }. To keep the old payload, write { ...record, payload: record.payload.slice() }',
  );
}

function withMark(bytes: Uint8Array, number: number): Uint8Array {
  const mark = new DataView(new ArrayBuffer(markBytes + bytes.length));
  mark.setFloat64(0, number);
  mark.setBigUint64(8, seal);
  const marked = new Uint8Array(mark.buffer, markBytes);
  marked.set(bytes);
  return marked;
}

function setPayload(this: object, value: unknown): void {
  Object.defineProperty(this, "payload", {
    value,
    enumerable: true,
    writable: true,
    configurable: true,
  });
}

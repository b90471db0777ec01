/**
 * The messages for the records of a batch, in one buffer. Each has its key, value and headers in
 * Kafka's form. The fields before these depend on the other messages of the request.
 */
import { Buffer } from "node:buffer";
import { cachedText, textIn } from "../../../proto/text_cache.ts";
import { Code, ConveyorError } from "../../base/errors.ts";
import { msOf } from "../../base/wire_time.ts";
import type { BatchView, EntryVisitor } from "../../core/records/batch_view.ts";
import type { ByteWriter } from "../../core/records/byte_writer.ts";
import { fieldText } from "../../core/records/field.ts";
import { tombstoneName } from "../../core/records/tombstone.ts";
import { headersOf } from "../shared/contract/repeated_names.ts";
import type { SinkOptions } from "./definition.ts";
import {
  binaryPrefix,
  emptyKeyName,
  escapePrefix,
  headerListName,
  ownNames,
} from "./message_format.ts";
import type { SinkTopic } from "./sink_topics.ts";

/** A metadata name of the batch, and the positions of its latest entry. */
interface Entry {
  readonly kind: "text" | "binary" | "dropped";
  /** The name of the header, which lacks the prefix of a binary or escaped one. */
  readonly nameStart: number;
  readonly nameEnd: number;
  record: number;
  valueStart: number;
  valueEnd: number;
}

/** Sizes are zigzag varints, so a size is doubled. This byte is the size -1. */
export const nullSize = 1;
/** The distance between two later times would not be exact. */
const timeMsMax = 2 ** 52;
const hexDigits = Buffer.from("0123456789abcdef");

export class OutgoingMessages {
  readonly out: ByteWriter;
  /** By the index of the record: the range of its message in `out`, and its time. */
  readonly starts: number[] = [];
  readonly ends: number[] = [];
  readonly timesMs: number[] = [];
  earliestMs = Infinity;
  /** Undefined for a message without a key. */
  readonly keyHashes: (number | undefined)[] = [];
  readonly #batch: BatchView;
  readonly #options: SinkOptions;
  readonly #nowMs: number;
  readonly #entries = new Map<string, Entry>();
  /** The record that is being added, and its headers. */
  #record = 0;
  readonly #headers: Entry[] = [];
  #headerCount = 0;

  /** `nowMs` is the time of records without a time. */
  constructor(
    batch: BatchView,
    options: SinkOptions,
    nowMs: number,
    out: ByteWriter,
  ) {
    this.#batch = batch;
    this.#options = options;
    this.#nowMs = nowMs;
    this.out = out;
  }

  /**
   * Makes the message for record `i`, and returns its partition. Throws InvalidArgument if the
   * record lacks what the options need.
   */
  add(i: number, topic: SinkTopic): number {
    const { out } = this, batch = this.#batch;
    const { keyless, deletes } = this.#options;
    const timeMs = this.#timeOf(i);
    this.timesMs[i] = timeMs;
    this.earliestMs = Math.min(this.earliestMs, timeMs);
    this.starts[i] = out.length;
    this.#record = i;
    this.#headerCount = 0;
    batch.eachEntry(i, this.#noteEntry);
    const keySize = this.#writeKey(i);
    // Keys go where Kafka's Java client puts them. Together, other records keep their order.
    const hash = keySize >= 0
      ? murmur2(out.view, out.length - keySize, out.length) & 0x7fff_ffff
      : keyless === "spread"
      ? topic.nextPartition()
      : batch.id(i).partition;
    this.keyHashes[i] = keySize >= 0 ? hash : undefined;
    const start = batch.payloads.starts[i]!, end = batch.payloads.ends[i]!;
    if (deletes && deletes(batch, i)) {
      if (keySize < 0) throw keylessDelete();
      out.byte(nullSize);
    } else if (start === end && this.#isSet(tombstoneName)) out.byte(nullSize);
    else this.#writePart(start, end);
    this.#writeHeaders();
    this.ends[i] = out.length;
    return hash % topic.leaders.length;
  }

  #timeOf(i: number): number {
    const { timestamp = "event_time" } = this.#options;
    if (timestamp === "now") return this.#nowMs;
    const ms =
      (timestamp === "event_time"
        ? msOf(this.#batch.eventTime(i))
        : timestamp(this.#batch, i) as number | undefined) ?? -1;
    if (ms < timeMsMax) return ms >= 0 ? Math.floor(ms) : this.#nowMs;
    throw new ConveyorError(
      Code.InvalidArgument,
      `The event time must be less than ${timeMsMax} ms, found ${ms}`,
    );
  }

  /** Returns the size of the key, or -1 for none. An empty key is none, unless the source has marked it. */
  #writeKey(i: number): number {
    const { key: field } = this.#options, { starts, ends } = this.#batch.keys;
    const text = field && (fieldText(field(this.#batch, i)) ?? "");
    const size = text === undefined
      ? ends[i]! - starts[i]!
      : Buffer.byteLength(text);
    if (size === 0 && (field || !this.#isSet(emptyKeyName))) {
      this.out.byte(nullSize);
      return -1;
    }
    if (text) this.out.varint(2 * size).text(text);
    else this.#writePart(starts[i]!, ends[i]!);
    return size;
  }

  /** A name that a record repeats gives one header, with the last value. */
  readonly #noteEntry: EntryVisitor = (
    nameStart,
    nameEnd,
    valueStart,
    valueEnd,
  ) => {
    const name = cachedText(this.#batch.bytes, nameStart, nameEnd);
    let entry = this.#entries.get(name);
    if (!entry) {
      entry = {
        kind: this.#kindOf(name),
        nameStart: nameStart + prefixOf(name).length,
        nameEnd,
        record: -1,
        valueStart,
        valueEnd,
      };
      this.#entries.set(name, entry);
    }
    if (entry.record !== this.#record && entry.kind !== "dropped") {
      this.#headers[this.#headerCount++] = entry;
    }
    entry.record = this.#record;
    entry.valueStart = valueStart;
    entry.valueEnd = valueEnd;
  };

  #kindOf(name: string): Entry["kind"] {
    if (name === this.#options.idempotency_header) return "dropped";
    if (name.startsWith(binaryPrefix)) return "binary";
    return ownNames.includes(name) ? "dropped" : "text";
  }

  #entryOf(name: string): Entry | undefined {
    const entry = this.#entries.get(name);
    return entry?.record === this.#record ? entry : undefined;
  }

  #isSet(name: string): boolean {
    const entry = this.#entryOf(name);
    return entry !== undefined && this.#valueOf(entry) === "true";
  }

  #writeHeaders(): void {
    const { out } = this, { idempotency_header: name } = this.#options;
    const more = name ? 1 : 0;
    if (this.#entryOf(headerListName)) this.#writeListed(more);
    else this.#writeEntries(more);
    if (!name) return;
    const id = this.#batch.idempotencyKey(this.#record);
    out.varint(2 * Buffer.byteLength(name)).text(name).varint(4 * id.length);
    const bytes = out.reserve(2 * id.length);
    for (let n = 0, at = out.length; n < id.length; n++) {
      bytes[at++] = hexDigits[id[n]! >> 4]!;
      bytes[at++] = hexDigits[id[n]! & 15]!;
    }
    out.length += 2 * id.length;
  }

  /** `more` headers follow these. */
  #writeEntries(more: number): void {
    const { out } = this;
    out.varint(2 * (this.#headerCount + more));
    for (let n = 0; n < this.#headerCount; n++) {
      const entry = this.#headers[n]!;
      this.#writePart(entry.nameStart, entry.nameEnd);
      if (entry.kind === "text") {
        this.#writePart(entry.valueStart, entry.valueEnd);
      } else this.#writeText(this.#valueOf(entry), "base64");
    }
  }

  #writeListed(more: number): void {
    const headers = headersOf(
      this.#batch.metadata(this.#record),
      headerListName,
      (values) => values.at(-1) ?? "",
    ).filter(([name]) => this.#kindOf(name) !== "dropped");
    this.out.varint(2 * (headers.length + more));
    for (const [name, value] of headers) {
      this.#writeText(name.slice(prefixOf(name).length), "utf8");
      const encoding = this.#kindOf(name) === "binary" ? "base64" : "utf8";
      if (value === null) this.out.byte(nullSize);
      else this.#writeText(value, encoding);
    }
  }

  #writeText(text: string, encoding: "utf8" | "base64"): void {
    const bytes = Buffer.from(text, encoding);
    this.out.varint(2 * bytes.length).raw(bytes);
  }

  #valueOf({ valueStart, valueEnd }: Entry): string {
    return textIn(this.#batch.bytes, valueStart, valueEnd);
  }

  #writePart(start: number, end: number): void {
    this.out.varint(2 * (end - start)).range(this.#batch.view, start, end);
  }
}

/** The start of a metadata name that its header lacks. */
function prefixOf(name: string): string {
  return [binaryPrefix, escapePrefix].find((each) => name.startsWith(each)) ??
    "";
}

function keylessDelete(): Error {
  return new ConveyorError(
    Code.InvalidArgument,
    'The record is a delete, and its tombstone needs a key: set "key" to a part that deletes have too',
  );
}

/** MurmurHash2 with Kafka's seed. */
export function murmur2(view: DataView, start: number, end: number): number {
  const factor = 0x5bd1_e995;
  let hash = 0x9747_b28c ^ end - start;
  let at = start;
  for (; at + 4 <= end; at += 4) {
    const word = Math.imul(view.getInt32(at, true), factor);
    hash = Math.imul(hash, factor) ^ Math.imul(word ^ word >>> 24, factor);
  }
  if (at < end) {
    for (let shift = 0; at < end; shift += 8) {
      hash ^= view.getUint8(at++) << shift;
    }
    hash = Math.imul(hash, factor);
  }
  hash = Math.imul(hash ^ hash >>> 13, factor);
  return hash ^ hash >>> 15;
}

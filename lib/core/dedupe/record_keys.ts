// Pure: no I/O, no clock, no randomness.
/** Reads the key of a record for a dedupe stage, and tells a retry of a record from another record. */
import type { RecordView } from "../../../proto/record_view.ts";
import { messageOf, quote } from "../../base/errors.ts";
import type { BatchView } from "../records/batch_view.ts";
import { ByteWriter } from "../records/byte_writer.ts";
import { fieldNamed, type RecordField } from "../records/field.ts";
import { JsonFlag, JsonParts, scanJson } from "../records/json/json_scan.ts";
import { hashOfNames, mixed } from "../flow/lineage.ts";
import { readerSuffix } from "../topology/buffer_stages.ts";
import type { CompiledPipeline, SourceStage } from "../topology/types.ts";
import { type Digest, digestOf } from "./digest.ts";

/** The digest of the key, or the reason why the record has none. */
export type ReadKey = (
  batch: BatchView,
  i: number,
) => Digest | { readonly reason: string };

/** These are compared as bytes, so they need not be UTF-8. */
const byteFields = new Map<string, RecordField>([
  ["key", (batch, i) => batch.key(i).toBase64()],
  ["text", (batch, i) => batch.payload(i).toBase64()],
]);

// Shared by all stages.
const parts = new JsonParts();

/**
 * The digest covers each name, and the value as `JSON.stringify` writes it. So if a pipeline
 * gets other fields, its stored keys match none of them.
 */
export function keyReader(names: readonly string[]): ReadKey {
  const out = new ByteWriter();
  const fields = names.map((name) => {
    const read = byteFields.get(name) ?? fieldNamed(name)!;
    const path = read.jsonPath?.map((each) => new ByteWriter().text(each));
    return { name, label: JSON.stringify(name), read, path };
  });
  return (batch, i) => {
    out.length = 0;
    try {
      for (const { name, label, read, path } of fields) {
        out.text(label);
        if (path && copyPlainValue(batch, i, path, out)) continue;
        const value = read(batch, i) ?? "";
        if (value === "") {
          return { reason: `${quote(name)} is missing or empty` };
        }
        out.text(JSON.stringify(value));
      }
      return digestOf(out);
    } catch (error) {
      return { reason: messageOf(error) };
    }
  };
}

/** Copies a text or a number that has only one spelling, without parsing the payload. False for all other values. */
function copyPlainValue(
  { bytes, view, payloads }: BatchView,
  i: number,
  path: readonly ByteWriter[],
  out: ByteWriter,
): boolean {
  let start = payloads.starts[i]!, end = payloads.ends[i]!;
  for (const name of path) {
    if (!(scanJson(view, start, end, parts) & JsonFlag.Object)) return false;
    const k = memberNamed(bytes, name);
    if (k < 0) return false;
    start = parts.valueStarts[k]!;
    end = parts.valueEnds[k]!;
  }
  const first = bytes[start]!;
  const isPlain = first === 0x22 ? end - start > 2 : first <= 0x39;
  const odd = JsonFlag.Escapes | JsonFlag.OddNumbers;
  if (!isPlain || scanJson(view, start, end) & odd) return false;
  out.range(view, start, end);
  return true;
}

/** The last member of `parts` with this name. -1 if there is none, or if a name with an escape may be it. */
function memberNamed(bytes: Uint8Array, name: ByteWriter): number {
  for (let k = parts.count - 1; k >= 0; k--) {
    const start = parts.nameStarts[k]!, size = parts.nameEnds[k]! - start;
    let isSame = size === name.length;
    for (let at = 0; at < size; at++) {
      if (bytes[start + at] === 0x5c) return -1;
      isSame &&= bytes[start + at] === name.bytes[at];
    }
    if (isSame) return k;
  }
  return -1;
}

/** How a dedupe stage recognises a record of one source. */
interface Recognition {
  readonly hash: number;
  /** The idempotency key counts if it begins with these bytes. Undefined if only the number counts. */
  readonly keyStart: Uint8Array | undefined;
}

const anyKey: Uint8Array = new Uint8Array(0);

/**
 * Returns a function that hashes the identity of a source's record. A connector numbers a record again when it reads
 * the record again, so its idempotency key counts. But a producer, a webhook and a polled function can give two
 * records the same key, so their numbers count. Behind their buffer, a key counts only if the router has made it of
 * the producer's number. With `buffersByKey`, each key counts there.
 */
export function identityReader(
  { sources }: CompiledPipeline,
  buffersByKey = false,
): (view: RecordView, i: number) => number {
  const keyStarts = new Map(sources.map((source) => {
    const buffered = sources.find(({ id }) => id + readerSuffix === source.id);
    const keyStart = buffered && repeatsKeys(buffered) && !buffersByKey
      ? new TextEncoder().encode(`${buffered.selector.serviceName}\0`)
      : anyKey;
    const counts = !repeatsKeys(source);
    return [source.selector.serviceName, counts ? keyStart : undefined];
  }));
  let sourceId = "";
  let source: Recognition = { hash: hashOfNames(""), keyStart: undefined };
  return (view, i) => {
    const { sourceIds, partitions, sequenceHighs, sequenceLows } = view.ids;
    if (sourceIds[i] !== sourceId) {
      sourceId = sourceIds[i]!;
      source = {
        hash: hashOfNames(sourceId),
        keyStart: keyStarts.get(sourceId),
      };
    }
    let { hash } = source;
    const { keyStart } = source;
    const key = keyStart && view.idempotencyKey(i);
    if (key?.length && keyStart?.every((byte, at) => key[at] === byte)) {
      for (let at = 0; at < key.length; at++) hash = mixed(hash ^ key[at]!);
      return hash >>> 0;
    }
    hash = mixed(mixed(hash ^ partitions[i]!) ^ sequenceHighs[i]!);
    return mixed(hash ^ sequenceLows[i]!) >>> 0;
  };
}

/** True if two records of the source can have the same idempotency key. */
export function repeatsKeys({ selector, keysByContent }: SourceStage): boolean {
  return selector.hosted?.kind !== "connector" || keysByContent === true;
}

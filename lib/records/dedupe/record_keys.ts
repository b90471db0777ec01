// Pure: no I/O, no clock, no randomness.
/** Reads the key of a record for a dedupe stage, and tells a retry of a record from another record. */
import type { RecordView } from "../../../proto/record_view.ts";
import { messageOf, quote } from "../../base/errors.ts";
import type { BatchView } from "../../data/batch_view.ts";
import { fieldNamed, type RecordField } from "../../data/field.ts";
import { hashOfNames } from "../flow/lineage.ts";
import { readerSuffix } from "../pipeline/buffer_stages.ts";
import type { CompiledPipeline } from "../pipeline/types.ts";

/** The key as a text that no other key has, or the reason why the record has none. */
export type ReadKey = (
  batch: BatchView,
  i: number,
) => string | { readonly reason: string };

/** These are compared as bytes, so they need not be UTF-8. */
const byteFields = new Map<string, RecordField>([
  ["key", (batch, i) => batch.key(i).toBase64()],
  ["text", (batch, i) => batch.payload(i).toBase64()],
]);

/** The names are part of each key, so that the keys of an earlier version match no other fields. */
export function keyReader(names: readonly string[]): ReadKey {
  const fields = names.map((name) => byteFields.get(name) ?? fieldNamed(name)!);
  const prefix = JSON.stringify(names);
  return (batch, i) => {
    try {
      const values = fields.map((field) => field(batch, i) ?? "");
      const missing = values.indexOf("");
      return missing < 0
        ? prefix + JSON.stringify(values)
        : { reason: `${quote(names[missing])} is missing or empty` };
    } catch (error) {
      return { reason: messageOf(error) };
    }
  };
}

/**
 * Returns a function that hashes the identity of a source's record. A connector numbers a record again
 * when it reads the record again, so its idempotency key counts. Each request of a webhook and each
 * poll of a function brings new records, although equal content has equal keys there.
 */
export function identityReader(
  { sources }: CompiledPipeline,
): (view: RecordView, i: number) => number {
  const byContent = sources.flatMap(({ id, selector: { hosted } }) =>
    hosted?.kind === "connector" && ["http", "function"].includes(hosted.name)
      ? [id, id + readerSuffix]
      : []
  );
  const byKey = new Set(
    sources.filter(({ id, selector: { hosted } }) =>
      hosted?.kind === "connector" && !byContent.includes(id)
    ).map(({ selector }) => selector.serviceName),
  );
  return (view, i) => {
    const { sourceIds, partitions, sequenceHighs, sequenceLows } = view.ids;
    const place =
      byKey.has(sourceIds[i]!) && view.idempotencyKey(i).toBase64() ||
      `${partitions[i]}:${sequenceHighs[i]}:${sequenceLows[i]}`;
    return hashOfNames(sourceIds[i]!, place) >>> 0;
  };
}

// Pure: no I/O, no clock, no randomness.
/**
 * Makes the idempotency_key for a sink that stores one record for each key. A record has the same key after retries
 * and restarts, and no two records have the same one. A record with a key keeps it. If a transform split the record,
 * the parts have the same key, so their lineages are appended. A record without a key gets one made of its identity
 * and lineage.
 */
import type { RecordIds } from "../../../../proto/record_ids.ts";
import type { RecordView } from "../../../../proto/record_view.ts";
import { sharesKey } from "../lineage.ts";

const encoder = new TextEncoder();
/** Follows the source id: a zero byte, partition, sequence number and lineage. */
const tailBytes = 1 + 4 + 8 + 8;

/** The key for record `i` of `view`. Undefined if the record has the right key. */
export function newIdempotencyKey(
  view: RecordView,
  i: number,
  lineage: number,
): Uint8Array | undefined {
  const own = view.idempotencyKey(i);
  if (own.length === 0) return keyOf(view.ids, i, lineage);
  if (!sharesKey(lineage)) return undefined;
  const place = encoder.encode(`/${lineage.toString(16)}`);
  const key = new Uint8Array(own.length + place.length);
  key.set(own);
  key.set(place, own.length);
  return key;
}

function keyOf(ids: RecordIds, i: number, lineage: number): Uint8Array {
  const source = encoder.encode(ids.sourceIds[i]!);
  const key = new Uint8Array(source.length + tailBytes);
  key.set(source);
  const view = new DataView(key.buffer, source.length + 1);
  view.setUint32(0, ids.partitions[i]!);
  view.setUint32(4, ids.sequenceHighs[i]!);
  view.setUint32(8, ids.sequenceLows[i]!);
  view.setUint32(12, Math.floor(lineage / 0x1_0000_0000));
  view.setUint32(16, lineage % 0x1_0000_0000);
  return key;
}

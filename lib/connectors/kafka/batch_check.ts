/**
 * Finds the intact batches in the answer for one partition. A broker sends its files unread, so only the
 * client can notice damage. Every fetch passes this check.
 */
import { crc32cIn } from "../../base/crc32c.ts";
import { batchAt, batchEnd, batchVersion, int64At } from "./message_format.ts";
import { positionAfter } from "./position.ts";

export type CheckedBatches =
  /** The bytes from `start` to `end`. Their last batch begins at `last`. */
  | {
    readonly kind: "intact";
    readonly start: number;
    readonly last: number;
    readonly end: number;
  }
  | Damage
  | { readonly kind: "old"; readonly version: number }
  /** The broker cuts the last batch at the limit of the request. */
  | { readonly kind: "cut" };

/** The messages from the position to before `nextOffset` cannot be read. */
export interface Damage {
  readonly kind: "damaged";
  readonly nextOffset: number;
}

/** The intact batches end before a damaged one, which is then the first of the next answer. */
export function checkBatches(
  view: DataView,
  fromOffset: number,
  endOffset: number,
): CheckedBatches {
  const heads = wholeBatches(view);
  const isSummed = heads.map((at) => hasChecksum(view, at));
  if (view.byteLength > batchAt.version && !isSummed[0]) {
    const version = view.getUint8(batchAt.version);
    if (version < batchVersion) return { kind: "old", version };
  }
  if (heads.length === 0) return { kind: "cut" };
  const startOf = (n: number) => int64At(view, heads[n]! + batchAt.firstOffset);
  const endOf = (n: number) => positionAfter(view, heads[n]!).offset;
  // The checksum does not cover the first offset. If two batches overlap, either can have the wrong one.
  const overlapsNext = (n: number) =>
    n >= 0 && isSummed[n] && isSummed[n + 1] && endOf(n) > startOf(n + 1);
  const isIntact = heads.map((at, n) =>
    isSummed[n] && view.getUint8(at + batchAt.version) === batchVersion &&
    !overlapsNext(n - 1) && !overlapsNext(n)
  );
  const first = isIntact.indexOf(true);
  if (first < 0) {
    const claimed = heads.reduce((max, _, n) => Math.max(max, endOf(n)), 0);
    const nextOffset = Math.max(fromOffset + 1, Math.min(claimed, endOffset));
    return { kind: "damaged", nextOffset };
  }
  // A batch that claims too many offsets also comes in answers for later positions.
  if (first > 0 && startOf(first) > fromOffset) {
    return { kind: "damaged", nextOffset: startOf(first) };
  }
  let n = first;
  while (isIntact[n + 1]) n++;
  const start = heads[first]!, last = heads[n]!;
  return { kind: "intact", start, last, end: batchEnd(view, last) };
}

/** The start of each batch. After a length that is too small, no further start is known. */
function wholeBatches(view: DataView): number[] {
  const heads: number[] = [];
  for (let at = 0, end; at + batchAt.messages <= view.byteLength; at = end) {
    end = batchEnd(view, at);
    if (end > view.byteLength) break;
    heads.push(at);
    if (end < at + batchAt.messages) break;
  }
  return heads;
}

function hasChecksum(view: DataView, at: number): boolean {
  const end = batchEnd(view, at);
  return end >= at + batchAt.messages &&
    crc32cIn(view, at + batchAt.attributes, end) ===
      view.getUint32(at + batchAt.checksum);
}

/**
 * Splits the id of an event into the name of a page, and its entry on that page. Ledgers store both, so this
 * split never changes. Different ids never get the same pair, and the neighbours in a source share a page.
 *
 *   id                                     name of the page              entry
 *   order-41207                            "n order-41"                  207
 *   p/log/a1:0:8312044:2915731106 (a row)  "f p/log/a1:0:831"            2044:2915731106
 *   order-41207/1f0c2a9be04d17 (a split)   "n/1f0c2a9be04d17 order-41"   207
 *   a key that the router has made         "r" and all its other bytes   the last byte of the sequence number
 */
import { hash } from "node:crypto";

export interface PagePlace {
  readonly name: string;
  /** It has only digits and colons, and can be empty. */
  readonly entry: string;
  /** True if the id has a lineage, and so depends on the stages that its record has passed. */
  readonly hasLineage: boolean;
}

/** `idempotency_key.ts` appends these to a source's id, and to the key of a split record. */
const madeTailChars = 21, madeLineageChars = 8, splitTailChars = 15;
const splitTail = /\/[\da-f]{14}$/;
/** After the pipeline's id: a stage, a name, a position, and a checksum or a time. Files and NATS have such keys. */
const checkedRow = /\/\D[^/]*\/[^/]*:\d+:\d+$/y;
const slash = 0x2f;

/** For the text of the option `id`. */
export function placeOfId(id: string): PagePlace {
  return placeAt(id, digitsStart(id, id.length, 3), "n", "");
}

/** For an idempotency key, with one character for each byte. */
export function placeOfKey(key: string, pipelineId: string): PagePlace {
  const isSplit = key.charCodeAt(key.length - splitTailChars) === slash &&
    splitTail.test(key);
  const id = isSplit ? key.slice(0, -splitTailChars) : key;
  const tail = key.slice(id.length);
  if (id.charCodeAt(id.length - madeTailChars) === 0) {
    const at = id.length - madeLineageChars - 1;
    const name = `r${tail} ${id.slice(0, at)}${id.slice(at + 1)}`;
    return { name, entry: `${id.charCodeAt(at)}`, hasLineage: true };
  }
  checkedRow.lastIndex = pipelineId.length;
  return id.startsWith(pipelineId) && checkedRow.test(id)
    ? placeAt(id, digitsStart(id, id.lastIndexOf(":"), 4), "f", tail)
    : placeAt(id, digitsStart(id, id.length, 3), "n", tail);
}

/** The primary key of a page in the ledger: 132 bits of the digest of its name. */
export function pageKey(name: string): string {
  return hash("sha256", name, "base64url").slice(0, 22);
}

function placeAt(
  id: string,
  at: number,
  form: string,
  tail: string,
): PagePlace {
  const name = `${form}${tail} ${id.slice(0, at)}`;
  return { name, entry: id.slice(at), hasLineage: tail !== "" };
}

/** The start of the last digits before `end`. */
function digitsStart(text: string, end: number, countMax: number): number {
  const first = Math.max(0, end - countMax);
  let at = end;
  while (at > first && text.charCodeAt(at - 1) - 0x30 >>> 0 <= 9) at--;
  return at;
}

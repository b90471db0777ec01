// Pure: no I/O, no clock, no randomness.
/**
 * The versions of documents. The server takes only a version above the present one, so it refuses a write that
 * arrives after a newer one. A record begins with its sequence number, which rises with each read of its partition.
 *
 * A conflict that a running call sees is no late write: the version is from a repeat, or from another writer. That
 * record is sent again, just above the version that the server has named. A late write has nobody to do that.
 */
import type { BatchView } from "../../core/records/batch_view.ts";
import type { Item } from "./bulk_answer.ts";

/** The server's versions end below 2^63, and documents need room to rise. */
const firstVersionMax = 1n << 62n;

/** A record of a request, with the latest answer to it. */
export interface Sent {
  readonly i: number;
  version: bigint;
  item: Item;
}

export function firstVersion(batch: BatchView, i: number): bigint {
  const { sequenceNumber: number } = batch.id(i);
  // Some servers cannot update a document of version 0 by a query.
  return number < firstVersionMax ? number || 1n : firstVersionMax;
}

/** False if the server ignores versions, or an ingest pipeline sets its own. */
export function isKept({ version, item }: Sent): boolean {
  return item._version === Number(version);
}

/** The version that has made the server refuse the sent one. */
export function higherVersion({ version, item }: Sent): bigint | undefined {
  if (item.status !== 409) return undefined;
  const [, present, provided] =
    /current version \[(\d+)\] is higher or equal to the one provided \[(\d+)\]$/
      .exec(item.error?.reason ?? "") ?? [];
  return provided === `${version}` ? BigInt(present!) : undefined;
}

/**
 * Gives each record with a conflict a higher version, and returns the records to send again. Later records of the
 * same id follow it, so that the newest stays last.
 */
export function raiseVersions(records: readonly Sent[]): readonly Sent[] {
  const highest = new Map<string | undefined, bigint>();
  const again = records.filter((sent) => {
    const { _id: id, error } = sent.item, before = highest.get(id);
    const isFollower = before !== undefined && !error;
    const present = isFollower ? sent.version : higherVersion(sent);
    if (present === undefined) return false;
    highest.set(
      id,
      before !== undefined && before > present ? before : present,
    );
    return true;
  });
  for (const sent of again) {
    sent.version = highest.get(sent.item._id)! + 1n;
    highest.set(sent.item._id, sent.version);
  }
  return again;
}

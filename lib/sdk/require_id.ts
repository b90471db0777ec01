/**
 * Refuses records without identity. No result could name them, so their sender would wait for ever.
 */
import { invalidArgument } from "../base/errors.ts";
import type { Record } from "../../proto/messages/common.ts";

/** Throws InvalidArgument that names `field`, unless `record` has an identity. */
export function requireId(record: Record, field: string): void {
  if (record.id?.sourceId) return;
  throw invalidArgument(
    `${field}.id.sourceId`,
    "must be a non-empty string",
    record.id?.sourceId,
  );
}

/** The same for each record of a list. */
export function requireIds(records: readonly Record[], field: string): void {
  const at = records.findIndex(({ id }) => !id?.sourceId);
  if (at >= 0) requireId(records[at]!, `${field}[${at}]`);
}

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

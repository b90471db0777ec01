/** The error for a write that the disk refused, with advice for the operator. */
import { messageOf } from "../../../base/errors.ts";
import { StorageError } from "./storage_error.ts";

/**
 * `what` is "the store" or "dead letters". Only the next start shows whether the write succeeded.
 */
export function writeFailed(what: string, error: unknown): StorageError {
  const reason = messageOf(error);
  // Deno KV opens read-only files, and reports the problem at the first write.
  if (/read-only/.test(reason)) {
    return new StorageError(
      "unusable",
      `Cannot write to ${what}: its files are read-only for this process; change their permissions`,
      error,
    );
  }
  const remedy = /\bfull\b/.test(reason) ? "; free some space on it" : "";
  return new StorageError(
    "writeFailed",
    `Cannot write to ${what}: ${reason}${remedy}; whether it was written is unknown`,
    error,
  );
}

/**
 * Checks the options that every call accepts. If an option has a wrong type, the error names it,
 * and nothing is sent.
 */
import { resolveRetryPolicy } from "../../base/retry_option.ts";
import { invalidArgument } from "../../base/errors.ts";
import { requiredObject, timeOption } from "../../base/options.ts";
import { metadataToGrpc } from "./runtime/status.ts";
import type { CallOptions } from "./transport.ts";

/** Returns `options`, or throws InvalidArgument for the first one of a wrong type. */
export function requireCallOptions<T extends CallOptions>(options: T): T {
  const { timeoutMs, signal, metadata, retry } = requiredObject(
    "options",
    options,
  );
  timeOption("timeoutMs", timeoutMs, 0);
  requireSignal(signal);
  requireMetadata(metadata);
  if (retry !== undefined) resolveRetryPolicy(retry);
  return options;
}

export function requireSignal(signal: unknown): void {
  if (signal === undefined || signal instanceof AbortSignal) return;
  throw invalidArgument("signal", "must be an AbortSignal", signal);
}

/** Accepts undefined, or an object of strings and bytes that can be sent. */
export function requireMetadata(metadata: unknown): void {
  if (metadata === undefined) return;
  if (
    typeof metadata !== "object" || metadata === null || Array.isArray(metadata)
  ) {
    throw invalidArgument("metadata", "must be an object", metadata);
  }
  for (const [name, value] of Object.entries(metadata)) {
    if (typeof value === "string" || value instanceof Uint8Array) continue;
    throw invalidArgument(
      `metadata.${name}`,
      "must be a string or a Uint8Array",
      value,
    );
  }
  metadataToGrpc(metadata as CallOptions["metadata"] & object);
}

/** The id of a request. With it, the caller can repeat a request that takes effect only once. */
import { invalidArgument } from "../../base/errors.ts";
import {
  newRequestId,
  requestIdBytes,
  requestIdKey,
} from "../../base/metadata_keys.ts";
import type { CallContext } from "../../core/net/rpc/handler.ts";

/** The id from the caller, or a new random one. */
export function requestIdOf({ metadata }: CallContext): Uint8Array {
  const given = metadata[requestIdKey]?.[0];
  if (given === undefined) return newRequestId();
  if (given instanceof Uint8Array && given.length === requestIdBytes) {
    return given;
  }
  throw invalidArgument(
    `metadata.${requestIdKey}`,
    `must have ${requestIdBytes} bytes`,
    given,
  );
}

/** A name that is the same for all repetitions of a request, and different for others. */
export function nameFrom(requestId: Uint8Array): string {
  return requestId.toHex();
}

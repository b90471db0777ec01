/**
 * Details of a failed call: `google.rpc.Status` with `BadRequest`, `RetryInfo` and `Related`. gRPC
 * tools of all languages read this format from the trailer `grpc-status-details-bin`.
 */
import type { Code, FieldViolation } from "../lib/base/errors.ts";
import { type Codec, codecOf } from "./codec.ts";
import type { Related } from "./messages/common.ts";
import type { BadRequest, RetryInfo, Status } from "./messages/status.ts";
import { schema } from "./schema.ts";

/** Longest pause that a peer may request. A longer one is shortened to this. */
export const retryDelayMsMax = 60_000;

export interface StatusDetails {
  /** Faults of the request. */
  readonly violations: readonly FieldViolation[];
  /** Time to wait before a retry, in ms; undefined if the peer does not say. */
  readonly retryDelayMs: number | undefined;
  readonly related?: readonly Related[];
}

const prefix = "type.googleapis.com/";
const statusCodec = codecOf<Status>(schema.lookupType("google.rpc.Status"));
const badRequest = detailOf<BadRequest>("google.rpc.BadRequest");
const retryInfo = detailOf<RetryInfo>("google.rpc.RetryInfo");
const relatedNames = detailOf<Related>("conveyor.common.Related");

/** Encodes a status with these details as a trailer. */
export function encodeStatusDetails(
  code: Code,
  message: string,
  { violations, retryDelayMs, related = [] }: StatusDetails,
): Uint8Array {
  const details = [];
  if (violations.length > 0) {
    const value = badRequest.codec.encode({ fieldViolations: [...violations] });
    details.push({ typeUrl: badRequest.typeUrl, value });
  }
  if (retryDelayMs !== undefined) {
    const retryDelay = {
      seconds: BigInt(Math.floor(retryDelayMs / 1_000)),
      nanos: Math.floor(retryDelayMs % 1_000) * 1_000_000,
    };
    const value = retryInfo.codec.encode({ retryDelay });
    details.push({ typeUrl: retryInfo.typeUrl, value });
  }
  for (const each of related) {
    const value = relatedNames.codec.encode(each);
    details.push({ typeUrl: relatedNames.typeUrl, value });
  }
  return statusCodec.encode({ code, message, details });
}

/** Decodes a trailer. Returns no details if it has others, or is malformed. */
export function decodeStatusDetails(trailer: Uint8Array): StatusDetails {
  const violations: FieldViolation[] = [];
  const related: Related[] = [];
  let retryDelayMs: number | undefined;
  try {
    for (const { typeUrl, value } of statusCodec.decode(trailer).details) {
      if (typeUrl === badRequest.typeUrl) {
        const { fieldViolations } = badRequest.codec.decode(value);
        for (const { field, description } of fieldViolations) {
          violations.push({ field, description });
        }
      } else if (typeUrl === retryInfo.typeUrl) {
        const { retryDelay } = retryInfo.codec.decode(value);
        const { seconds = 0n, nanos = 0 } = retryDelay ?? {};
        const ms = Number(seconds) * 1_000 + nanos / 1_000_000;
        retryDelayMs = Math.min(Math.max(0, ms), retryDelayMsMax);
      } else if (typeUrl === relatedNames.typeUrl) {
        related.push(relatedNames.codec.decode(value));
      }
    }
  } catch {
    // A malformed trailer is ignored, as the status is enough.
  }
  return { violations, retryDelayMs, ...related.length > 0 && { related } };
}

function detailOf<T>(
  name: string,
): { readonly typeUrl: string; readonly codec: Codec<T> } {
  return { typeUrl: prefix + name, codec: codecOf<T>(schema.lookupType(name)) };
}

/** Encodes the request id and the address in a membership change. */
import { requestIdBytes } from "../../../base/metadata_keys.ts";

export interface MembershipContext {
  readonly requestId: Uint8Array;
  /** Address of the added node. Empty for changes that add none. */
  readonly address: string;
}

export function encodeMembershipContext(
  { requestId, address }: MembershipContext,
): Uint8Array {
  const text = new TextEncoder().encode(address);
  const bytes = new Uint8Array(requestIdBytes + text.length);
  bytes.set(requestId);
  bytes.set(text, requestIdBytes);
  return bytes;
}

/** Undefined for a change without a request: a leader ends a joint membership by itself. */
export function decodeMembershipContext(
  context: Uint8Array,
): MembershipContext | undefined {
  if (context.length < requestIdBytes) return undefined;
  return {
    requestId: context.subarray(0, requestIdBytes),
    address: new TextDecoder().decode(context.subarray(requestIdBytes)),
  };
}

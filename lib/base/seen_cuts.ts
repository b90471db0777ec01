/**
 * If a reused connection is cut, the runtime sends its request again and says nothing, although the server can still
 * apply the first one. It does not do that for a Blob. That costs a little time, so a sink uses one only for
 * PUT and PATCH, and with `replaces_by`.
 */
import { messageOf } from "./errors.ts";

export function replaces(method: string | undefined): boolean {
  return method === "PUT" || method === "PATCH";
}

/** A body that the runtime does not repeat, unless it is empty. An empty Blob would go without a Content-Length. */
export function sentOnce(bytes: Uint8Array<ArrayBuffer>): BodyInit {
  return bytes.length > 0 ? new Blob([bytes]) : bytes;
}

/** Repeats a request once after a cut, as the runtime would, and calls `wasCut` before. */
export async function withSeenCuts(
  bytes: Uint8Array<ArrayBuffer>,
  send: (body: BodyInit) => Promise<Response>,
  wasCut: () => void,
): Promise<Response> {
  const body = sentOnce(bytes);
  try {
    return await send(body);
  } catch (error) {
    const reason = messageOf(Object(error).cause ?? error);
    if (!reason.includes("client error (SendRequest)")) throw error;
    wasCut();
    return await send(body);
  }
}

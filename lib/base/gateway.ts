// Pure: no I/O, no clock, no randomness.
/**
 * Tells which answers leave the outcome of a write unknown. No text decides that. The words of a mesh describe only the
 * last of its own attempts, and servers send a plain 503 after their own timeouts too.
 */

/**
 * Why a server may still apply a write. A repair is a repeat, and must not send a mail twice in each outage.
 *
 *   lost      a timeout, or a broken connection    a repair, also if the router only assumes that the target replaces
 *   gateway   a proxy's failure, or a 503          a repair only if the target surely replaces
 */
export type LateCause = "lost" | "gateway";

/** Linkerd answers with any status, and names itself only in this header. */
export const proxyErrorHeader = "l5d-proxy-error";

/** 520 and 524 are the 502 and 504 of Cloudflare. */
const gatewayStatuses: ReadonlySet<unknown> = new Set([
  502,
  503,
  504,
  520,
  524,
]);

export function isGatewayStatus(status: unknown): boolean {
  return gatewayStatuses.has(status);
}

/** The cause that counts for a call with several requests. */
export function graverCause(
  before: LateCause | undefined,
  next: LateCause = "lost",
): LateCause {
  return before === "lost" ? before : next;
}

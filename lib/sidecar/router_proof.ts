/** A sidecar without tokens has no file for its owner, so only a router may see its records. The router checks who asks. */
import { Code, ConveyorError } from "../base/errors.ts";
import { bearerOf } from "../net/access/access.ts";
import type { Guard } from "../net/access/guard.ts";
import { tokenKey } from "../net/access/tokens_file.ts";
import type { CallContext } from "../net/rpc/handler.ts";

export interface RouterProofs {
  readonly guard: Pick<Guard, "access" | "asksForOwner" | "dial">;
  /** Gives the id of the sidecar's lease, which routers without tokens send. */
  readonly leaseId: () => string;
}

/** Routers with tokens send the sidecar's secret. If the sidecar has their own token, they send that. */
export function requireRouter(
  { guard, leaseId }: RouterProofs,
  { metadata }: CallContext,
): void {
  if (!guard.asksForOwner) return;
  const token = bearerOf(metadata);
  const { bearerToken } = guard.dial;
  const own = typeof bearerToken === "function" ? bearerToken() : bearerToken;
  const isKnown = [leaseId(), own]
    .some((known) => known && tokenKey(known) === tokenKey(token));
  if (isKnown || guard.access.callerOfToken(token)?.role === "node") return;
  throw new ConveyorError(
    Code.PermissionDenied,
    "A sidecar without tokens shows its records only to its routers: ask a router. If a router has asked, give the sidecar --tokens-file",
  );
}

/** A sidecar without tokens has no file for its owner, so only a router may see its records. The router checks who asks. */
import type { Method } from "../../proto/service.ts";
import { Code, ConveyorError } from "../base/errors.ts";
import { bearerOf } from "../core/net/access/access.ts";
import type { Guard } from "../core/net/access/guard.ts";
import { answerWithoutWords } from "../core/net/access/answer_words.ts";
import { tokenKey } from "../core/net/access/tokens_file.ts";
import type { CallContext } from "../core/net/rpc/handler.ts";

export interface RouterProofs {
  readonly guard: Pick<Guard, "access" | "asksForOwner" | "dial">;
  /** Gives the id of the sidecar's lease, which routers without tokens send. */
  readonly leaseId: () => string;
}

/** Routers with tokens send the sidecar's secret. If the sidecar has their own token, they send that. */
function maySeeRecords(
  { guard, leaseId }: RouterProofs,
  { metadata }: CallContext,
): boolean {
  if (!guard.asksForOwner) return true;
  const token = bearerOf(metadata);
  const { bearerToken } = guard.dial;
  const own = typeof bearerToken === "function" ? bearerToken() : bearerToken;
  const isKnown = [leaseId(), own]
    .some((known) => known && tokenKey(known) === tokenKey(token));
  return isKnown || guard.access.callerOfToken(token)?.role === "node";
}

/** Only a router gets the own words of services, which can quote a record. */
export function answerFor<Answer>(
  proofs: RouterProofs,
  call: CallContext,
  method: Method,
  answer: Answer,
): Answer {
  return maySeeRecords(proofs, call)
    ? answer
    : answerWithoutWords(method, answer) as Answer;
}

export function requireRouter(proofs: RouterProofs, call: CallContext): void {
  if (maySeeRecords(proofs, call)) return;
  throw new ConveyorError(
    Code.PermissionDenied,
    "A sidecar without tokens shows its records only to its routers: ask a router. If a router has asked, give the sidecar --tokens-file",
  );
}

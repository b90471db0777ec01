/** Says who made a change: in the log of the router that took the call, and in the history. */
import { log, type LogFields } from "../../base/log.ts";
import type { CallContext } from "../../core/net/rpc/handler.ts";

/** Length of the author of a change. A longer one is cut. */
const authorCharsMax = 200;

/** Marks the calls by which `once` stores its own pipeline. They get no line. A call through a port always gets one. */
export const ownRunKey = "conveyor-own-run";

type Caller = Pick<CallContext, "peer" | "caller">;

/** Logs a change that has happened. `action` is the command of `ctl` for it: "offsets reset". */
export function audit(
  context: Caller & Partial<Pick<CallContext, "metadata">>,
  action: string,
  fields: LogFields,
): void {
  if (context.peer === "loopback" && context.metadata?.[ownRunKey]) return;
  log.info("Audit", { action, ...fields, by: authorOf(context) });
}

/** The name of the caller's token or certificate, and its address: "ci (10.0.0.7)". Never empty. */
export function authorOf({ peer, caller }: Caller): string {
  const address = peer.replace(/:\d+$/, "");
  const author = caller && address
    ? `${caller} (${address})`
    : caller || address || "unknown";
  return author.slice(0, authorCharsMax).toWellFormed();
}

/** Decides how the call of a function with `hosts` goes on. */
import type { Feed } from "../core/flow/ports.ts";
import type { CallOrder, CallState } from "./network_protocol.ts";

/** Only a caller with a `feed` sends unanswered records again at once, so only its requests may outlive their call. */
export function callOrder(
  { hasResults, hasRoom = false }: CallState,
  feed?: Feed,
  hasWaitingCalls = false,
): CallOrder {
  if (!feed || feed.isRated) {
    return { kind: hasResults ? "finish soon" : "go on" };
  }
  if (!feed.goesOn()) return { kind: "finish" };
  const hasMore = hasRoom && feed.takeMore();
  const isDue = hasResults || hasMore || hasRoom && hasWaitingCalls;
  return { kind: isDue ? "answer" : "go on", retry: feed.retry };
}

// Pure
/**
 * Decides what a router does that is no member yet. It joins if it finds a leader. Only the first
 * founder ever founds a cluster, and only if no founder has one: a majority is not enough, because
 * the founder that is missing may be the only one with the data.
 */
import type { GreetResponse } from "../../../proto/messages/cluster.ts";
import type { Greetings, Seat } from "./greeting.ts";

export type ArrivalStep =
  | { readonly kind: "join"; readonly leader: string }
  /** `runs` names the founders' starts. If it is the same twice, all were empty in between. */
  | { readonly kind: "found"; readonly runs: string }
  | { readonly kind: "wait"; readonly reason: string };

/** `heardFrom` is the address of a member of a cluster, if this start has ever known one. */
export function arrivalStep(
  { address, founders, run }: Pick<Seat, "address" | "founders" | "run">,
  heardFrom: string | undefined,
  greetings: Greetings,
): ArrivalStep {
  const answers = [...greetings].filter((
    each,
  ): each is [string, GreetResponse] => !(each[1] instanceof Error));
  const leader = answers.find(([, { leader }]) => leader !== "")?.[1].leader;
  if (leader !== undefined) return { kind: "join", leader };
  const member = answers.find(([, { nodeId }]) => nodeId > 0n)?.[0] ??
    heardFrom ?? answers.map(([, each]) => each.heardFrom).find(Boolean);
  if (member !== undefined) {
    return wait(
      `the router at ${member} belongs to a cluster that has no leader now. ` +
        'If a majority of its data directories is lost, run "conveyor recover" on a router that still has its data',
    );
  }
  for (const [url, greeting] of greetings) {
    if (greeting instanceof Error) {
      return wait(
        `the founder at ${url} must answer, because it may have the cluster's data: ${greeting.message}`,
      );
    }
    if (greeting.run === run) {
      return wait(
        `it is the founder at ${url}, but advertises ${address}. Write --advertise-addr as in --founders`,
      );
    }
    if (greeting.founders.join() !== founders.join()) {
      return wait(
        `the router at ${url} has other founders: ${greeting.founders.join()}. Give all routers the same list`,
      );
    }
  }
  return address === founders[0]
    ? { kind: "found", runs: answers.map(([, { run }]) => run).join() }
    : wait(`the first founder, at ${founders[0]}, has not begun the cluster`);
}

function wait(reason: string): ArrivalStep {
  return { kind: "wait", reason };
}

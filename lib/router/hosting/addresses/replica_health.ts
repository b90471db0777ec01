// Pure: no I/O, no clock, no randomness.
/**
 * Decides from the health checks which replicas get calls. A check that fails can mean a sick replica, or a proxy that
 * refuses all checks. The other replicas show which it is: a doubtful replica gets calls only if none of them passes.
 */
import type { ConveyorError } from "../../../base/errors.ts";

/** Unanswered checks in a row after which a healthy replica no longer keeps the doubtful ones out. */
export const missedChecksMax = 10;

/** An error means that the replica is not reached, or says NOT_SERVING. */
export type Verdict = "healthy" | "doubtful" | ConveyorError;

export interface Health {
  readonly verdict: Verdict;
  /** The checks since that verdict, for which the replica was too busy. */
  readonly missed: number;
}

interface Checked {
  readonly url: string;
  /** Undefined until its first check has ended. */
  readonly health?: Health;
}

/** A busy replica keeps its verdict, as a service with one thread cannot answer while it works. */
export function healthAfter(
  before: Health | undefined,
  check: Verdict | "busy",
): Health {
  if (check !== "busy") return { verdict: check, missed: 0 };
  const { verdict, missed } = before ??
    { verdict: "healthy", missed: Infinity };
  return { verdict, missed: missed + 1 };
}

/** True if the replica has passed a check lately. A replica that hangs must not keep the doubtful ones out. */
export function passes({ health }: Checked): boolean {
  return health?.verdict === "healthy" && health.missed <= missedChecksMax;
}

/** A name with both kinds of addresses usually has each server twice, so IPv6 counts only without IPv4. */
export function usable<T extends Checked>(replicas: readonly T[]): T[] {
  const checksWork = replicas.some(passes);
  const working = replicas.filter(({ health }) =>
    health && mayGetCalls(health.verdict, checksWork)
  );
  const v4 = working.filter(({ url }) => !url.includes("["));
  return v4.length > 0 ? v4 : working;
}

export function mayGetCalls(verdict: Verdict, checksWork: boolean): boolean {
  return verdict === "healthy" || verdict === "doubtful" && !checksWork;
}

// Pure: no I/O, no clock, no randomness.
/**
 * Decides when a host name is resolved again. One lookup can cost eight DNS queries, so a calm name is rarely asked.
 * Pods change in waves, and the name follows some seconds later. So if a replica fails at second 100, the lookups are
 * at 101, 102, 104, 108 and 116, and then at the usual distance.
 */

/** Longest time between two lookups of a name: without calls, with calls, and while no replica works. */
const resolveIdleMs = 30_000;
const resolveInUseMs = 10_000;
const resolveStuckMs = 2_000;

export interface NameState {
  readonly resolvedMs: number;
  /** When the addresses last changed, or a replica failed or recovered. */
  readonly changedMs: number;
  /** When a replica last had a call or a stream. */
  readonly calledMs: number;
  /** True if no replica gets calls, or if the last lookup has failed. */
  readonly isStuck: boolean;
}

export function nextLookupMs(
  { resolvedMs, changedMs, calledMs, isStuck }: NameState,
): number {
  const usualMs = calledMs >= resolvedMs ? resolveInUseMs : resolveIdleMs;
  const calmMs = Math.max(0, resolvedMs - changedMs);
  return resolvedMs + Math.min(calmMs, isStuck ? resolveStuckMs : usualMs);
}

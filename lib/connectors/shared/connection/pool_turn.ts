// Pure
/** Decides which call gets the next connection of a pool, so that slow stages cannot starve the others. */
import { poolSpareShare } from "./limits.ts";

/** What a pool knows about a stage. */
export interface Usage {
  /** The connections that it has now. */
  held: number;
  /** Grows with each connection that the pool hands out. */
  lastTurn: number;
  wasSlow: boolean;
}

export interface Turn<Call> {
  readonly call: Call;
  readonly isSpare: boolean;
}

/**
 * The stage with the fewest connections goes first, and of those the stage whose last turn is oldest.
 * `busy` counts the connections in use. Undefined if all calls must wait.
 */
export function nextTurn<Call extends { readonly usage: Usage }>(
  waiting: Iterable<Call>,
  busy: { readonly all: number; readonly spare: number },
  max: number,
): Turn<Call> | undefined {
  if (busy.all >= max) return undefined;
  const isSpare =
    busy.all - busy.spare >= max - Math.floor(max * poolSpareShare);
  let first: Call | undefined;
  for (const call of waiting) {
    const { held, lastTurn, wasSlow } = call.usage;
    if (isSpare && (held > 0 || wasSlow)) continue;
    const ahead = first?.usage;
    if (!ahead || (held - ahead.held || lastTurn - ahead.lastTurn) < 0) {
      first = call;
    }
  }
  return first && { call: first, isSpare };
}

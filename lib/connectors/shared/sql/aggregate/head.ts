// Pure: no I/O, no clock, no randomness.
/** The head is a table's row in `_conveyor_aggregates`. It says what the table's totals were made of. */
import { quote } from "../../../../base/errors.ts";
import type { KeyOrigins } from "../../contract/facts.ts";
import type { Definition } from "./definition.ts";

export interface Head {
  /** The `text` of a definition. */
  readonly definition: string;
  /** The JSON of all `KeyOrigins` of the counted keys. */
  readonly origins: string;
  /** The windows that end at this second or before are closed. It never falls. */
  readonly closed: number | null;
}

export const noOrigins: KeyOrigins = { sources: [], edges: [] };

export const rebuildAdvice =
  'Name another "table", or delete all rows of this one and send the records again';

export const noLedger: string =
  `it has rows, but no ledger of the counted events. ${rebuildAdvice}`;

/** The head of a table without rows. */
export function firstHead({ text }: Definition): Head {
  return { definition: text, origins: JSON.stringify(noOrigins), closed: null };
}

/** Why this sink must not add to a table that has rows. */
export function headConflict(
  head: Head | undefined,
  { text }: Definition,
  origins: KeyOrigins,
): string | undefined {
  if (!head?.definition) return noLedger;
  if (head.definition !== text) {
    return `it has the totals of another "aggregate": ${head.definition}. ${rebuildAdvice}`;
  }
  const counted: KeyOrigins = JSON.parse(head.origins);
  for (const kind of ["sources", "edges"] as const) {
    // A name that only comes, or only goes, changes no key.
    const gone = counted[kind].find((it) => !origins[kind].includes(it));
    const added = origins[kind].find((it) => !counted[kind].includes(it));
    if (gone === undefined || added === undefined) continue;
    return `it has counted the records of ${quote(gone)}. Those of ${
      quote(added)
    } have other idempotency keys, so an event could count twice. ` +
      'If no counted event can come again, set "id: idempotency_key" in "aggregate"';
  }
}

export function withOrigins(head: Head, origins: KeyOrigins): Head {
  const counted: KeyOrigins = JSON.parse(head.origins);
  const sources = [...new Set([...counted.sources, ...origins.sources])];
  const edges = [...new Set([...counted.edges, ...origins.edges])];
  return { ...head, origins: JSON.stringify({ sources, edges }) };
}

/** The head's `closed` at the second `now` of the database. */
export function closedAt(
  { closed }: Head,
  { window }: Definition,
  now: number,
): number | null {
  const afterMs = window?.close_after;
  if (afterMs === undefined) return closed;
  return Math.max(closed ?? -Infinity, Math.floor(now - afterMs / 1_000));
}

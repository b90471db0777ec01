// Pure: no I/O, no clock, no randomness.
/** Follows the rows of a table with an excluded column through `EXCHANGE PARTITION`, also by way of a third table. */
import type { Exclusions, Table } from "../../../../mirror/copy/exclusions.ts";
import {
  type Relative,
  relativeCheckOf,
} from "../../../../mirror/copy/relatives.ts";
import { nameKey } from "../../../names/table_patterns.ts";
import type { Alteration } from "../binlog/alteration.ts";
import type { CopyState, Rules } from "./copy_state.ts";

/** By the name of a table, which need not be selected: the tables with excluded columns whose rows it may have. */
export type Exchanges = { readonly [table: string]: readonly Relative[] };

/** A table that has got such rows is left out until the next look at the catalog. */
export function afterExchanges(
  state: CopyState,
  { exchanged = [], dropped = [], droppedSchema, moves }: Alteration,
): CopyState {
  if (!state.exclusions || !state.exchanges && exchanged.length === 0) {
    return state;
  }
  const all = new Map(Object.entries(state.exchanges ?? {}));
  const keys = exchanged.map(nameKey);
  const held = Object.values(state.exclusions).flatMap((it) => it.held)
    .filter(({ id }) =>
      id in state.tables && keys.includes(nameKey(state.tables[id]!))
    );
  const origins = [...held, ...keys.flatMap((key) => all.get(key) ?? [])]
    .map(({ id, schema, name }) => [id, { id, schema, name }] as const);
  let { tables } = state;
  for (const key of origins.length > 0 ? keys : []) {
    all.set(key, [...new Map(origins).values()]);
    const [id, seen] = Object.entries(tables).find(([, it]) =>
      nameKey(it) === key
    ) ?? [];
    if (seen) tables = { ...tables, [id!]: { ...seen, isLeftOut: true } };
  }
  for (const [from, to] of moves) {
    const moved = all.get(nameKey(from));
    all.delete(nameKey(from));
    if (moved) all.set(nameKey(to), moved);
  }
  for (const key of all.keys()) {
    const isGone = key.split("\0")[0] === droppedSchema ||
      dropped.some((it) => nameKey(it) === key);
    if (isGone) all.delete(key);
  }
  return {
    ...state,
    tables,
    exchanges: all.size > 0 ? Object.fromEntries(all) : undefined,
  };
}

/** Why tables must wait, by their ids. */
export function exchangeDoubts(
  { exchanges }: CopyState,
  exclusions: Exclusions,
  tables: readonly Table[],
  rules: Rules,
): [number, string][] {
  if (!exchanges) return [];
  const check = relativeCheckOf(exclusions, { ...rules, letters: "any" });
  return tables.flatMap((table) => {
    const doubt = check(table, table.streamed, exchanges[nameKey(table)] ?? []);
    return doubt ? [[table.id, doubt]] : [];
  });
}

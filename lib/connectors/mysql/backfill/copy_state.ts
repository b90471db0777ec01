// Pure: no I/O, no clock, no randomness.
/**
 * Follows tables and columns through the statements of the binlog. The server shows no identities, so the source
 * gives them. They are in the cursor, and so a change has the identities of its own time.
 */
import {
  type Exclusions,
  withoutPeers,
} from "../../shared/mirror/backfill/exclusions.ts";
import {
  copyAgain,
  copyOf,
  type CopyProgress,
  keeping,
} from "../../shared/mirror/backfill/progress.ts";
import type { TableName } from "../../shared/contract/contract.ts";
import {
  matcherOf,
  nameKey,
} from "../../shared/placeholders/table_patterns.ts";
import type { Alteration, ColumnChange } from "../binlog/alteration.ts";

/** The stored form. Later versions must read it. */
export interface CopyState extends CopyProgress<Seen> {
  readonly exclusions?: Exclusions | undefined;
  /** The entry of `exclude` that a table had before a rename, by its present name, which need not be selected. */
  readonly withheld?: Texts | undefined;
  /** The ids of tables that may have changed without records. They are queued when no copy runs, so that each copy ends. */
  readonly stale?: readonly number[] | undefined;
  /** Tables that refer to themselves, and whose copy may have left rows that a cascade has deleted. */
  readonly unswept?: readonly number[] | undefined;
  /** How often stale tables were queued. */
  readonly rounds?: number | undefined;
  /** The last requests that were taken. `requests.ts` has their names. */
  readonly taken?: Texts | undefined;
}

export type Texts = { readonly [name: string]: string };

export interface Seen extends TableName {
  /** Checksums of the columns and of the key at the last step. A statement since then clears the first. */
  readonly shape?: number | undefined;
  readonly key?: number | undefined;
  /** Only the columns that a statement has added or renamed. Another one has its name as its id. */
  readonly columns?: readonly ColumnNote[] | undefined;
  /** For a table with an excluded column: the ids of all its columns, the oldest first. */
  readonly order?: readonly string[] | undefined;
  readonly isLeftOut?: true | undefined;
  /** A key had a zero date, which would be NULL. The table is left out until a request of `recopy`. */
  readonly hasZeroKey?: true | undefined;
  /** The same for a table that is too large to do without a key. */
  readonly isTooLarge?: true | undefined;
  /** One of its `textKeys` has had a text that is not plain, since the last request of `recopy`. */
  readonly hasOddText?: true | undefined;
  readonly hasCascade?: true | undefined;
}

export interface ColumnNote {
  /** In lower case, because the server ignores the case of columns. */
  readonly name: string;
  readonly id: string;
  readonly fill?: string | undefined;
  readonly isFlag?: true;
  /** The entry of `exclude_columns` that an earlier name has matched. */
  readonly hiddenBy?: string | undefined;
}

export interface Rules {
  readonly isSelected: (table: TableName) => boolean;
  /** True if the server ignores the case of the names of tables. */
  readonly foldsCase?: boolean;
  readonly takesKeyless?: boolean;
  readonly tables?: readonly string[] | undefined;
  readonly exclude?: readonly string[] | undefined;
  readonly exclude_columns?: readonly string[] | undefined;
  readonly include_columns?: readonly string[] | undefined;
}

const idsByName = new WeakMap<object, ReadonlyMap<string, number>>();

export function idOf(
  { tables }: CopyState,
  table: TableName,
): number | undefined {
  if (!idsByName.has(tables)) {
    idsByName.set(
      tables,
      new Map(
        Object.entries(tables).map(([id, it]) => [nameKey(it), Number(id)]),
      ),
    );
  }
  return idsByName.get(tables)!.get(nameKey(table));
}

export function noteOf({ columns = [] }: Seen, column: string): ColumnNote {
  const name = column.toLowerCase();
  return columns.find((it) => it.name === name) ??
    { name, id: columns.some(({ id }) => id === name) ? `${name}@` : name };
}

export function withSeen(
  state: CopyState,
  id: number,
  change: Partial<Seen>,
): CopyState {
  return {
    ...state,
    tables: { ...state.tables, [id]: { ...state.tables[id]!, ...change } },
  };
}

/** A table that is left out would hold up the queue. It is queued when it comes back. */
export function withoutLeftOut(state: CopyState): CopyState {
  const { tables } = state;
  return keeping(
    state,
    ({ table }) => table in tables && !tables[table]!.isLeftOut,
  );
}

/** The entry of `exclude` that an earlier name of the table has matched. */
export function withheldBy(
  { withheld }: CopyState,
  table: TableName,
  rules: Rules,
): string | undefined {
  return withheld?.[foldedKey(table, rules)];
}

function foldedKey(table: TableName, { foldsCase }: Rules): string {
  return foldsCase ? nameKey(table).toLowerCase() : nameKey(table);
}

/** Forgets the names that no table has any more. */
function released(
  state: CopyState,
  isGone: (key: string) => boolean,
): CopyState {
  const entries = Object.entries(state.withheld ?? {}).filter(([key]) =>
    !isGone(key)
  );
  return state.withheld
    ? { ...state, withheld: Object.fromEntries(entries) }
    : state;
}

/** `tag` makes the ids of new columns unique. */
export function afterStatement(
  before: CopyState,
  {
    rewritten,
    dropped = [],
    droppedSchema,
    table,
    columns,
    moves,
    movesPartition,
  }: Alteration,
  tag: string,
  rules: Rules,
): CopyState {
  const emptied = Object.values(before.tables).filter(({ schema }) =>
    schema === droppedSchema
  );
  let state = [...rewritten, ...emptied].flatMap((it) => idOf(before, it) ?? [])
    .reduce(copyAgain, before);
  state = released(
    state,
    (key) =>
      key.split("\0")[0] === droppedSchema ||
      dropped.some((it) => foldedKey(it, rules) === key),
  );
  if (movesPartition && state.exclusions) {
    const ids = rewritten.flatMap((it) => idOf(before, it) ?? []);
    state = { ...state, exclusions: withoutPeers(state.exclusions, ids) };
  }
  const id = table && idOf(state, table);
  if (id && columns.length > 0) {
    state = withSeen(state, id, {
      shape: undefined,
      columns: notesAfter(state.tables[id]!, columns, tag, rules),
    });
    if (columns.some(({ from }) => from)) state = restarted(state, id);
  }
  return moves.length > 0 ? afterMoves(state, moves, rules) : state;
}

function notesAfter(
  seen: Seen,
  changes: readonly ColumnChange[],
  tag: string,
  rules: Rules,
): ColumnNote[] {
  const gone = new Set(
    changes.flatMap(({ from, to }) => [from?.toLowerCase(), to?.toLowerCase()]),
  );
  return [
    ...seen.columns?.filter(({ name }) => !gone.has(name)) ?? [],
    ...changes.flatMap(({ from, to, fill, isFlag }): ColumnNote[] => {
      const name = to?.toLowerCase();
      if (name === undefined) return [];
      if (from === undefined) {
        return [{ name, id: `${name}@${tag}`, fill, ...isFlag && { isFlag } }];
      }
      const note = noteOf(seen, from);
      const hiddenBy = rules.exclude_columns?.find((it) =>
        matcherOf([it], "any")(seen.schema, seen.name, from)
      );
      return [{ ...note, name, hiddenBy: hiddenBy ?? note.hiddenBy }];
    }),
  ];
}

/**
 * A table that takes the name of a mirrored one replaces its rows, as in the swap of gh-ost. So the copy keeps its
 * place at the target, with its indexes and views. Another renamed table keeps its identity.
 */
function afterMoves(
  before: CopyState,
  moves: Alteration["moves"],
  rules: Rules,
): CopyState {
  const net = new Map<string, readonly [TableName, TableName]>();
  for (const [from, to] of moves) {
    const [first = from] = net.get(nameKey(from)) ?? [];
    net.delete(nameKey(from));
    net.set(nameKey(to), [first, to]);
  }
  let state = released(
    before,
    (key) => moves.some(([from]) => foldedKey(from, rules) === key),
  );
  for (const [from, to] of net.values()) {
    const id = idOf(before, from), replaced = idOf(before, to);
    if (replaced) {
      state = copyAgain(
        withSeen(state, replaced, { shape: undefined }),
        replaced,
      );
    }
    if (id && !replaced && !net.has(nameKey(from)) && rules.isSelected(to)) {
      state = restarted(withSeen(state, id, { ...to, shape: undefined }), id);
    } else if (id) state = copyAgain(state, id);
    const pattern = withheldBy(before, from, rules) ??
      rules.exclude?.find((it) =>
        !id &&
        matcherOf([it], rules.foldsCase ? "any" : "exact")(
          from.schema,
          from.name,
        )
      );
    if (pattern && !replaced) {
      state = {
        ...state,
        withheld: { ...state.withheld, [foldedKey(to, rules)]: pattern },
      };
    }
  }
  return state;
}

/** A target tracks a running copy by its names, so they must stay. */
function restarted(state: CopyState, id: number): CopyState {
  return copyOf(state, id) ? copyAgain(state, id) : state;
}

/** What a mirror remembers at the target about one table. It is written in the transaction of each migration. */
import { type Queries, textParameter } from "../database.ts";
import type { Claim } from "./ledger.ts";

/** The stored form, in `conveyor.table_states`. Later versions must read it. */
export interface TableState {
  /** The source's rules. The mirror relaxes only these, and none that the target's owner has added. */
  readonly constraints: readonly {
    readonly id: string;
    readonly name: string;
  }[];
  readonly required: readonly string[];
  readonly domains: readonly string[];
  readonly triggers: readonly string[];
  readonly hasPartitions: boolean;
  /** True if the table was copied without a stored state. It has lost no rule then, and its users may rely on the rules. */
  readonly isInherited: boolean;
  /** True if the table was there before the mirror. */
  readonly isAdopted: boolean;
  /** Set when the mirror takes a table. A stored state can lack it, and then a cutover changes no type of the table. */
  readonly isRecent?: boolean;
  /** The columns that the mirror has added to an adopted table. A stored state can lack them. */
  readonly added?: readonly string[];
  /** The columns that a function fills. */
  readonly fields: readonly string[];
  /** The earlier names of columns, each with the present one. */
  readonly renamed: readonly (readonly [from: string, to: string])[];
  /** With "due", changes are skipped until a copy begins. With "running", they go into the next table. */
  readonly rebuild: "due" | "running" | null;
  /** The columns that get the source's type in the next table, also if their own would hold the values. */
  readonly retyped: readonly string[];
  /**
   * The type that each column had at the source at the last notice. If the target has a type that does not
   * hold it, the target's owner has chosen that one. Null for an inherited table before its next notice.
   */
  readonly types:
    | readonly (readonly [name: string, type: string, declared?: string])[]
    | null;
  /** The options with which the table was copied, as `fittingText` gives them. */
  readonly fitting?: string | undefined;
}

export const newState: TableState = {
  isRecent: true,
  constraints: [],
  required: [],
  domains: [],
  triggers: [],
  hasPartitions: false,
  isInherited: false,
  isAdopted: false,
  fields: [],
  renamed: [],
  rebuild: null,
  retyped: [],
  types: [],
};

export async function stateOf(
  sql: Queries,
  claim: Claim,
): Promise<TableState> {
  const [row] = await sql`select state from conveyor.table_states where id = ${
    textParameter(sql, `${claim.id}`)
  }::int`;
  return stateFrom(row?.state, claim);
}

export function stateFrom(
  stored: Partial<TableState> | null | undefined,
  { since }: Claim,
): TableState {
  const isInherited = since !== null, types = isInherited ? null : [];
  const isRecent = !stored && !isInherited;
  return { ...newState, types, isRecent, ...stored ?? { isInherited } };
}

export async function saveState(
  sql: Queries,
  { id }: Claim,
  state: TableState,
): Promise<void> {
  await sql`
    insert into conveyor.table_states values (${id}, ${
      JSON.stringify(state)
    }::text::jsonb)
    on conflict (id) do update set state = excluded.state`;
}

export function withColumnAdded(state: TableState, name: string): TableState {
  if (!state.isAdopted) return state;
  return { ...state, added: including(state.added ?? [], name) };
}

export function withColumnRenamed(
  state: TableState,
  from: string,
  to: string,
): TableState {
  const follow = (name: string): string => name === from ? to : name;
  const earlier = state.renamed.filter(([old]) => old !== from && old !== to);
  return {
    ...state,
    required: state.required.map(follow),
    retyped: state.retyped.map(follow),
    ...state.added && { added: including([], ...state.added.map(follow)) },
    types: state.types?.filter(([name]) => name !== to)
      .map(([name, ...types]) => [follow(name), ...types] as const) ?? null,
    // A function still writes its field under the old name.
    fields: state.fields.filter((name) => name !== from && name !== to),
    renamed: [
      ...earlier.map(([old, now]) => [old, follow(now)] as const),
      [from, to],
    ],
  };
}

/** Adds the names that the list lacks. */
export function including(
  list: readonly string[],
  ...names: readonly string[]
): string[] {
  return [...new Set([...list, ...names])];
}

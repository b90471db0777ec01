/**
 * Carries the requests of `recopy`, `--repair` and mirrors to the source, through the memory of its stage. Each
 * table has its own texts there, so that no writer removes the request of another. One more text changes with each
 * request, and only that one is polled. The cursor says which requests were taken.
 */
import { namedTables } from "../../shared/mirror/backfill/operator.ts";
import {
  copyEach,
  type Key,
  readAgain,
} from "../../shared/mirror/backfill/progress.ts";
import { againKeysMax } from "../../shared/mirror/limits.ts";
import type {
  Recopy,
  StageContext,
  StageMemory,
  TableName,
} from "../../shared/contract/contract.ts";
import { digest } from "../../shared/contract/digest.ts";
import { nameKey } from "../../shared/placeholders/table_patterns.ts";
import { type CopyState, withSeen } from "./copy_state.ts";

/** Characters of the keys of one request. With more, the table is copied again. */
const mysqlRequestCharsMax = 100_000;

/** The stored forms. Later versions must read them. */
const bellName = "requests", allName = "copy-all";
type Request = readonly [token: string, keys?: readonly Key[]];

/** A mirror names a table by its id, and an operator by its name. */
function nameOf(kind: "copy" | "rows", table: number | TableName): string {
  const subject = typeof table === "number" ? `${table}` : nameKey(table);
  return `${kind}-${digest([subject]).slice(0, 16)}`;
}

/** Returns the names of the tables, which are among `all`. */
export async function request(
  all: readonly TableName[],
  stage: StageContext,
  { tables: patterns, table, keys }: Recopy,
): Promise<readonly string[]> {
  const chosen = table
    ? all.filter((it) => nameKey(it) === nameKey(table))
    : namedTables(all, patterns, stage, "exact");
  const isWhole = !keys || keys.length > againKeysMax ||
    JSON.stringify(keys).length > mysqlRequestCharsMax;
  const names = isWhole && !table && patterns.length === 0
    ? [allName]
    : (table?.id ? [Number(table.id)] : chosen).map((it) =>
      nameOf(isWhole ? "copy" : "rows", it)
    );
  const token = crypto.randomUUID().slice(-12);
  const text = JSON.stringify(
    (isWhole ? [token] : [token, keys]) satisfies Request,
  );
  for (const name of names) await stage.memory?.save(name, text);
  await stage.memory?.save(bellName, token);
  return [...new Set(chosen.map(({ schema, name }) => `${schema}.${name}`))];
}

export async function hasRequests(
  memory: StageMemory | undefined,
  { taken }: CopyState,
): Promise<boolean> {
  return await memory?.load(bellName) !== taken?.[bellName];
}

/** Adds each table to `toAnnounce` whose notice is asked for. */
export async function takeRequests(
  memory: StageMemory,
  before: CopyState,
  toAnnounce: Set<number>,
): Promise<CopyState> {
  const taken: Record<string, string> = {
    [bellName]: await memory.load(bellName) ?? "",
  };
  let state = before;
  const take = async (name: string, id?: number): Promise<void> => {
    const [token, keys]: Partial<Request> = JSON.parse(
      await memory.load(name) ?? "[]",
    );
    if (!token || (taken[name] = token) === before.taken?.[name]) return;
    if (id === undefined) {
      state = recopied(state, Object.keys(state.tables).map(Number));
    } else if (!keys) state = recopied(state, [id]);
    else if (keys.length > 0) state = readAgain(state, id, keys);
    else toAnnounce.add(id);
  };
  await take(allName);
  for (const [text, seen] of Object.entries(before.tables)) {
    const id = Number(text);
    await Promise.all(
      [id, seen].flatMap((
        it,
      ) => [take(nameOf("copy", it), id), take(nameOf("rows", it), id)]),
    );
  }
  return { ...state, taken };
}

function recopied(before: CopyState, ids: readonly number[]): CopyState {
  let state = before;
  for (const id of ids) {
    for (const mark of ["hasZeroKey", "isTooLarge", "hasOddText"] as const) {
      if (state.tables[id]![mark]) {
        state = withSeen(state, id, { [mark]: undefined });
      }
    }
  }
  return copyEach(state, ids);
}

// Pure
/** Finds the sequences that the switch would not set, and reads the user's `--sequence` for them. */
import type { TableName } from "../../../shared/contract/contract.ts";
import { isLeftOut, shellFlags } from "../../../shared/cutover/leave_out.ts";
import type { Obstacle } from "../../../shared/cutover/move.ts";
import { quotedName } from "../schema/sql_text.ts";
import { pathOf } from "./names.ts";
import { type Filled, type Scene, type Thing, unwaived } from "./types.ts";

/** A sequence, or a column of numbers in a filled table. */
export interface Named extends TableName {
  readonly column?: string | null;
}

export interface Draw {
  readonly sequence: TableName;
  readonly table: TableName;
  readonly column: string;
}

/** Each flag is "users_seq=users.id". Both sides can have a schema, and `*` stands for any text. */
export function namedDraws(
  flags: readonly string[],
  all: readonly Named[],
): { draws: Draw[]; obstacles: Obstacle[] } {
  const draws: Draw[] = [], obstacles: Obstacle[] = [];
  const matching = (pattern: string, isColumn: boolean) =>
    all.filter(({ schema, name, column }) => {
      const label = isColumn ? `${name}.${column}` : name;
      return isColumn === Boolean(column) &&
        [label, `${schema}.${label}`].some((it) => isLeftOut([pattern], it));
    });
  for (const flag of flags) {
    const [left = "", right = ""] = flag.replaceAll('"', "").split(/=(.*)/s);
    const sequences = matching(left, false), columns = matching(right, true);
    const reason = !right
      ? "It must have the form SEQUENCE=TABLE.COLUMN"
      : sequences.length === 0
      ? `The target has no sequence ${left}`
      : columns.length === 0 &&
        `The mirror fills no column of numbers ${right} at the target`;
    if (reason) obstacles.push({ object: `--sequence ${flag}`, reason });
    for (const sequence of sequences) {
      for (const { column, ...table } of columns) {
        draws.push({ sequence, table, column: column! });
      }
    }
  }
  return { draws, obstacles };
}

/** From PostgreSQL, the source lacks such a sequence too. */
export function missingSequences(scene: Scene): Obstacle[] {
  const { target, source, filled } = scene;
  const tables = source ? [] : target.things.filter((it) => filled.has(it.key));
  const obstacles = tables.flatMap(({ calls = [], ...table }) =>
    calls.filter(({ sequence }) => !sequence).map((call) => {
      const parts = [call.schema ?? table.schema, call.name];
      const sql = parts.map(quotedName).join(".");
      return {
        object: `sequence ${parts.join(".")}`,
        reason: `A default of ${table.sql} names it, and the target lacks it`,
        statement:
          `CREATE SEQUENCE IF NOT EXISTS ${sql}; ALTER SEQUENCE ${sql} OWNER TO ${
            quotedName(table.owner)
          };`,
      };
    })
  );
  return unwaived(scene, obstacles);
}

/** A move from PostgreSQL sets each sequence that the application knows. */
export function unsetSequences(scene: Scene): Obstacle[] {
  const { target, source, filled, set } = scene;
  if (source) return [];
  const tables = target.things.filter(({ key }) => filled.has(key));
  const names = new Set(tables.map(({ sql }) => sql));
  // A superuser also owns what is not the application's.
  const owners = [target.user, ...target.logins.map(({ actsAs }) => actsAs)]
    .filter((it) => it !== target.user || !target.isSuperuser);
  const schemas = new Set(tables.map(({ schema }) => schema));
  const isCallable = ({ schema, rights }: Thing) =>
    target.logins.some((it) =>
      pathOf(it).includes(schema) && rights[it.name]!.includes("USAGE")
    );
  const obstacles = target.things.flatMap((it) => {
    if (it.kind !== "sequence" || set.has(it.sql)) return [];
    const table = it.tables!.find((name) => names.has(name));
    const isLoose = it.tables!.length === 0 &&
      (schemas.has(it.schema) || owners.includes(it.owner) || isCallable(it));
    if (!table && !isLoose) return [];
    const flag = `${it.schema}.${it.name}=${guess(it, [...filled.values()])}`;
    const why = table
      ? `${table} makes no plain numbers of it`
      : "no default names it";
    return {
      object: it.key,
      reason:
        `The switch cannot set it, because ${why}. Set it yourself, or name each column that gets its numbers: ${
          shellFlags("sequence", [flag])
        }`,
    };
  });
  return unwaived(scene, obstacles);
}

/** Frameworks name a sequence after its table. */
function guess(sequence: Thing, filled: readonly Filled[]): string {
  const name = sequence.name.toLowerCase();
  const found = filled.flatMap((table) =>
    table.columns.filter((column) =>
      name === `${table.name}_${column}_seq`.toLowerCase() ||
      name === `${table.name}_seq`.toLowerCase() && `${table.key}` === column
    ).map((column) => `${table.name}.${column}`)
  );
  return found[0] ?? "TABLE.COLUMN";
}

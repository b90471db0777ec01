/**
 * Finds the rows that would break a constraint at the target. It asks the source, because the target can lack a
 * parent while the mirror copies a table again.
 */
import { isDate } from "../../changed_values.ts";
import type { Obstacle } from "../../../shared/cutover/move.ts";
import { nameKey } from "../../../shared/placeholders/table_patterns.ts";
import { type Connection, quoted } from "../../connection.ts";
import { columnsOf } from "./key_parts.ts";
import type { ColumnPair, TablePair } from "./types.ts";

/** Rows that `cutover` names for each constraint that they break. */
const mysqlBrokenRowsMax = 10;

/** `clauses` follow FROM, and select the rows `c` of `table` that break the constraint `object`. */
interface Search {
  readonly object: string;
  readonly table: TablePair;
  readonly columns: readonly string[];
  readonly clauses: string;
  readonly words: string;
}

export async function brokenRows(
  db: Connection,
  tables: ReadonlyMap<string, TablePair>,
  leaveOut: readonly string[],
): Promise<Obstacle[]> {
  const searches = [...tables.values()]
    .flatMap((it) => [...zeroDates(it), ...orphans(it, tables)])
    .filter(({ object }) => !leaveOut.includes(object));
  if (searches.length === 0) return [];
  const [, ...answers] = await db.lists<string[][]>(
    ["do 0", ...searches.map(queryOf)].join(";"),
  );
  return searches.flatMap(({ object, words }, n) => {
    const rows = answers[n]!.map((row) => row.join(", "));
    if (rows.length > mysqlBrokenRowsMax) rows[mysqlBrokenRowsMax] = "and more";
    return rows.length > 0
      ? { object, reason: [words, ...rows].join("\n  ") }
      : [];
  });
}

function queryOf({ table, columns, clauses }: Search): string {
  const shown = [...new Set([...table.key, ...columns])].map((name) => {
    const { type } = table.columns.get(name.toLowerCase())!.source,
      sql = `c.${quoted(name)}`;
    const value = /binary|blob/.test(type)
      ? `'0x', hex(${sql})`
      : `convert(${sql} using utf8mb4)`;
    return `concat(_utf8mb4 x'${
      new TextEncoder().encode(name).toHex()
    }', ' = ', ${value})`;
  });
  const { schema, name } = table.source;
  return `select ${shown} from ${quoted(schema, name)} c ${clauses} limit ${
    mysqlBrokenRowsMax + 1
  }`;
}

/** A column that has got NOT NULL from a cutover has no such row. */
function zeroDates(table: TablePair): Search[] {
  const { isAdopted } = table.target;
  return [...table.columns.values()].filter(({ source, planned, target }) =>
    isDate(source) &&
    (isAdopted ? target.isNotNull : planned.isRequired && !target.isNotNull)
  ).map(({ source: { name } }) => {
    const date = `c.${quoted(name)}`;
    return {
      ...{ table, object: `not null ${table.label}.${name}`, columns: [name] },
      clauses:
        `where cast(${date} as char) is not null and not coalesce(day(${date}) between 1 and day(last_day(${date})), 0)`,
      words:
        "These rows have a date that no calendar has, which is NULL at the target:",
    };
  });
}

/** Finds the orphans of each foreign key, also of a key that only the source has. */
function orphans(
  table: TablePair,
  tables: ReadonlyMap<string, TablePair>,
): Search[] {
  const ofSource = table.source.keys.flatMap((key) => {
    const parent = tables.get(nameKey(key.parent));
    return search(
      table,
      key.name,
      parent,
      columnsOf(table, key.columns),
      parent && columnsOf(parent, key.referenced),
    );
  });
  const ofTarget = table.target.keys.flatMap(({ name, definition }) => {
    const [, own, sql, referenced] = /\((.*?)\) REFERENCES (.*?)\((.*?)\)/s
      .exec(definition)!;
    const parent = tables.values().find((it) => it.target.sql === sql);
    const named = (pair: TablePair, list: string) =>
      columnsOf(
        pair,
        list.split(", ").map((sql) =>
          pair.columns.values().find((it) => it.target.sql === sql)?.source
            .name ?? ""
        ),
      );
    return search(
      table,
      name,
      parent,
      named(table, own!),
      parent && named(parent, referenced!),
    );
  });
  return [
    ...ofTarget,
    ...ofSource.filter((it) =>
      !ofTarget.some(({ clauses }) => clauses === it.clauses)
    ),
  ];
}

/** MySQL also takes a parent whose text differs in letter case or in spaces at its end. */
function search(
  table: TablePair,
  key: string,
  parent?: TablePair,
  own?: ColumnPair[],
  referenced?: ColumnPair[],
): Search[] {
  if (!parent || !own || !referenced) return [];
  const columns = own.map(({ source }) => source.name),
    { schema, name } = parent.source;
  const equal = own.flatMap(({ source }, n) => {
    const sides = [
      `c.${quoted(source.name)}`,
      `p.${quoted(referenced[n]!.source.name)}`,
    ];
    const exact = sides.map((it) => `hex(convert(${it} using utf8mb4))`);
    return [sides, ...source.type.endsWith("char") ? [exact] : []].map((it) =>
      it.join(" = ")
    );
  });
  const isMissing = `p.${quoted(referenced[0]!.source.name)} is null`;
  return [{
    ...{ table, object: `foreign key ${table.label}.${key}`, columns },
    // MariaDB would cache the answer of a subquery for all texts that its collation takes as equal.
    clauses:
      `left join ${quoted(schema, name)} p on ${
        equal.join(" and ")
      } where ${isMissing}` +
      columns.map((it) => ` and c.${quoted(it)} is not null`).join(""),
    words:
      `These rows have no parent with exactly their value in ${parent.label}:`,
  }];
}

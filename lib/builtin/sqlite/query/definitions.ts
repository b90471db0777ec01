/**
 * Reads the definition of a table. SQLite does not enforce a declared type, so the values must prove it.
 *
 *   NUMERIC(10,2) with 0.99 and 12     numeric(10,2)
 *   NUMERIC(10,2) with 0.999           numeric, and the run names the column
 *   NUMERIC(10,2) with 'n/a'           no type: the values decide, and the run names the column
 *   DATETIME with '2026-01-31 13:45'   timestamp without time zone
 */
import type {
  DefinedColumn,
  ForeignKey,
  Index,
  LeftOutKind,
  TableDefinition,
} from "../../../connector/table_definition.ts";
import { identifier } from "../../../sql/clauses.ts";
import type { ListedTable } from "../../../sql/query/dialect.ts";
import { sqliteFamily } from "../column_types.ts";
import type { Database } from "../database.ts";
import { dependentsOf } from "../recreate.ts";
import { definitionsOf, masked } from "../replace/draft_sql.ts";
import {
  affinityOf,
  type ColumnInfo,
  readLayout,
  tableSqlOf,
} from "../table.ts";

/** A type, and the condition for each of its values `v`. */
type Candidate = readonly [type: string, fits: string];

export function definitionOf(
  database: Database,
  { name: table, key }: ListedTable,
): TableDefinition {
  const sql = tableSqlOf(database, table), isOwn = /^create table/i.test(sql);
  const texts = isOwn ? definitionsOf(sql).map(masked) : [];
  const infos = database.all<ColumnInfo>(
    "select * from pragma_table_xinfo(?) where hidden <> 1",
    table,
  );
  const id = readLayout(database, table)!.columns.find((it) => it.isIdentity);
  const [last] = /\bautoincrement\b/i.test(`${texts}`)
    ? database.all<{ seq: bigint }>(
      "select coalesce(max(seq), 0) as seq from sqlite_sequence where name = ?",
      table,
    )
    : [];
  const leftOut: [LeftOutKind, string][] = [];
  const columns = infos.map((info, n): DefinedColumn => {
    const { name, dflt_value: given, hidden } = info, text = texts[n] ?? "";
    const collation = /\bcollate\s+(nocase|rtrim)\b/i.exec(text)?.[1]
      ?.toUpperCase();
    const typed = typesOf(database, table, info, collation);
    const plain = given === null ? undefined : plainDefault(given, info.type);
    if (given !== null && !plain && !/^null$/i.test(given)) {
      leftOut.push(["default", name]);
    }
    if (hidden) leftOut.push(["generated", name]);
    if (/\bcheck\b/i.test(text)) leftOut.push(["check", name]);
    return {
      ...{ name, ...typed, default: plain },
      ignoresCase: collation === "NOCASE",
      isRequired: info.notnull !== 0n && !key.includes(name),
      next: name === id?.name ? `${(last?.seq ?? 0n) + 1n}` : undefined,
    };
  });
  if (texts.slice(infos.length).some((it) => /\bcheck\b/i.test(it))) {
    leftOut.push(["check", ""]);
  }
  const indexes = indexesOf(database, table);
  for (const { name, isPlain } of indexes) {
    if (!isPlain) leftOut.push(["index", name]);
  }
  for (const { type, name } of dependentsOf(database, table)) {
    if (type === "trigger") leftOut.push([type, name]);
  }
  return {
    ...{ family: sqliteFamily, columns, leftOut },
    indexes: indexes.filter(({ isPlain }) => isPlain),
    keys: keysOf(database, table, /\binitially\s+deferred\b/i.test(`${texts}`)),
  };
}

function typesOf(
  database: Database,
  table: string,
  { name, type: shown }: ColumnInfo,
  collation: string | undefined,
): Pick<DefinedColumn, "shown" | "own" | "type" | "isLoose"> {
  if (!/^(?!any$)\w[\w ]*(\([\d, ]+\))?$/i.test(shown)) return { shown };
  const affinity = affinityOf(shown),
    candidates = candidatesFor(shown, collation);
  // A record could not bring these values back into a column of this type.
  const isKept = affinity === "blob" || affinity === "text"
    ? `typeof(v) = '${affinity}'`
    : "typeof(v) <> 'blob' and v not in ('', 9e999, -9e999)";
  const tests = [isKept, ...candidates.map(([, fits]) => fits)];
  const [found] = database.all<Record<string, bigint | null>>(
    `select ${tests.map((test, n) => `min(coalesce(${test}, 0)) as c${n}`)}
    from (select ${identifier(name)} as v from main.${
      identifier(table)
    }) where v is not null`,
  );
  const [keeps, ...fit] = tests.map((_, n) => found![`c${n}`] !== 0n);
  const type = candidates[fit.indexOf(true)]?.[0];
  return {
    ...{ shown, type },
    own: keeps ? shown + (collation ? ` COLLATE ${collation}` : "") : undefined,
    isLoose: !keeps || fit[0] === false && !type?.startsWith("timestamp with "),
  };
}

const digits = (form: string): string => form.replaceAll("9", "[0-9]");
const isText = "typeof(v) = 'text'";
const isNumber =
  "typeof(v) in ('integer', 'real') and v not in (9e999, -9e999)";
const isDay =
  `${isText} and v >= '0001' and date(substr(v, 1, 10), '+0 days') = substr(v, 1, 10)`;
const isMoment =
  `${isDay} and julianday(v) and substr(v, 12, 2) < '24' and v not glob '${
    digits("*.9999999*")
  }'`;
const hasZone = "substr(v, 12) glob '*[Zz+-]*'";

/** The nearest type is first. A type that is unknown here has none. */
function candidatesFor(
  declared: string,
  collation: string | undefined,
): readonly Candidate[] {
  const [size, scale = 0] = declared.match(/(?<=[(, ])\d+/g)?.map(Number) ?? [];
  const affinity = affinityOf(declared);
  if (/^bool/i.test(declared)) return [["boolean", "v in (0, 1)"]];
  if (/^(datetime|timestamp)/i.test(declared)) {
    return [
      ["timestamp without time zone", `${isMoment} and not ${hasZone}`],
      ["timestamp with time zone", `${isMoment} and ${hasZone}`],
    ];
  }
  if (/^date$/i.test(declared)) {
    return [["date", `${isDay} and length(v) = 10`]];
  }
  if (/^time$/i.test(declared)) {
    return [[
      "time without time zone",
      `${isText} and v < '24' and time(v) = v`,
    ]];
  }
  if (/^(numeric|decimal)/i.test(declared)) {
    const fits = `${isNumber} and abs(v + 0.0) < 1e${
      size! - scale
    } and (typeof(v) = 'integer' or round(v, ${scale}) = v)`;
    const sized = size && size <= 1000 && scale <= size;
    return [...sized ? [[`numeric(${size},${scale})`, fits] as const] : [], [
      "numeric",
      isNumber,
    ]];
  }
  if (affinity === "text") {
    const name = collation === "RTRIM" ? "character" : "character varying";
    const sized = size && size <= 10_000_000;
    return [
      ...sized
        ? [[`${name}(${size})`, `${isText} and length(v) <= ${size}`] as const]
        : [],
      ["text", isText],
    ];
  }
  const type = {
    integer: "bigint",
    real: "double precision",
    blob: "bytea",
    numeric: "",
  }[affinity];
  return type ? [[type, `typeof(v) = '${affinity}'`]] : [];
}

/** Undefined for an expression. SQLite also reads a name in double quotes as a text. */
function plainDefault(sql: string, declared: string): DefinedColumn["default"] {
  const ofDay = /^date$/i.test(declared) ? "|current_date" : "";
  if (
    new RegExp(`^(current_timestamp|datetime\\('now'\\)${ofDay})$`, "i").test(
      sql,
    )
  ) return "now";
  if (/^(true|false)$/i.test(sql)) return { text: /^t/i.test(sql) ? "1" : "0" };
  if (/^[+-]?\d*\.?\d+(e[+-]?\d+)?$/i.test(sql)) return { text: sql };
  if (/^x'\w*'$/i.test(sql)) return { text: `\\x${sql.slice(2, -1)}` };
  const [, mark, text] = /^(['"])((?:(?!\1).|\1\1)*)\1$/s.exec(sql) ?? [];
  return mark ? { text: text!.replaceAll(mark + mark, mark) } : undefined;
}

function indexesOf(database: Database, table: string): readonly Index[] {
  return database.all<{ json: string }>(
    `select json_object('name', iif(origin = 'c', i.name, ''), 'isUnique', json(iif("unique", 'true', 'false')),
      'isPlain', not partial and min(cid) >= 0 and (origin <> 'c' or
        not (select sql like '%collate%' from sqlite_schema where name = i.name)),
      'parts', json_group_array(json_object('column', p.name, 'prefix', 0, 'isDescending', "desc") order by seqno)) as json
    from pragma_index_list(?) as i, pragma_index_xinfo(i.name) as p
    where origin <> 'pk' and key group by i.name order by i.seq desc`,
    table,
  ).map(({ json }) => JSON.parse(json));
}

/** A key can spell the names of its parent in another case, and refers to the primary key if it names no columns. */
function keysOf(
  database: Database,
  table: string,
  isDeferred: boolean,
): readonly ForeignKey[] {
  return database.all<{ json: string }>(
    `select json_object('name', '', 'columns', json_group_array("from" order by seq),
      'parent', json_object('schema', 'main', 'name',
        coalesce((select name from sqlite_schema where type = 'table' and name = "table" collate nocase), "table")),
      'referenced', json_group_array(coalesce((
        select name from pragma_table_xinfo("table") where iif("to" is null, pk = seq + 1, name = "to" collate nocase)
      ), "to", '') order by seq),
      'actions', concat_ws(' ', 'ON UPDATE ' || nullif(on_update, 'NO ACTION'), 'ON DELETE ' || nullif(on_delete, 'NO ACTION'))) as json
    from pragma_foreign_key_list(?) group by id order by id desc`,
    table,
  ).map(({ json }) => ({ ...JSON.parse(json), isDeferred }));
}

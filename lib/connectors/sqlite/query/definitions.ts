/** Reads the definition of a table from the schema. */
import type {
  DefinedColumn,
  ForeignKey,
  Index,
  LeftOutKind,
  TableDefinition,
} from "../../shared/contract/table_definition.ts";
import type { ListedTable } from "../../shared/sql/query/dialect.ts";
import { sqliteFamily } from "../column_types.ts";
import type { Database } from "../database.ts";
import { dependentsOf } from "../recreate.ts";
import { definitionsOf, masked } from "../replace/draft_sql.ts";
import { type ColumnInfo, readLayout, tableSqlOf } from "../table.ts";
import { typesOf } from "./declared_types.ts";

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
  const collations = infos.map((_, n) =>
    /\bcollate\s+(nocase|rtrim)\b/i.exec(texts[n] ?? "")?.[1]?.toUpperCase()
  );
  const types = typesOf(
    database,
    table,
    infos.map((it, n) => ({ ...it, collation: collations[n] })),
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
    const plain = given === null ? undefined : plainDefault(given, info.type);
    if (given !== null && !plain && !/^null$/i.test(given)) {
      leftOut.push(["default", name]);
    }
    if (hidden) leftOut.push(["generated", name]);
    if (/\bcheck\b/i.test(text)) leftOut.push(["check", name]);
    return {
      ...{ name, ...types[n]!, default: plain },
      ignoresCase: collations[n] === "NOCASE",
      isRequired: info.notnull !== 0n && !key.includes(name),
      next: name === id?.name ? `${(last?.seq ?? 0n) + 1n}` : undefined,
      skipsOldIds: !!last,
    };
  });
  if (texts.slice(infos.length).some((it) => /\bcheck\b/i.test(it))) {
    leftOut.push(["check", ""]);
  }
  if (sql && !isOwn) leftOut.push(["virtual", ""]);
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
export function keysOf(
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
  ).map(({ json }) => ({
    ...JSON.parse(json),
    deferral: isDeferred ? "DEFERRED" : null,
  }));
}

/**
 * Computes the digests of a page of rows in the server, in the same way for a source and for its mirror.
 *
 * A row becomes the bytes of `record_send`. They have the type and the length of each value, and text in UTF-8. So NULL
 * differs from '', and a value cannot pass for its neighbour. The digest is 64 bits from the SHA-256 of these bytes,
 * which a server in FIPS mode also has. It includes the key, so a sum changes if two rows swap their values.
 */
import postgres from "postgres";
import type {
  DigestAnswer,
  DigestRequest,
} from "../shared/contract/inspection.ts";
import type { SourceColumn } from "../../core/records/table_change.ts";
import { digestBuckets, digestTimeoutMs } from "../shared/mirror/limits.ts";
import { identifier } from "../shared/sql/clauses.ts";
import { typeNamed } from "../shared/column_types/postgres_types.ts";
import { mirrorText } from "./changes/settings.ts";
import { type Sql, textParameter } from "./database.ts";

/** How one server has the table of a request. */
export interface DigestedTable {
  /** Follows FROM, and names the rows `t`. */
  readonly from: string;
  /** The columns of a unique index without NULL. Each has a type with operators, in one of the quoted `schemas`. */
  readonly order: readonly { readonly name: string; readonly type: string }[];
  readonly schemas: readonly string[];
  nameOf(sourceColumn: string): string;
}

const settings = {
  ...mirrorText,
  client_encoding: "UTF8",
  // A policy then causes an error, and cannot hide rows.
  row_security: "off",
  enable_sort: "off",
  jit: "off",
  max_parallel_workers_per_gather: "0",
  lock_timeout: "0",
};

/** The settings are local, so they also hold behind a pooler. A shorter timeout of the role stays. */
const settingsSql = `
  select set_config(key, value, true) from json_each_text($1::json)
  union all select set_config(name, least(nullif(setting::int, 0), ${digestTimeoutMs})::text, true)
  from pg_settings where name = 'statement_timeout'`;

const queryCanceled = "57014";

export async function rowDigests(
  sql: Sql,
  own: DigestedTable,
  request: DigestRequest,
): Promise<DigestAnswer> {
  const search_path = ["pg_catalog", ...own.schemas].join();
  const after: readonly string[] = JSON.parse(request.after ?? "[]");
  try {
    const [, [row]] = await sql.batch([
      sql.unsafe(settingsSql, [
        textParameter(sql, JSON.stringify({ ...settings, search_path })),
      ]),
      sql.unsafe(
        pageSql(own, request),
        after.map((text) => textParameter(sql, text)),
        { simple: false },
      ),
    ]);
    const { sums = [], rows = [], next } = row!;
    return { sums, rows, next: next ?? undefined };
  } catch (error) {
    if (!(error instanceof postgres.PostgresError)) throw error;
    // The comparison of rows reports the error, if it has the same one.
    return error.code === queryCanceled ? "late" : undefined;
  }
}

/** The rows and their last key are read in one statement, so they have one snapshot. */
function pageSql(
  { from, order, nameOf }: DigestedTable,
  { table, after, rows, buckets }: DigestRequest,
): string {
  const valueOf = ([name]: SourceColumn) => `t.${identifier(nameOf(name))}`;
  const bytesOf = (columns: readonly SourceColumn[]): string => {
    // Unlike a cast of the value, the text of a row has exactly what the type prints.
    const values = columns.map((it) =>
      isSentAlike(it) ? valueOf(it) : `row(${valueOf(it)})::text`
    );
    return `record_send(row(${values}))`;
  };
  const key = table.key.map((name) =>
    table.columns.find(([it]) => it === name)!
  );
  const bucket = `(${numberOf(bytesOf(key))} & ${digestBuckets - 1})`;
  const digest = numberOf(`sha256(${bytesOf(table.columns)})`);
  const indexed = order.map(({ name }) => `t.${identifier(name)}`);
  const sorted = order.map(({ type }, n) => `${indexed[n]}::${type}`);
  const bounds = order.map(({ type }, n) => `$${n + 1}::${type}`);
  const rest = `from ${from} ${
    after ? `where (${sorted}) > (${bounds})` : ""
  } order by ${sorted}`;
  const page = `(select ${table.columns.map(valueOf)} ${rest} limit ${rows}) t`;
  const answer = buckets
    ? `to_json(array(select ${jsonOf([digest, ...key.map(valueOf)])}
        from ${page} where ${bucket} = any('{${buckets}}'::bigint[]))) as rows`
    : `to_json(array(select json_build_array(${bucket}, count(*), sum(${digest})::text)
        from ${page} group by ${bucket})) as sums`;
  return `select ${answer}, (select ${jsonOf(indexed)}
    from (select ${indexed} ${rest} offset ${rows - 1} limit 1) t) as next`;
}

/** The binary form is cheaper than the text. But that of other types can have ids that only one server knows. */
function isSentAlike([, type]: SourceColumn): boolean {
  const { kind } = typeNamed(type);
  return kind !== "other" && kind !== "list";
}

/** Before PostgreSQL 18, SQL reaches the 64-bit hash of a `bytea` only through an array. */
function numberOf(bytes: string): string {
  return `hash_array_extended(array[${bytes}], 0)`;
}

function jsonOf(values: readonly string[]): string {
  const texts = values.map((value) => `${value}::text collate "C"`);
  return `to_json(array[${texts}])::text`;
}

/**
 * Reads a mirror's tables for `verify`. It compares texts, so types without an operator `=` work too. The
 * source's value gets the target's type only if a conversion proves that the cast does not round it.
 */
import { BatchView } from "../../../core/records/batch_view.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import type {
  SourceColumn,
  SourceTable,
} from "../../../core/records/table_change.ts";
import {
  inspectionKeys,
  inspectionLockMs,
} from "../../shared/mirror/limits.ts";
import { mirrorStop } from "../../shared/mirror/stops.ts";
import { ExpectedRows } from "../../shared/mirror/verify/expected.ts";
import {
  innermost,
  isFloat,
  isNumeric,
} from "../../shared/column_types/data_type.ts";
import {
  typeNamed,
  withoutSize,
} from "../../shared/column_types/postgres_types.ts";
import type {
  Difference,
  KeyPage,
  MirrorInspector,
} from "../../shared/contract/inspection.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { writeArray } from "../sink/cell_texts.ts";
import { sharingRequests } from "../wire/shared_requests.ts";
import {
  connect,
  disconnect,
  serverFault,
  type Sql,
  textParameter,
  textsParameter,
} from "../database.ts";
import type { SinkOptions } from "../definition.ts";
import { type DigestedTable, rowDigests } from "../row_digests.ts";
import { conversionOf, valueSql } from "./conversions.ts";
import { sqlNameOf, targetOf } from "./sql_names.ts";
import { sameKey } from "./table_statements.ts";
import {
  alone,
  columnOf,
  keyIndexOf,
  readTarget,
  type TargetColumn,
  type TargetTable,
  type UniqueKey,
} from "./target_table.ts";
import { usableName, usableTable } from "./usable_names.ts";

interface Target {
  readonly target: TargetTable;
  readonly keyIndex: UniqueKey;
  readonly options: SinkOptions;
}

/** The settings are local, so they also hold behind a pooler. */
const settingsSql = `
  select set_config(name, value, true) from (values
    ('search_path', $1), ('lock_timeout', '${inspectionLockMs}'), ('row_security', 'off'),
    ('jit', 'off'), ('enable_sort', 'off'), ('array_nulls', 'on'), ('xmloption', 'content'),
    ('lc_monetary', 'C'), ('bytea_output', 'hex'), ('extra_float_digits', '3'), ('DateStyle', 'ISO'),
    ('IntervalStyle', 'iso_8601'), ('TimeZone', 'UTC')) settings (name, value)`;

export function mirrorInspector(options: SinkOptions): MirrorInspector {
  const sql = sharingRequests(connect(options));
  const fail = (error: unknown): never => {
    throw serverFault(options, error);
  };
  const find = (table: SourceTable) => findTarget(sql, options, table);
  return {
    compare: (batch) => {
      const rows = new ExpectedRows(batch);
      return find(rows.table).then(async (found) =>
        found
          ? await compare(sql, found, batch, rows)
          : rows.isAbsent.flatMap((_, i) => rows.differences(i))
      ).catch(fail);
    },
    keys: ({ table, after }) =>
      find(table).then(async (found) =>
        found
          ? await keysAfter(sql, found, table, after)
          : { keys: [], strays: [] }
      ).catch(fail),
    keysIfEqual: (tables) =>
      Promise.all(tables.map(async ({ table, batch }) => {
        const found = await find(table), view = batch && new BatchView(batch);
        const [keys, differences] = await Promise.all([
          found && keysAfter(sql, found, table, undefined),
          found && view && compare(sql, found, view, new ExpectedRows(view)),
        ]);
        return differences?.length ? undefined : keys;
      })).catch(fail),
    digests: (request) =>
      find(request.table).then((found) => {
        const own = found && digestedTable(found, request.table);
        return own && rowDigests(sql, own, request);
      }).catch(fail),
    close: () => disconnect(sql),
  };
}

async function findTarget(
  sql: Sql,
  options: SinkOptions,
  table: SourceTable,
): Promise<Target | undefined> {
  const target = await readTarget(sql, sqlNameOf(targetOf(options, table)));
  if (!target) return undefined;
  const keyIndex = keyIndexOf(target, usableTable(table, options).key);
  if (keyIndex) return { target, keyIndex, options };
  throw mirrorStop(
    `Cannot compare table ${target.sqlName}: it has no unique index on (${
      table.key.join(", ")
    }). Create one`,
  );
}

/** Undefined unless the target keeps each value as the source has it. */
function digestedTable(
  { target, keyIndex: { parts }, options }: Target,
  table: SourceTable,
): DigestedTable | undefined {
  const nameOf = (name: string) => usableName(name, options);
  const hasEqualTypes = table.columns.every((source) => {
    const [name, ...types] = source, column = columnOf(target, nameOf(name));
    return column && types.includes(column.type) &&
      !conversionOf(source, column, table.key.includes(name), options);
  });
  const key = parts.map(({ column }) => columnOf(target, column!)!);
  // The pages would skip a row whose key has NULL.
  if (!hasEqualTypes || key.some((it) => !it.isNotNull)) return undefined;
  return {
    from: `${alone(target)} t`,
    order: key.map(({ name, plainType }) => ({ name, type: plainType })),
    schemas: parts.map(({ schema }) => schema),
    nameOf,
  };
}

async function compare(
  sql: Sql,
  { target, keyIndex, options }: Target,
  batch: BatchView,
  rows: ExpectedRows,
): Promise<Difference[]> {
  const all = [...rows.isAbsent.keys()], { names, isJson } = rows.reader;
  const arrays: Uint8Array[] = [];
  const texts: string[] = [], keys: string[] = [];
  const select = (n: number, isJson: boolean): void => {
    const out = new ByteWriter();
    writeArray(out, batch, rows, all, n, isJson);
    texts.push(`unnest($${arrays.push(out.written)}::text[]) as c${n}`);
  };
  const checks = rows.table.columns.map((source, n) => {
    // A function's field keeps its name.
    const column = columnOf(target, usableName(source[0], options)) ??
      columnOf(target, source[0]);
    if (!column) return `${n}`;
    const own = identifier(column.name);
    if (n >= rows.reader.firstField) {
      select(n, typeNamed(column.plainType).kind === "json");
      const isSame = sameField(`v.c${n}`, column, `t.${own}`);
      return `case when not (${isSame}) then ${n} end`;
    }
    const isKey = rows.reader.key.includes(n);
    const conversion = conversionOf(source, column, isKey, options);
    const misfits = conversion ? rows.withhold(n, conversion.takes) : [];
    select(n, isJson[n]!);
    const value = valueSql(`v.c${n}`, column, conversion);
    if (isKey) keys.push(`${value} as ${own}`);
    // The type `json` has no operator.
    const type = column.plainType.replace(/^json\b/, "text");
    const isSame = conversion
      ? `t.${own}::${type} is not distinct from (${value})::${type} and v.index <> all('{${misfits}}')`
      : sameValue(source, `v.c${n}`, column, `t.${own}`);
    // The server's rules for a zone can differ from the router's.
    const isKept = conversion?.back
      ? ` and ${
        conversion.back(`t.${own}`)
      } is not distinct from v.c${n}::timestamp`
      : "";
    return `case when (${isSame}${isKept}) is not true then ${n} end`;
  });
  // OFFSET keeps the server from reading the whole table.
  const text = `
    select v.index, t.xmin::text as version, to_json(array_remove(array[${checks}], null)) as columns
    from (select generate_series(0, ${all.length - 1}) as index, ${texts}) v,
      lateral (select ${keys}) k,
      lateral (
        select xmin, * from ${alone(target)} t where ${
          sameKey(target, keyIndex, "t", "k")
        } offset 0
      ) t`;
  const [, found] = await sql.batch([
    sql.unsafe(settingsSql, [textParameter(sql, "pg_catalog")]),
    sql.unsafe(text, arrays.map((array) => textsParameter(sql, array))),
  ]);
  const byIndex = new Map(found.map(({ index, version, columns }) => [
    index,
    { version, columns: columns.map((n: number) => names[n]!) },
  ]));
  return all.flatMap((i) => rows.differences(i, byIndex.get(i)));
}

/** A function's field has no type at the source. So the column's type reads its `text`, as it does in a write. */
function sameField(
  text: string,
  { baseType, plainType }: TargetColumn,
  value: string,
): string {
  // A cast to a length would cut a value that a write refuses.
  if (/^(character|bit)\(/.test(baseType)) {
    return `${value}::${plainType} is not distinct from ${text}::${plainType}`;
  }
  const type = baseType.includes(" varying(") ? plainType : baseType;
  return `format('%L', ${value}) collate "C" = format('%L', ${text}::${type})`;
}

/** The condition that the target's `value` is what the source's `text` stands for. */
function sameValue(
  [, own, base = own]: SourceColumn,
  text: string,
  { type, plainType }: TargetColumn,
  value: string,
): string {
  // Unlike a cast, `concat` keeps the spaces of a `character`, and adds no mask to an `inet`.
  const stored = `concat(${value}) collate "C"`;
  const from = innermost(typeNamed(base)), to = innermost(typeNamed(plainType));
  const brackets = typeNamed(base).kind === "list" ? "[]" : "";
  const isExact = isNumeric(from) && !isFloat(from);
  // A record can spell a time or a number in another way than the server does.
  const spelled = `concat(${text}::${
    isExact ? `numeric${brackets}` : withoutSize(base)
  })`;
  // A wider type adds zeros or spaces. A `numeric` without a scale keeps them, so there 1.0 is not 1.00.
  const keepsZeros = type === own && (from.kind === "bigDecimal" || !isExact);
  const isSame = to.kind === "string"
    ? "false"
    : isNumeric(from) && !keepsZeros && (isNumeric(to) || base !== own)
    ? `concat(${value})::numeric${brackets} = ${text}::numeric${brackets}`
    : plainType === `bpchar${brackets}` && base.startsWith("character(")
    ? `${value}::${plainType} = ${text}::${plainType}`
    : `${stored} = ${spelled}`;
  return `case when ${text} is null or num_nulls(${value}) = 1 then num_nulls(${text}, ${value}) = 2
    when ${stored} = ${text} then true else ${isSame} end`;
}

async function keysAfter(
  sql: Sql,
  { target, keyIndex: { parts }, options }: Target,
  table: SourceTable,
  after: string | undefined,
): Promise<KeyPage> {
  const { key } = usableTable(table, options);
  const conversions = table.key.map((name, k) =>
    conversionOf(
      table.columns.find(([it]) => it === name)!,
      columnOf(target, key[k]!)!,
      true,
      options,
    )
  );
  // No local time stands for the first pass of an hour that the clocks repeat.
  const texts = key.map((name, k) => {
    const own = `t.${identifier(name)}`, { back, cast } = conversions[k] ?? {};
    return back
      ? `case when ${cast!(back(own))} = ${own} then ${back(own)}::text end`
      : `${own}::text`;
  });
  const hasBack = conversions.some((it) => it?.back);
  const last: readonly string[] = after ? JSON.parse(after) : [];
  const columns = parts.map(({ column }) =>
    target.columns.find(({ name }) => name === column)!
  );
  // A domain over an enum has no operators.
  const order = columns.map(({ name, plainType }) =>
    `t.${identifier(name)}::${plainType}`
  );
  const bounds = columns.map(({ name, plainType }) =>
    `$${key.indexOf(name) + 1}::${plainType}`
  );
  const path = ["pg_catalog", ...parts.map(({ schema }) => schema)].join();
  const [, rows] = await sql.batch([
    sql.unsafe(settingsSql, [textParameter(sql, path)]),
    sql.unsafe(
      `select to_json(array[${
        key.map((name) => `t.${identifier(name)}::text`)
      }]) as stored ${hasBack ? `, to_json(array[${texts}]) as key` : ""}
        from ${alone(target)} t ${after ? `where (${order}) > (${bounds})` : ""}
        order by ${order} limit ${inspectionKeys}`,
      last.map((text) => textParameter(sql, text)),
    ),
  ]);
  // A unique index allows NULL, which no key of the source has.
  const all = rows.map(({ stored, key = stored }) => key);
  const isLast = all.length < inspectionKeys;
  const spellers = conversions.map((it) => it?.spellings);
  const spelled = all.filter((key) => !key.includes(null)).map((key) =>
    spellers.reduce<string[][]>(
      (starts, spell, k) =>
        starts.flatMap((start) =>
          (spell?.(key[k]) ?? [key[k]]).map((text) => [...start, text])
        ),
      [[]],
    )
  );
  return {
    keys: spelled.map(([first]) => first!),
    spellings: spelled.map((each) => each.slice(1)),
    strays: rows.filter((_, i) => all[i].includes(null)).map(({ stored }) =>
      JSON.stringify(stored)
    ),
    next: isLast ? undefined : JSON.stringify(rows.at(-1)!.stored),
  };
}

/**
 * Fits a copy to what its target has already. Only Deno can import this file.
 *
 *   FROM                            TO has             so
 *   https://…/Gr%C3%B6%C3%9Fe.csv   gr_c3_b6_c3_9fe    that table gets the rows, and no "größe" is made
 *   a.csv, with --table METERS      meters             that table gets the rows, as it would in PostgreSQL's SQL
 *   logs, and its child logs_2025   logs_2025          the child's rows go there, and not to "logs"
 *   https://…/health                a row of "status"  {"status":"error"} is data
 */
import { existsSync } from "node:fs";
import { Code, hasCode, messageOf, quote } from "../../../base/errors.ts";
import { worded } from "../../../base/option_words.ts";
import type {
  CatalogColumn,
  CatalogTable,
} from "../../../connectors/shared/contract/address.ts";
import { catalogRowsMax } from "../../../../clients/limits.ts";
import { type Look, Sample } from "../peek/sample.ts";
import {
  type Copy,
  eachSchema,
  eachTable,
  tableOption,
} from "./copy_pipeline.ts";
import type { CopyPlan } from "./copy_plan.ts";
import type { Options } from "./source_options.ts";
import { sqlName, tableAfter } from "./table_names.ts";
import { readTarget } from "./target_columns.ts";

type Looking = CopyPlan & { readonly look: Look };

const steps = [
  withFormerName,
  withFoldedName,
  withOwnTables,
  withTargetColumns,
];

/**
 * A look that fails changes nothing, because the run reports the fault. But a run can wait for a server. So `warning` is
 * for a run that succeeds anyway.
 */
export async function fitToTarget(
  plan: Looking,
): Promise<{ copy: Copy; warning?: string }> {
  let { copy } = plan;
  try {
    for (const step of steps) {
      copy = await step({ ...plan, copy });
    }
    return { copy };
  } catch (error) {
    if (!hasCode(error, Code.Unavailable)) return { copy };
    const warning =
      `The run could not look for the tables of earlier runs, so some may not be refreshed. ${
        messageOf(error)
      }`;
    return { copy, warning };
  }
}

async function withFormerName(plan: Looking): Promise<Copy> {
  const { from, to: { database }, given, copy, tell } = plan;
  if (!database || given.table || given.tables || given.into) return copy;
  const name = copy.table![0]!;
  const former = tableAfter(from.formerName ?? "") || name;
  if (former === name || !await hasTable(plan, [former])) return copy;
  if (await hasTable(plan, [name])) {
    const warning = `The rows go to ${quote(name)}, and no longer to ${
      quote(former)
    }. To choose the table, add ${worded("--table NAME")}`;
    tell([warning, "Warning"]);
    return copy;
  }
  return withTable(plan, [former]);
}

/** PostgreSQL reads a name without quotes in lower case. A table with exactly the given letters comes first. */
async function withFoldedName(plan: Looking): Promise<Copy> {
  const { to, given, copy } = plan, typed = given.into ?? given.table;
  if (
    !to.database?.foldsNames || given.tables || !typed || typed.includes('"')
  ) return copy;
  const exact = copy.table!;
  const folded = exact.map((part) =>
    part.replace(/[A-Z]/g, (it) => it.toLowerCase())
  );
  if (`${folded}` === `${exact}`) return copy;
  const query = to.database.columnsQuery(exact.at(-1));
  const sample = await readTarget(plan, { query }, catalogRowsMax);
  const names = new Set(sample.rows<CatalogColumn>().flatMap(namesOf));
  return names.has(folded.join(".")) && !names.has(exact.join("."))
    ? withTable(plan, folded)
    : copy;
}

function withTable(
  { to, given, copy }: Looking,
  table: readonly string[],
): Copy {
  const options = {
    ...copy.sink.options,
    table: given.write?.table ?? tableOption(to.database!, table),
  };
  return { ...copy, table, sink: { ...copy.sink, options } };
}

async function withOwnTables(plan: Looking): Promise<Copy> {
  const { from, given, copy, look } = plan;
  const query = from.database?.dependentTablesQuery;
  if (!query || !given.tables || plan.to.isMissing) return copy;
  const { name, options: { url, tls } } = copy.source;
  const options = JSON.stringify({ url, tls, query });
  const source = { name, role: "source", options } as const;
  const sample = await Sample.of(source, look, () => {}, catalogRowsMax);
  const dependent = sample.rows<CatalogTable>();
  if (dependent.length === 0) return copy;
  const own = dependent.filter(await targetTest(plan))
    .map(({ schema, table }) => sqlName([schema, table]));
  return own.length > 0 ? withSource(copy, { own_tables: own }) : copy;
}

/** Tests whether the target of a source's table exists. */
async function targetTest(
  plan: Looking,
): Promise<(table: CatalogTable) => boolean> {
  const { to: { database }, copy: { sink, table: parts } } = plan;
  if (!database) {
    const { path } = sink.options;
    return ({ table }) =>
      typeof path === "string" &&
      existsSync(path.replace(eachTable, () => table));
  }
  const query = database.userTablesQuery;
  const sample = await readTarget(plan, { query }, catalogRowsMax);
  const names = new Set(sample.rows<CatalogTable>().flatMap(namesOf));
  return ({ schema, table }) =>
    names.has(
      parts!.map((part) =>
        part === eachTable ? table : part === eachSchema ? schema : part
      ).join("."),
    );
}

function namesOf({ schema, table, visible }: CatalogTable): string[] {
  return [`${schema}.${table}`, ...visible ? [table] : []];
}

async function withTargetColumns(plan: Looking): Promise<Copy> {
  const { from, to, given, copy } = plan;
  const { format, records_at, tables } = copy.source.options;
  const mayBeObject = from.isDownload && format === "auto" && !records_at &&
    !tables && !/\.([ct]sv|xlsx|parquet|avro|zip)\b/i.test(from.name!);
  if (!mayBeObject || to.isStream || copy.sink.options.require_empty) {
    return copy;
  }
  const rows = await firstRows(plan).catch(() => {});
  if (!rows) return copy;
  const columns = [...new Set(rows.flatMap(Object.keys))].filter(Boolean);
  // A list of orders can have a column "status" too.
  if (given.replace && rows.length > 1 && columns.length > 1) return copy;
  const target_columns = columns.length > 0 ? columns : ["*"];
  return withSource(copy, { target_columns });
}

/** Two rows tell a list from a single answer. */
async function firstRows(plan: Looking): Promise<readonly object[]> {
  const { to: { database }, copy: { table, sink } } = plan;
  if (database ? !await hasTable(plan, table!) : plan.to.isMissing) return [];
  const name = table?.map(database!.quoted).join(".");
  const options = database
    ? { query: `select * from ${name} limit 2` }
    : { format: sink.options.format, require_files: false };
  return (await readTarget(plan, options, 2)).rows<object>();
}

async function hasTable(
  plan: Looking,
  parts: readonly string[],
): Promise<boolean> {
  if (plan.to.isMissing) return false;
  const [name, schema] = parts.toReversed();
  const query = plan.to.database!.columnsQuery(name);
  const sample = await readTarget(plan, { query }, catalogRowsMax);
  return sample.rows<CatalogColumn>().some((row) =>
    schema ? row.schema.toLowerCase() === schema.toLowerCase() : row.visible
  );
}

/** The user's own options win. */
function withSource(copy: Copy, more: Options): Copy {
  const options = { ...more, ...copy.source.options };
  return { ...copy, source: { ...copy.source, options } };
}

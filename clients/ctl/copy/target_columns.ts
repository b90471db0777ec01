/** Reads the columns of a target after a copy. Only Deno can import this file. */
import type { Address, CatalogColumn } from "../../../lib/connector/address.ts";
import { matcherOf } from "../../../lib/connector/names/table_patterns.ts";
import { catalogRowsMax } from "../../limits.ts";
import { Sample } from "../peek/sample.ts";
import { type Copy, eachSchema, eachTable } from "./copy_pipeline.ts";

export type TargetColumn = {
  readonly table?: string;
  readonly column: string;
  readonly type: string;
};

/** A database has its own names for types. A file gets those of `peek`. */
export async function targetColumns(
  to: Address,
  copy: Copy,
  timeoutMs: number,
): Promise<TargetColumn[]> {
  const { database } = to, { table: parts = [], sink } = copy;
  const written: Record<string, unknown> = { ...to.source };
  // The sink has the references to secrets, and the options of `--write`.
  for (
    const name of database
      ? [...Object.keys(written), "tls"]
      : ["endpoint", "tls"]
  ) {
    written[name] = sink.options[name] ?? written[name];
  }
  const read = (options: object, recordsMax?: number) =>
    Sample.of(
      {
        name: to.connector,
        role: "source",
        options: JSON.stringify({ ...written, ...options }),
      },
      timeoutMs,
      () => {},
      recordsMax,
    );
  if (!database) {
    if (to.place === "-" || JSON.stringify(sink.options).includes("{{")) {
      return [];
    }
    const { fields } = await read({
      format: sink.options.format,
      types: "auto",
    });
    return fields.map(({ field, type }) => ({ column: field, type }));
  }
  const [name, schema] = parts.toReversed(), isOne = name !== eachTable;
  const sample = await read({
    query: database.columnsQuery(isOne ? name : undefined),
  }, catalogRowsMax);
  const patterns = (copy.source.options.snapshot ?? []) as string[];
  const named = patterns.map((each) =>
    schema === eachSchema ? each : each.replace(/^("[^"]*"|[^".])*\./, "")
  );
  const matches = isOne ? () => true : matcherOf(named, "any");
  return sample.rows<CatalogColumn>()
    .filter((row) =>
      (schema ? schema === eachSchema || schema === row.schema : row.visible) &&
      matches(row.schema, row.table)
    )
    .map((row) => ({
      table: schema ? `${row.schema}.${row.table}` : row.table,
      column: row.column,
      type: row.type,
    }));
}

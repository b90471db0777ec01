/** Reads the columns that a table of a ClickHouse mirror has. */
import { literal } from "./layout.ts";
import type { MirrorServer } from "./server.ts";

interface Column {
  readonly type: string;
  readonly comment: string;
  readonly isKey: boolean;
  /** True if the server computes the value. */
  readonly hasDefault: boolean;
  /** True if no INSERT can give it another one. */
  readonly isComputed: boolean;
}

export type Columns = ReadonlyMap<string, Column>;

/** Empty if the table is missing. */
export async function readColumns(
  server: MirrorServer,
  database: string,
  target: string,
): Promise<Columns> {
  const rows = await server.rows<
    [string, string, string, string, string]
  >(
    "SELECT name, type, comment, toString(is_in_sorting_key), default_kind " +
      `FROM system.columns WHERE database = ${literal(database)} AND table = ${
        literal(target)
      } ORDER BY position`,
  );
  return new Map(rows!.map(([name, type, comment, key, kind]) => [
    name,
    {
      type,
      comment,
      isKey: key === "1",
      hasDefault: kind !== "",
      isComputed: kind !== "" && kind !== "DEFAULT",
    },
  ]));
}

// Pure: no I/O, no clock, no randomness.
/** The names of tables in the flags of `copy` and `peek`. They are as the server has them, with or without quotes. */
import type {
  Address,
  Database,
} from "../../../connectors/shared/contract/address.ts";

export function partsOf(name: string, { schemas }: Database): string[] {
  if (schemas === "none") return [name];
  return Array.from(
    name.matchAll(/(["`])((?:\1\1|(?!\1).)+)\1|[^.]+/g),
    ([plain, mark, inner]) => inner?.replaceAll(mark! + mark, mark!) ?? plain,
  );
}

/** The name for an option, where it is written as in SQL. */
export function sqlName(
  parts: readonly string[],
  quoted = (part: string): string => `"${part.replaceAll('"', '""')}"`,
): string {
  return parts.map((part) =>
    /^[a-z_][a-z\d_]*$/.test(part) ? part : quoted(part)
  ).join(".");
}

/** Splits patterns at the commas outside of quotes. */
export function listIn(text: string): string[] {
  return (text.match(/("[^"]*"|`[^`]*`|[^,])+/g) ?? []).map((each) =>
    each.trim()
  );
}

/** `Sales 2026.csv.gz` gives `sales_2026`. */
export function tableAfter(file: string): string {
  return file.replace(/\.(gz|zstd?|zip)$/i, "").replace(/\.[a-z]\w*$/i, "")
    .normalize().toLowerCase().match(/[\p{L}\p{M}\p{N}]+/gu)?.join("_") ?? "";
}

/** False if the name of a file shows that it has only one table. */
export function mayBeSet(
  { hasFiles, name = "", place, sinkOfTables }: Address,
): boolean {
  const isPlain = /\.([ct]sv|jsonl|ndjson|parquet|avro|txt|log)(\.\w+)?$/i.test(
    name,
  );
  return !!hasFiles && (!isPlain || !!sinkOfTables || place.includes("*"));
}

/** `conveyor copy` as a function. It loads its code at the first call. */
import { requireDeno } from "../../../base/platform.ts";
import { warnAboutRelease } from "../../../core/net/runtime/deno_release.ts";
import type { RunOnceOptions } from "../once/run_once.ts";
import type { CopyResult } from "./copy_result.ts";

/** Options of `copy`. Each means the same as the flag of its name. */
export interface CopyOptions
  extends Pick<RunOnceOptions, "replay" | "force" | "signal" | "onProgress"> {
  /** The table of a database, or of a set of tables. @default the name of the file */
  readonly table?: string | undefined;
  /** Copies these tables, sheets, files or arrays, such as `"*"` or `["a", "b"]`. */
  readonly tables?: string | readonly string[] | undefined;
  /** Reads the result of this `select`. */
  readonly query?: string | undefined;
  /** Another name for the table, or a schema for `tables`. */
  readonly into?: string | undefined;
  /** The column or the columns of the primary key. Rows with a known key are updated. */
  readonly key?: string | readonly string[] | undefined;
  /** Replaces the data of the target, if the whole run succeeds. @default false */
  readonly replace?: boolean | undefined;
  /** Adds to the data of the target. @default false */
  readonly append?: boolean | undefined;
  /** Makes columns of nested objects. @default false */
  readonly flatten?: boolean | undefined;
  /** Connections for a large table, at each end. @default 4 */
  readonly connections?: number | undefined;
  /** The format of the target if its name has none, and else of the source. */
  readonly format?: string | undefined;
  /** The encoding of the source, if it is not UTF-8 and has no byte order mark. */
  readonly encoding?: string | undefined;
  /** The delimiter of a CSV source. @default found in the header */
  readonly delimiter?: string | undefined;
  /** Ignores this many first lines. @default 0 */
  readonly skipLines?: number | undefined;
  /** Names for CSV or TSV without a header. */
  readonly columns?: readonly string[] | undefined;
  /** The path of the array of records inside a JSON document. */
  readonly recordsAt?: string | undefined;
  /** The sheet of a workbook, or `"*"` for all. @default the only one with data */
  readonly sheet?: string | undefined;
  /** The type of all columns, or of some, as `{ zip: "text" }`. @default "auto" */
  readonly types?: string | { readonly [column: string]: unknown } | undefined;
  /** Headers for a download. */
  readonly headers?: { readonly [name: string]: string } | undefined;
  /** Any options of the source's connector, as a pipeline has them. */
  readonly read?: { readonly [option: string]: unknown } | undefined;
  /** Any options of the sink's connector, as a pipeline has them. */
  readonly write?: { readonly [option: string]: unknown } | undefined;
  /** How long a server may stay away. @default 60_000, but no time before the first write */
  readonly waitMs?: number | undefined;
  /** Called at once with each entry of the result's `warnings`. If it throws, the copy stops, and rejects with that error. */
  readonly onWarning?: ((warning: string) => void) | undefined;
}

/**
 * Copies between files, databases and buckets, as `conveyor copy` does. It prints nothing. So it
 * resolves only if all rows have arrived, and else rejects with a `ConveyorError`. After the start
 * of the run, that is a `CopyError` with the counts.
 *
 * @example Load a file into a table
 * ```ts
 * import { copy } from "@conveyor/grpc";
 *
 * async function load(path: string): Promise<number> {
 *   const { written } = await copy(path, "shop.db", { table: "orders", key: "id" });
 *   return written;
 * }
 * ```
 */
export async function copy(
  from: string,
  to: string,
  options: CopyOptions = {},
): Promise<CopyResult> {
  requireDeno("copy", "conveyor copy");
  warnAboutRelease();
  const { copyCall } = await import("./copy_call.ts");
  return copyCall(from, to, options);
}

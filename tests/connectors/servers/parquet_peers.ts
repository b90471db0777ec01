/** pyarrow, DuckDB, pandas, polars, openpyxl and XlsxWriter. `.ci/servers/parquet` installs them. */
import { existsSync } from "node:fs";
import { assert } from "@std/assert";
import { serversFolder } from "./server_program.ts";

const home = `${serversFolder}/parquet`;

/** The reason why the peers cannot run, or undefined. */
export const peersMissing: string | undefined = existsSync(`${home}/installed`)
  ? undefined
  : "pyarrow and DuckDB are not installed; run .ci/servers/parquet";

/** Runs a function of `parquet_peers.py` in a folder, and returns its output. */
export function peers(folder: string, ...args: string[]): Promise<string> {
  return python(`${import.meta.dirname}/parquet_peers.py`, folder, ...args);
}

/** Runs a script that uses these libraries in a folder, and returns its output. */
export async function python(
  script: string,
  folder: string,
  ...args: string[]
): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command(
    `${home}/bin/python`,
    {
      args: ["-B", script, ...args],
      cwd: folder,
    },
  ).output();
  assert(success, new TextDecoder().decode(stderr));
  return new TextDecoder().decode(stdout).trim();
}

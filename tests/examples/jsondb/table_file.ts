/** The file of one table. Each write replaces all of it, so the connector is for small tables and one router. */
import { dirname } from "node:path";
import { Code, ConveyorError, quote } from "../../../lib/base/errors.ts";
import type { Claim } from "../../../lib/connectors/shared/mirror/versions/store.ts";

export interface TableFile {
  /** Missing if another program has written the file. */
  claim?: Claim;
  /** Counts the writes, so that the mirror notices a restored file. */
  writes: number;
  /** All columns that the table has ever had. */
  columns: string[];
  /** By the texts of the key, as JSON. */
  readonly rows: Record<string, Row>;
}

export interface Row {
  readonly version: string;
  /** Missing in a deleted row. Its version stays, so that a repeated write cannot bring it back. */
  readonly values?: Readonly<Record<string, string | null>> | undefined;
}

/** A missing file is an empty table. */
export async function readTable(path: string): Promise<TableFile> {
  try {
    return JSON.parse(await Deno.readTextFile(path));
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
    await requireFolder(dirname(path));
    return { writes: 0, columns: [], rows: {} };
  }
}

/** Resolves when the file is durable. A crash leaves the old file or the new one. */
export async function writeTable(
  path: string,
  table: TableFile,
): Promise<void> {
  const next = `${path}.new`;
  await Deno.writeTextFile(next, JSON.stringify(table));
  await sync(next);
  await Deno.rename(next, path);
  await sync(dirname(path));
}

/** The folder can be on a disk that is not mounted yet, so records wait for it. */
export async function requireFolder(folder: string): Promise<void> {
  await Deno.stat(folder).catch((cause) => {
    const message = `Cannot open the folder ${
      quote(folder)
    }: create or mount it`;
    throw new ConveyorError(Code.Unavailable, message, { cause });
  });
}

async function sync(path: string): Promise<void> {
  using file = await Deno.open(path);
  await file.sync();
}

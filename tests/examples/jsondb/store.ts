/**
 * Stores rows with their versions. The engine of mirrors does the rest: it follows the notices of the
 * source, skips repeats, checks owners, and stops at a table that lacks rows.
 */
import type {
  SinkDriver,
  TableName,
} from "../../../lib/connectors/shared/contract/contract.ts";
import type {
  SourceColumn,
  SourceTable,
} from "../../../lib/core/records/table_change.ts";
import { targetName } from "../../../lib/connectors/shared/mirror/options.ts";
import type {
  Claim,
  Key,
  MirrorStore,
  StoredRow,
  StoreTable,
} from "../../../lib/connectors/shared/mirror/versions/store.ts";
import { storeDriver } from "../../../lib/connectors/shared/mirror/versions/store_driver.ts";
import type { JsonDbOptions } from "./definition.ts";
import {
  readTable,
  requireFolder,
  type TableFile,
  writeTable,
} from "./table_file.ts";

export const driver: SinkDriver<JsonDbOptions> = storeDriver(
  (options) => new JsonDb(options),
  // `verify` also lists the keys, to find the rows that the source lacks.
  () => ({
    readable: (_target, columns) => Promise.resolve(columns),
    keys: async (target) => ({
      keys: Object.entries((await readTable(target)).rows)
        .flatMap(([key, { values }]) => values ? [JSON.parse(key)] : []),
      strays: [],
    }),
  }),
);

/** A target is the path of a file. */
class JsonDb implements MirrorStore {
  readonly noun = "table";
  readonly serverName: string;
  readonly #options: JsonDbOptions;

  constructor(options: JsonDbOptions) {
    this.serverName = `The folder ${options.folder}`;
    this.#options = options;
  }

  targetOf(table: TableName): string {
    const { folder, table: template } = this.#options;
    return `${folder}/${encodeURIComponent(targetName(template, table))}.json`;
  }

  storedText(_column: SourceColumn, text: string): string {
    return text;
  }

  check(): Promise<void> {
    return requireFolder(this.#options.folder);
  }

  async claimOf(target: string): Promise<Claim | undefined> {
    return (await readTable(target)).claim;
  }

  async highestVersion(target: string): Promise<bigint | undefined> {
    const versions = Object.values((await readTable(target)).rows)
      .map(({ version }) => BigInt(version));
    if (versions.length === 0) return undefined;
    return versions.reduce((a, b) => a > b ? a : b);
  }

  async fit(
    target: string,
    source: SourceTable,
    claim: Claim,
  ): Promise<string[]> {
    const table = await readTable(target);
    const names = source.columns.map(([name]) => name);
    const dropped = table.columns.filter((name) => !names.includes(name));
    await writeTable(target, {
      ...table,
      claim,
      columns: [...names, ...dropped],
    });
    return dropped;
  }

  async read(
    { target, columns }: StoreTable,
    keys: readonly Key[],
  ): Promise<StoredRow[]> {
    const { rows } = await readTable(target);
    return keys.flatMap((key) => {
      const { version, values } = rows[JSON.stringify(key)] ?? {};
      if (!version || !values) return [];
      const texts = columns.map((name) => values[name] ?? null);
      return [{ key, version: BigInt(version), values: texts }];
    });
  }

  write(
    { target, columns }: StoreTable,
    written: readonly StoredRow[],
  ): Promise<bigint> {
    return change(target, ({ rows }) => {
      for (const { key, version, values } of written) {
        const id = JSON.stringify(key);
        if (version < BigInt(rows[id]?.version ?? 0)) continue;
        rows[id] = {
          version: `${version}`,
          values: values &&
            Object.fromEntries(values.map((text, n) => [columns[n], text])),
        };
      }
    });
  }

  removeBelow({ target }: StoreTable, version: bigint): Promise<bigint> {
    return change(target, ({ rows }) => {
      for (const [id, row] of Object.entries(rows)) {
        if (BigInt(row.version) < version) rows[id] = { version: `${version}` };
      }
    });
  }

  async hasMark(target: string, mark: bigint): Promise<boolean> {
    return (await readTable(target)).writes >= mark;
  }

  /** No file stays open. */
  [Symbol.dispose](): void {}
}

/** Returns the mark of the write. */
async function change(
  path: string,
  edit: (table: TableFile) => void,
): Promise<bigint> {
  const table = await readTable(path);
  edit(table);
  table.writes++;
  await writeTable(path, table);
  return BigInt(table.writes);
}

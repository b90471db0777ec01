/**
 * The tables of `clickhouse` with `mirror: true`. A delete is a row with a mark, which `FINAL` hides. The
 * comment of the version's column holds the claim.
 */
import { Code, type ConveyorError, hasCode } from "../../../base/errors.ts";
import type { Log } from "../../../base/log.ts";
import type { SourceTable } from "../../../core/records/table_change.ts";
import { mirrorStop, TableWait } from "../../shared/mirror/stops.ts";
import type {
  ChosenTypes,
  Claim,
  Key,
  MirrorStore,
  Refusal,
  StoredRow,
  StoreTable,
} from "../../shared/mirror/versions/store.ts";
import { storeDriver } from "../../shared/mirror/versions/store_driver.ts";
import type {
  SinkDriver,
  SourceTables,
  StageContext,
  TableName,
} from "../../shared/contract/contract.ts";
import type { ClickHouseOptions } from "../definition.ts";
import { type Columns, readColumns } from "./columns.ts";
import { checkDatabase, viewWarnings } from "./database_check.ts";
import { ClickHouseEditor } from "./editor.ts";
import {
  commonType,
  createStatement,
  deletedColumn,
  holderOf,
  identifier,
  innerType,
  isFlag,
  literal,
  modification,
  storedText,
  targetOf,
  typeOf,
  versionColumn,
} from "./layout.ts";
import { misfitIn } from "./misfits.ts";
import { MirrorServer } from "./server.ts";

export const driver: SinkDriver<ClickHouseOptions> = storeDriver(
  (options, stage) => new ClickHouseStore(options, stage),
  async (store) => (await import("./inspector.ts")).listingOf(store),
);

export class ClickHouseStore implements MirrorStore {
  readonly serverName: string;
  readonly noun = "table";
  readonly storedText = storedText;
  readonly server: MirrorServer;
  readonly editor: ClickHouseEditor = new ClickHouseEditor(this);
  readonly keepsText: boolean;
  readonly #options: ClickHouseOptions;
  readonly #log: Log;
  /** The columns of each table, as they were read last. */
  readonly #tables = new Map<string, Columns>();
  readonly #engines = new Map<string, string>();

  constructor(options: ClickHouseOptions, stage: StageContext) {
    const { log } = stage;
    this.#options = options;
    this.#log = log;
    this.keepsText = options.keep_text;
    this.serverName = new URL(options.url).origin;
    this.server = new MirrorServer(options, log);
  }

  targetOf(table: TableName): string {
    return targetOf(this.#options, table);
  }

  /** The name of a table in a statement. */
  sqlNameOf(target: string): string {
    return `${identifier(this.#options.database)}.${identifier(target)}`;
  }

  async check(source: SourceTables | undefined): Promise<string[]> {
    const targets = source?.tables.map((table) => this.targetOf(table)) ?? [];
    await checkDatabase(this.server, this.#options.database, targets);
    return await viewWarnings(this.server, this.#options.database, targets);
  }

  async claimOf(target: string): Promise<Claim | undefined> {
    const { comment } = (await this.describe(target)).get(versionColumn) ?? {};
    return comment?.startsWith('{"mirror":') ? JSON.parse(comment) : undefined;
  }

  async highestVersion(target: string): Promise<bigint | undefined> {
    const columns = await this.describe(target);
    if (columns.size === 0) return undefined;
    const version = columns.has(versionColumn) ? versionColumn : "0";
    const rows = await this.server.rows<[string]>(
      `SELECT toString(max(${version})) FROM ${
        this.sqlNameOf(target)
      } HAVING count() > 0`,
    );
    return rows![0] && BigInt(rows![0][0]);
  }

  otherTypes(
    target: string,
    { columns, key }: SourceTable,
  ): ChosenTypes {
    const found = this.#tables.get(target);
    return columns.flatMap((column) => {
      const [name] = column, { type } = found?.get(name) ?? {};
      return type &&
          innerType(type) !== typeOf(column, key.includes(name), this.keepsText)
        ? [[name, type]]
        : [];
    });
  }

  async fit(
    target: string,
    source: SourceTable,
    claim: Claim,
  ): Promise<string[]> {
    const table = this.sqlNameOf(target);
    let found = await this.describe(target);
    if (found.size === 0) {
      await this.#migrate(
        source,
        createStatement(table, source, this.keepsText),
      );
      found = await this.describe(target);
    }
    await this.#requireEngine(target, source, found);
    const changes = source.columns.flatMap((column) => {
      const [name] = column, { type } = found.get(name) ?? {};
      const wanted = typeOf(
        column,
        source.key.includes(name),
        this.keepsText && type === undefined,
      );
      if (type === undefined) {
        return `ADD COLUMN IF NOT EXISTS ${
          identifier(name)
        } Nullable(${wanted})`;
      }
      const inner = innerType(type);
      if (!holderOf(inner)) {
        throw new TableWait(
          source,
          `the type ${type} ` +
            `of the target may change values. Run: ALTER TABLE ${table} ${
              modification(name, type, wanted)
            }`,
        );
      }
      if (claim.chosen?.some(([each]) => each === name)) return [];
      // A key gets another type only if a value needs it.
      const common = found.get(name)!.isKey ? inner : commonType(inner, wanted);
      if (common === inner) return [];
      if (common === "String") this.warn(target, name, common);
      return modification(name, type, common);
    });
    const comment = JSON.stringify(claim);
    if (found.get(versionColumn)!.comment !== comment) {
      changes.push(`COMMENT COLUMN ${versionColumn} ${literal(comment)}`);
    }
    if (changes.length > 0) {
      await this.#migrate(source, `ALTER TABLE ${table} ${changes.join(", ")}`);
      await this.describe(target);
    }
    const known = [versionColumn, deletedColumn];
    known.push(...source.columns.map(([name]) => name));
    return [...found].flatMap(([name, { type, hasDefault }]) =>
      known.includes(name) || hasDefault || !type.startsWith("Nullable")
        ? []
        : name
    );
  }

  async read(
    { target, source, columns }: StoreTable,
    keys: readonly Key[],
    bytesMax: number,
  ): Promise<StoredRow[] | undefined> {
    const { key } = source, found = this.#tables.get(target)!;
    const texts = [versionColumn, ...key, ...columns].map((name) => {
      const column = source.columns.find(([each]) => each === name);
      return isFlag(innerType(found.get(name)?.type ?? ""), column)
        ? `toString(toUInt8(${identifier(name)}))`
        : `toString(${identifier(name)})`;
    });
    // The server would refuse or round a key that its column cannot hold.
    const holders = key.map((name) =>
      holderOf(innerType(found.get(name)?.type ?? ""))
    );
    const possible = keys.filter((each) =>
      each.every((text, k) => holders[k]?.(text) ?? true)
    );
    if (possible.length === 0) return [];
    const rows = await this.server.rows<string[]>(
      `SELECT ${texts} FROM ${this.sqlNameOf(target)} FINAL WHERE (${
        key.map(identifier)
      }) IN (${possible.map((each) => `(${each.map(literal)})`)})`,
      bytesMax,
    );
    return rows?.map((row) => ({
      version: BigInt(row[0]!),
      key: row.slice(1, 1 + key.length),
      values: row.slice(1 + key.length),
    }));
  }

  async write(
    table: StoreTable,
    rows: readonly StoredRow[],
  ): Promise<bigint | Refusal> {
    const { target, source, columns } = table;
    const inKey = columns.map((name) => source.key.indexOf(name));
    const lines = rows.map(({ key, values }) =>
      values ?? inKey.map((k) => key[k] ?? null)
    );
    return misfitIn(this, table, this.#tables.get(target)!, rows, lines) ??
      await this.#insert(target, columns, rows, lines) ??
      rows.reduce((mark, { version }) => version > mark ? version : mark, 0n);
  }

  async removeBelow(
    { target, source: { key } }: StoreTable,
    version: bigint,
  ): Promise<bigint> {
    const table = this.sqlNameOf(target), names = key.map(identifier);
    const limit = `toUInt128('${version}')`;
    await this.server.insert(
      `INSERT INTO ${table} (${names}, ${versionColumn}, ${deletedColumn}) ` +
        `SELECT ${names}, ${limit}, 1 FROM ${table} FINAL WHERE ${versionColumn} < ${limit}`,
      this.#engines.get(target) ?? "",
    );
    return await this.hasMark(target, version) ? version : 0n;
  }

  /** A mark is a version. Without `FINAL`, deletes count too. */
  async hasMark(target: string, mark: bigint): Promise<boolean> {
    const rows = await this.server.rows(
      `SELECT '' FROM ${
        this.sqlNameOf(target)
      } WHERE ${versionColumn} >= toUInt128('${mark}') LIMIT 1 SETTINGS final = 0`,
    );
    return rows!.length > 0;
  }

  identityOf(target: string): Promise<string> {
    return this.tableFact(target, "uuid");
  }

  [Symbol.dispose](): void {
    this.server[Symbol.dispose]();
  }

  /** Inserts the rows. If the server refuses them, halves them to find the refused row. */
  async #insert(
    target: string,
    columns: readonly string[],
    rows: readonly StoredRow[],
    lines: readonly (readonly (string | null)[])[],
  ): Promise<Refusal | undefined> {
    const found = this.#tables.get(target)!;
    const names = [...columns, versionColumn, deletedColumn];
    // The server reads a float exactly only in a cast.
    const casts = names.map((name, n) => {
      const { type } = found.get(name)!;
      const cast = `CAST(c${n}, ${literal(`Nullable(${innerType(type)})`)})`;
      return type.includes("Nullable(")
        ? cast
        : `if(c${names.length - 1} = '1', assumeNotNull(${cast}), ${cast})`;
    });
    const input = names.map((_, n) => `c${n} Nullable(String)`).join();
    const data = rows.map(({ version, values }, r) =>
      JSON.stringify([...lines[r]!, `${version}`, values ? "0" : "1"])
    );
    try {
      await this.server.insert(
        `INSERT INTO ${this.sqlNameOf(target)} (${names.map(identifier)}) ` +
          `SELECT ${casts} FROM format(JSONCompactEachRow, '${input}', ${
            literal(data.join("\n"))
          })`,
        this.#engines.get(target) ?? "",
      );
      return undefined;
    } catch (error) {
      if (!hasCode(error, Code.InvalidArgument)) throw error;
      if (rows.length === 1) return { row: rows[0]!, reason: error.message };
    }
    const part = (from: number, to?: number) =>
      this.#insert(
        target,
        columns,
        rows.slice(from, to),
        lines.slice(from, to),
      );
    return await part(0, rows.length >> 1) ?? await part(rows.length >> 1);
  }

  warn(table: string, column: string, type: string): void {
    this.#log.warn(
      `Column of a mirror became ${
        type === "String" ? "text" : "wider"
      }, to keep its values exact`,
      { table, column, type },
    );
  }

  async #migrate(source: SourceTable, statement: string): Promise<void> {
    await this.#run(statement).catch((error: ConveyorError) => {
      if (error.code === Code.Unavailable) throw error;
      throw new TableWait(
        source,
        `${error.message}. ` +
          `Mend that, or run at the target: ${statement}`,
      );
    });
  }

  async #requireEngine(
    target: string,
    source: SourceTable,
    found: Columns,
  ): Promise<void> {
    const engine = await this.tableFact(target, "engine_full");
    const sorted = [...found].filter(([, { isKey }]) => isKey);
    const fits = /^\w*ReplacingMergeTree\(/.test(engine) &&
      engine.includes(`${versionColumn}, ${deletedColumn})`) &&
      found.get(versionColumn)?.type === "UInt128" &&
      sorted.length === source.key.length &&
      sorted.every(([name]) => source.key.includes(name));
    if (fits) return void this.#engines.set(target, engine);
    const table = this.sqlNameOf(target);
    throw new TableWait(
      source,
      `${table} has another ` +
        `key, engine or version than a copy needs. Rename or drop it, and the mirror runs: ${
          createStatement(table, source, this.keepsText)
        }`,
    );
  }

  /** Runs a statement of a migration. Its error names it. */
  change(statement: string): Promise<void> {
    return this.#run(statement).catch((error: ConveyorError) => {
      if (error.code === Code.Unavailable) throw error;
      throw mirrorStop(`${error.message}, in: ${statement}`);
    });
  }

  async #run(statement: string): Promise<void> {
    await this.server.run(statement);
    // The claim is a comment.
    if (/^CREATE |^ALTER TABLE \S+ COMMENT COLUMN /.test(statement)) return;
    this.#log.info("Altered the target", { statement });
  }

  /** A column of `system.tables`. Empty if the table is missing. */
  async tableFact(target: string, column: string): Promise<string> {
    const rows = await this.server.rows<string[]>(
      `SELECT ${column} FROM system.tables WHERE database = ${
        literal(this.#options.database)
      } AND name = ${literal(target)}`,
    );
    return rows![0]?.[0] ?? "";
  }

  /** Empty if the table is missing. */
  async describe(target: string): Promise<Columns> {
    const columns = await readColumns(
      this.server,
      this.#options.database,
      target,
    );
    this.#tables.set(target, columns);
    return columns;
  }
}

/**
 * The tables of `sqlite` with `mirror: true`. A batch is one transaction. Three tables of the file hold the
 * claims, the position of each mirror's last delete, and the number of writes to each table.
 */
import { quote } from "../../../base/errors.ts";
import type {
  CascadeNotice,
  SourceColumn,
  SourceTable,
} from "../../../core/records/table_change.ts";
import { targetName } from "../../shared/mirror/options.ts";
import { TableWait } from "../../shared/mirror/stops.ts";
import type {
  ChosenTypes,
  Claim,
  DeleteLog,
  Key,
  MirrorStore,
  Refusal,
  StoredRow,
  StoreTable,
  VersionedTable,
} from "../../shared/mirror/versions/store.ts";
import { storeDriver } from "../../shared/mirror/versions/store_driver.ts";
import type {
  SinkDriver,
  SourceTables,
  StageContext,
  TableName,
} from "../../shared/contract/contract.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { Database, labelOf, returnArrays, rowFault } from "../database.ts";
import type { SinkOptions } from "../definition.ts";
import { type Affinity, creationOf, readLayout } from "../table.ts";
import { runCascade } from "./cascades.ts";
import { SqliteEditor } from "./editor.ts";
import {
  columnsNamed,
  storedText,
  textOf,
  typeOf,
  typeSql,
  type Value,
  valueOf,
  versionColumn,
  versionOf,
  versionText,
} from "./layout.ts";
import { pendingTransactionIn } from "./pending_transaction.ts";
import { triggerWarnings } from "./own_triggers.ts";

export const driver: SinkDriver<SinkOptions> = storeDriver(
  (options, stage) => new SqliteStore(options, stage),
  async (store) => (await import("./inspector.ts")).listingOf(store),
);

const ledger = `
  create table if not exists _conveyor_claims (target text collate nocase primary key, claim text not null);
  create table if not exists _conveyor_writes (target text collate nocase primary key, count integer not null);
  create table if not exists _conveyor_deletes (mirror text, origin text, position text not null, primary key (mirror, origin))`;
const versionDefinition = `${versionColumn} text not null default ''`;

export class SqliteStore implements MirrorStore {
  readonly serverName: string;
  readonly noun = "table";
  readonly storedText = storedText;
  readonly database: Database;
  readonly editor: SqliteEditor;
  readonly pendingTransaction: NonNullable<MirrorStore["pendingTransaction"]>;
  readonly #template: string;
  readonly #keepsText: boolean;

  readonly deletes: DeleteLog = {
    position: (mirror, origin) =>
      this.database.read(() =>
        this.database.all<{ position: string }>(
          "select position from _conveyor_deletes where mirror = ? and origin = ?",
          mirror,
          origin,
        )[0]?.position ?? ""
      ),
    advance: (...row) =>
      this.#run("replace into _conveyor_deletes values (?, ?, ?)", ...row),
  };

  constructor(options: SinkOptions, stage: StageContext) {
    const { path, table } = options;
    this.#keepsText = options.keep_text;
    // Tables are copied one after the other, so a foreign key would refuse rows.
    this.database = new Database(path, stage, "create", "foreign_keys = off");
    this.serverName = labelOf(path);
    this.#template = table || "{{schema}}_{{table}}";
    this.editor = new SqliteEditor(this.database, stage.log, this.#keepsText);
    this.pendingTransaction = pendingTransactionIn(
      this.database,
      `${stage.pipelineId}/${stage.stageId}`,
    );
  }

  targetOf(table: TableName): string {
    return targetName(this.#template, table);
  }

  async atomically(work: () => Promise<void>): Promise<void> {
    const { database } = this;
    await database.write(() => {
      database.exec(ledger);
      return work();
    }).catch((error) => Promise.reject(database.fault(error)));
  }

  check(source: SourceTables | undefined): Promise<string[] | undefined> {
    const targets = source?.tables.map((it) => this.targetOf(it)) ?? [];
    return this.#ifFile(() => triggerWarnings(this.database, targets));
  }

  claimOf(target: string): Promise<Claim | undefined> {
    return this.#ifThere(target, () => {
      const [row] = this.affinities("_conveyor_claims").size === 0
        ? []
        : this.database.all<{ claim: string }>(
          "select claim from _conveyor_claims where target = ?",
          target,
        );
      // A table that someone has created again lacks the version.
      const isCopy = row && this.affinities(target).has(versionColumn);
      return isCopy ? JSON.parse(row.claim) : undefined;
    });
  }

  highestVersion(target: string): Promise<bigint | undefined> {
    return this.#ifThere(target, () => {
      const version = this.affinities(target).has(versionColumn)
        ? versionColumn
        : "''";
      const { highest } = this.database.all<{ highest: string | null }>(
        `select max(${version}) as highest from ${identifier(target)}`,
      )[0]!;
      return highest === null ? undefined : versionOf(highest);
    });
  }

  otherTypes(
    target: string,
    { columns, key }: SourceTable,
  ): ChosenTypes {
    const found = readLayout(this.database, target)?.columns ?? [];
    return found.flatMap(({ name, type }) => {
      const column = columns.find(([each]) => each === name);
      return column &&
          type.toLowerCase() !==
            typeOf(column, key.includes(name), this.#keepsText)
        ? [[name, type]]
        : [];
    });
  }

  /** Returns no columns, because an update keeps the values of columns that only the target has. */
  async fit(
    target: string,
    source: SourceTable,
    claim: Claim,
  ): Promise<string[]> {
    const { database } = this, { columns, key } = source;
    const types = columns.map((column) =>
      typeOf(column, key.includes(column[0]), this.#keepsText)
    );
    const definitions = columns.map((column, n) =>
      `${identifier(column[0])} ${typeSql(column, types[n]!)}`
    );
    const creation = creationOf(
      target,
      [...definitions, versionDefinition],
      key,
    );
    if (!readLayout(database, target)) database.exec(creation);
    const [primary] = readLayout(database, target)!.keys;
    const found = this.affinities(target);
    if (
      !primary?.isPlain || primary.columns.length !== key.length ||
      key.some((name) => !primary.columns.includes(name))
    ) {
      throw new TableWait(
        source,
        `${quote(target)} has ` +
          `another key than a copy needs. Rename or drop it, and the mirror runs: ${creation}`,
      );
    }
    const add = `alter table ${identifier(target)} add column`;
    columns.forEach(([name], n) => {
      if (!found.has(name)) this.editor.alter(`${add} ${definitions[n]}`);
    });
    if (!found.has(versionColumn)) {
      this.editor.alter(`${add} ${versionDefinition}`);
    }
    columns.forEach((column, n) => {
      if (claim.chosen?.some(([name]) => name === column[0])) return;
      const holdsAll = [
        undefined,
        "text",
        "blob",
        "numeric",
        typeOf(column, key.includes(column[0])),
      ]
        .includes(found.get(column[0]));
      if (holdsAll || this.editor.convert(target, column, types[n]!)) return;
      this.editor.makeText(target, column);
    });
    await this.editor.setClaim(target, claim);
    return [];
  }

  read(
    { target, source, columns }: StoreTable,
    keys: readonly Key[],
    bytesMax: number,
  ): Promise<readonly StoredRow[] | undefined> {
    const { key } = source, keyColumns = columnsNamed(source, key);
    const sources = columnsNamed(source, columns);
    return this.database.read(() => {
      const found = this.affinities(target), rows: StoredRow[] = [];
      const version = found.has(versionColumn) ? versionColumn : "''";
      const select = this.database.prepared(
        `select ${[version, ...columns.map(identifier)]} from ${
          identifier(target)
        } where ${matching(key)}`,
      );
      returnArrays(select);
      let bytes = 0;
      for (const texts of keys) {
        const wanted = keyValues(found, keyColumns, texts);
        const row = wanted && select.get(...wanted) as unknown as Value[];
        if (!row) continue;
        const [version, ...values] = row.map((value, n) =>
          textOf(value, sources[n - 1])
        );
        for (const value of values) bytes += value?.length ?? 0;
        if (bytes > bytesMax) return undefined;
        rows.push({ key: texts, version: versionOf(version!), values });
      }
      return rows;
    });
  }

  write(
    table: StoreTable,
    rows: readonly StoredRow[],
  ): Promise<bigint | Refusal> {
    return Promise.try(() =>
      this.#write(table, rows) ?? this.#nextMark(table.target)
    );
  }

  async removeBelow({ target }: StoreTable, version: bigint): Promise<bigint> {
    await this.#run(
      `delete from ${identifier(target)} where ${versionColumn} < ?`,
      versionText(version),
    );
    return this.#nextMark(target);
  }

  cascade(
    notice: CascadeNotice,
    tables: readonly VersionedTable[],
  ): Promise<bigint | string> {
    return Promise.try(() =>
      runCascade(this, notice, tables) ??
        this.#nextMark(tables.at(-1)![0].target)
    );
  }

  hasMark(target: string, mark: bigint): Promise<boolean> {
    return Promise.try(() =>
      this.database.all(
        "select 1 from _conveyor_writes where target = ? and count >= ?",
        target,
        mark,
      ).length > 0
    );
  }

  /** The columns of a table. Empty if it is missing. It needs a transaction. */
  affinities(target: string): ReadonlyMap<string, Affinity> {
    const { columns = [] } = readLayout(this.database, target) ?? {};
    return new Map(columns.map(({ name, affinity }) => [name, affinity]));
  }

  [Symbol.dispose](): void {
    this.database.close();
  }

  #write(
    { target, source, columns, chosen }: StoreTable,
    rows: readonly StoredRow[],
  ): Refusal | undefined {
    const { key } = source, keyColumns = columnsNamed(source, key);
    const sources = columnsNamed(source, columns);
    const table = identifier(target), found = this.affinities(target);
    const types = columns.map((name) => found.get(name)!);
    const names = [...columns, versionColumn].map(identifier);
    const changed = [...columns, versionColumn]
      .filter((name) => !key.includes(name)).map(identifier);
    const put = this.database.prepared(
      `insert into ${table} as target (${names}) values (${
        names.map(() => "?")
      }) on conflict (${key.map(identifier)}) do update set ${
        changed.map((name) => `${name} = excluded.${name}`)
      } where target.${versionColumn} <= excluded.${versionColumn}`,
    );
    const remove = this.database.prepared(
      `delete from ${table} where ${matching(key)} and ${versionColumn} <= ?`,
    );
    // Deletes come first, so that a unique value can move to another row.
    const ordered = [
      ...rows.filter(({ values }) => !values),
      ...rows.filter(({ values }) => values),
    ];
    for (const row of ordered) {
      const values = row.values?.map((text, n) =>
        text === null ? null : valueOf(types[n]!, text, sources[n]!)
      );
      const misfit = sources[values?.indexOf(undefined) ?? -1];
      if (misfit) {
        const [column, type = ""] = chosen?.find(([it]) => it === misfit[0]) ??
          [];
        return {
          row,
          misfit: column === undefined ? undefined : {
            ...{ column, type, text: row.values![values!.indexOf(undefined)]! },
            wayOut: `Or, to get the mirror's type, run at the target: ${
              key.includes(column)
                ? `drop table ${table}`
                : `alter table ${table} drop column ${identifier(column)}`
            }`,
          },
          reason: `the column ${quote(misfit[0])} needs the type text`,
          mend: () => Promise.try(() => this.editor.makeText(target, misfit)),
        };
      }
      const bound = values as Value[] ?? keyValues(found, keyColumns, row.key);
      try {
        if (bound) {
          (values ? put : remove).run(...bound, versionText(row.version));
        }
      } catch (error) {
        const refusal = rowFault(error);
        if (!refusal) throw error;
        return { row, reason: refusal.message };
      }
    }
  }

  #nextMark(target: string): bigint {
    const [row] = this.database.all<{ count: number }>(
      "insert into _conveyor_writes values (?, 1) on conflict do update set count = count + 1 returning count",
      target,
    );
    return BigInt(row!.count);
  }

  /** Undefined if the file or the table is missing. */
  #ifThere<T>(target: string, work: () => T): Promise<T | undefined> {
    return this.#ifFile(() =>
      this.affinities(target).size > 0 ? work() : undefined
    );
  }

  async #ifFile<T>(work: () => T): Promise<T | undefined> {
    const { database } = this;
    try {
      if (!database.exists) return undefined;
      return await database.read(work);
    } catch (error) {
      throw database.fault(error);
    }
  }

  /** Runs a statement in the transaction of `atomically`. */
  #run(sql: string, ...values: Value[]): Promise<void> {
    return Promise.try(() => void this.database.prepared(sql).run(...values));
  }
}

function matching(key: readonly string[]): string {
  return key.map((name) => `${identifier(name)} = ?`).join(" and ");
}

/** Undefined if no row can have this key. */
function keyValues(
  found: ReadonlyMap<string, Affinity>,
  key: readonly SourceColumn[],
  texts: Key,
): Value[] | undefined {
  const values = key.map((column, k) =>
    valueOf(found.get(column[0]) ?? "text", texts[k]!, column)
  );
  return values.includes(undefined) ? undefined : values as Value[];
}

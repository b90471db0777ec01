/**
 * The source's picture of its tables and their types. The stream tells of a new column only with the
 * table's next change, and never of a new enum label. So the catalog is read again every few seconds.
 */
import { systemClock } from "../../../../base/clock.ts";
import type { Log } from "../../../../base/log.ts";
import {
  databaseIdOf,
  lockTimeout,
  type Settings,
  type Sql,
} from "../database.ts";
import type { SourceOptions } from "../definition.ts";
import {
  postgresCatalogCheckMs,
  postgresLockTimeoutMs,
  postgresTablesCheckShare,
} from "../limits.ts";
import {
  type CatalogTable,
  catalogTables,
  keyObstacle,
  type Published,
  publishedTables,
} from "./catalog_tables.ts";
import { CatalogTypes, type TypeUse } from "./catalog_types.ts";
import type { TableMarks } from "./copy_state.ts";

export type KnownTable = CatalogTable & TableMarks;

/** The settings of a connection that reads the catalog and writes markers. */
export const catalogSettings: Settings = {
  search_path: "pg_catalog",
  lock_timeout: `${postgresLockTimeoutMs}`,
  // A marker need not wait for a standby.
  synchronous_commit: "local",
  jit: "off",
};

export class Catalog {
  /** The tables that can be copied, by id. Each refresh makes a new map. */
  tables: ReadonlyMap<number, KnownTable> = new Map();
  /** Why published tables cannot be copied, by their names. */
  leftOut: ReadonlyMap<string, string> = new Map();
  types: CatalogTypes = new CatalogTypes();
  /** Tells this database from a copy of it. */
  database = "";
  dueMs = 0;
  readonly #sql: Sql;
  readonly #options: SourceOptions;
  readonly #publication: string;
  readonly #log: Log;
  /** Types that changes have, and the tables may no longer have. */
  readonly #ofStream: TypeUse[] = [];
  #published: readonly Published[] | undefined;
  #labelSum = "";

  constructor(sql: Sql, options: SourceOptions, slot: string, log: Log) {
    this.#sql = sql;
    this.#options = options;
    this.#publication = options.publication ?? slot;
    this.#log = log;
  }

  async refresh(): Promise<void> {
    const sql = this.#sql, options = this.#options;
    const startMs = systemClock.monotonicMs();
    this.database ||= await databaseIdOf(sql);
    this.#labelSum = await this.#readLabelSum();
    this.#published = await publishedTables(
      sql,
      this.#publication,
      !options.publication,
    ).catch((error) => {
      if (error.code === lockTimeout && this.#published) return this.#published;
      throw error;
    });
    const found = this.#withKey(
      await catalogTables(sql, options, this.#published),
    );
    const used = [...found.flatMap((it) => it.columns), ...this.#ofStream];
    const types = this.types = await CatalogTypes.read(sql, used);
    this.tables = new Map(found.map((table) => [
      table.id,
      { ...table, labels: types.labels(table.columns) },
    ]));
    const nowMs = systemClock.monotonicMs();
    this.dueMs = nowMs + Math.max(
      postgresCatalogCheckMs,
      (nowMs - startMs) / postgresTablesCheckShare,
    );
  }

  /** Refreshes the catalog, with the types of these columns too. */
  async learn(columns: readonly TypeUse[]): Promise<void> {
    this.#ofStream.push(...columns.filter((it) => !this.types.has(it)));
    await this.refresh();
  }

  /** Afterwards, `types` has each label that a row has used until now. */
  async refreshLabels(): Promise<void> {
    if (await this.#readLabelSum() !== this.#labelSum) await this.refresh();
  }

  /** False if the table was altered since the last refresh. */
  async isCurrent(table: KnownTable): Promise<boolean> {
    const { id, entry, names, filter, sendsGenerated } = table;
    const published = { id, entry, names, filter, sendsGenerated } as Published;
    const [now] = await catalogTables(this.#sql, this.#options, [published]);
    return now?.shape === table.shape;
  }

  isPartition(id: number): boolean {
    return this.tables.values().some(({ partitions }) =>
      partitions.some((partition) => partition.id === id)
    );
  }

  async #readLabelSum(): Promise<string> {
    const [row] = await this.#sql`
      select coalesce(sum(hashtext(oid || enumlabel)), 0)::text as sum from pg_enum`;
    return row!.sum;
  }

  /** Returns the tables that have a key, and notes the others. */
  #withKey(tables: readonly CatalogTable[]): CatalogTable[] {
    const before = this.leftOut, leftOut = this.leftOut = new Map();
    return tables.filter((table) => {
      const name = `${table.schema}.${table.name}`, reason = keyObstacle(table);
      if (!reason) return true;
      if (!before.has(name)) {
        this.#log.error(`Table ${name} is left out: ${reason}`);
      }
      leftOut.set(name, reason);
      return false;
    });
  }
}

/**
 * The source's picture of its tables and their types. The stream tells of a new column only with the
 * table's next change, and never of a new enum label. So the catalog is read again every few seconds.
 */
import type { PendingQuery } from "postgres";
import { systemClock } from "../../../base/clock.ts";
import { pollMs } from "../../../base/poll.ts";
import {
  excludedSuspicion,
  type ExcludedTables,
  excludedTables,
  excludedTablesName,
  type ListedTable,
} from "../../shared/mirror/backfill/excluded_tables.ts";
import {
  type Excluder,
  excluderOf,
  type Exclusions,
  exclusionsName,
  review,
} from "../../shared/mirror/backfill/exclusions.ts";
import {
  type Relative,
  type RelativeCheck,
  relativeCheckOf,
} from "../../shared/mirror/backfill/relatives.ts";
import type { StageContext } from "../../shared/contract/contract.ts";
import {
  databaseIdOf,
  lockTimeout,
  type Settings,
  type Sql,
} from "../database.ts";
import {
  hasWildcard,
  matcherOf,
} from "../../shared/placeholders/table_patterns.ts";
import type { Relation } from "../wire/pgoutput.ts";
import type { SourceOptions } from "../definition.ts";
import { postgresLockTimeoutMs, postgresTablesCheckShare } from "../limits.ts";
import { jsonParameter } from "../changes/catalog_query.ts";
import { mirrorText } from "../changes/settings.ts";
import { type TableRules, tableRules } from "./catalog_rules.ts";
import {
  type CatalogColumn,
  type CatalogTable,
  catalogTables,
  isMigrated,
  keyObstacle,
  matchingPatterns,
  type Published,
  publishedTables,
  without,
  withoutPartitions,
} from "./catalog_tables.ts";
import { CatalogTypes, type TypeUse } from "./catalog_types.ts";
import type { CopyState } from "./copy_state.ts";
import { sumOf } from "./layouts.ts";
import { type MarkedColumn, nameSum } from "./table_marks.ts";
import { type Snapshot, snapshotOf } from "./visibility.ts";

/** Pause between two looks at the catalog. A new column or table is noticed within this time. */
const postgresCatalogCheckMs = 2_000;

export interface KnownTable extends CatalogTable {
  readonly columns: readonly (CatalogColumn & MarkedColumn)[];
  readonly definitions: number;
  readonly rules: TableRules | undefined;
}

/** Only the running source has `save`. */
export interface CatalogStage extends Pick<StageContext, "log"> {
  readonly load: (name: string) => Promise<string | undefined> | undefined;
  readonly save?: (name: string, text: string) => Promise<void> | undefined;
}

/** The settings of a connection that reads the catalog and writes markers. */
export const catalogSettings: Settings = {
  ...mirrorText,
  standard_conforming_strings: "on",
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
  /** True if the catalog was read after this transaction. */
  sees: Snapshot = () => false;
  isExcluded: Excluder = () => false;
  /** True if the options exclude tables or columns. */
  readonly isGuarded: boolean;
  /** By the id of the table. The second map has the suspicions about columns alone. */
  #suspicions: ReadonlyMap<number, string> = new Map();
  #columnSuspicions: ReadonlyMap<number, string> = new Map();
  #checkRelatives: RelativeCheck = () => undefined;
  /** By the id of the table: the LSN up to which its changes may be those of an excluded partition. */
  readonly #withheld = new Map<number, { untilLsn: number }>();
  /** What was copied before this read. */
  copied: CopyState["tables"] = {};
  readonly options: SourceOptions;
  readonly #sql: Sql;
  readonly #publication: string;
  readonly #stage: CatalogStage;
  #exclusions: string | undefined;
  #reviewed = "";
  #excludedTables: ExcludedTables | undefined;
  /** A checksum of each name that this read has had in `tables`. */
  readonly #sentNames = new Set<number>();
  /** Types that changes have, and the tables may no longer have. */
  readonly #ofStream = new Map<string, TypeUse>();
  #published: readonly Published[] | undefined;
  #labelSum = "";

  constructor(
    sql: Sql,
    options: SourceOptions,
    slot: string,
    stage: CatalogStage,
  ) {
    this.#sql = sql;
    this.options = options;
    this.#publication = options.publication ?? slot;
    this.#stage = stage;
    this.isGuarded = Boolean(options.exclude ?? options.exclude_columns);
  }

  async refresh(): Promise<void> {
    const sql = this.#sql, options = this.options;
    const startMs = systemClock.monotonicMs(), withheld = [...this.#withheld];
    this.database ||= await databaseIdOf(sql);
    const { labelSum, snapshot } = await this.#readHead();
    this.#labelSum = labelSum;
    this.#published = await publishedTables(
      sql,
      this.#publication,
      !options.publication,
    ).catch((error) => {
      if (error.code === lockTimeout && this.#published) return this.#published;
      throw error;
    });
    const all = await catalogTables(sql, options, this.#published);
    await this.#holdTables();
    const found = this.#sendable(await this.#exclude(all));
    for (const [id, span] of withheld) {
      if (span.untilLsn < Infinity || this.suspicionOf(id)) continue;
      const [now] =
        await sql`select (pg_current_wal_insert_lsn() - '0/0')::float8 as lsn`;
      span.untilLsn = now!.lsn;
    }
    const used = [
      ...found.flatMap((it) => it.columns),
      ...this.#ofStream.values(),
    ];
    const types = await CatalogTypes.read(sql, used);
    const rules = await tableRules(sql, found, this.tables);
    this.types = types;
    this.sees = snapshotOf(snapshot);
    this.tables = new Map(found.map((table) => [table.id, {
      ...table,
      columns: table.columns.map((it) => ({ ...it, labels: types.labels(it) })),
      rules: rules.get(table.id),
      definitions: sumOf([
        rules.get(table.id)?.ruled,
        types.definitions(table.columns),
        table.tree.map(({ id, schema, name }) => [id, schema, name]),
      ]),
    }]));
    const nowMs = systemClock.monotonicMs();
    this.dueMs = nowMs + Math.max(
      pollMs(postgresCatalogCheckMs),
      (nowMs - startMs) / postgresTablesCheckShare,
    );
  }

  /** Refreshes the catalog, with the types of these columns too. */
  async learn(columns: readonly TypeUse[]): Promise<void> {
    // A type that is known now can leave its table before this refresh.
    for (const { type, modifier } of columns) {
      this.#ofStream.set(`${type}/${modifier}`, { type, modifier });
    }
    await this.refresh();
  }

  /** Afterwards, `types` has each label that a row has used until now. */
  async refreshLabels(): Promise<void> {
    const { labelSum } = await this.#readHead();
    if (labelSum !== this.#labelSum) await this.refresh();
  }

  /**
   * Selects the ids of those tables that were renamed since the last refresh, or have an altered column. It follows
   * each chunk. With exclusions, a new partition counts too, because the chunk may have its rows.
   */
  outdated(tables: readonly KnownTable[]): PendingQuery<{ id: number }[]> {
    const known = tables.map((it) => ({
      ...{ id: it.id, schema: it.schema, name: it.name, altered: it.altered },
      generated: it.sendsGenerated,
      tree: this.isGuarded ? it.tree.reduce((sum, { id }) => sum + id, 0) : 0,
    }));
    return this.#sql`
      select id::bigint::float8 as id from json_to_recordset(${
        jsonParameter(this.#sql, known)
      }::json) t (id oid, schema name, name name, altered float8, generated boolean, tree float8)
      where not exists(
        select from pg_class c join pg_namespace n on n.oid = relnamespace
        where c.oid = id and nspname = schema and relname = name and altered = (
          select sum(xmin::text::bigint)::float8 from pg_attribute
          where attrelid = c.oid and attnum > 0 and not attisdropped
            and (attgenerated = '' or attgenerated = 's' and generated)
        ) and (tree = 0 or tree = (
          with recursive below(part) as (
            select c.oid union all select inhrelid from below join pg_inherits on inhparent = part
          ) select sum(part::bigint)::float8 from below
        )) offset 0)`;
  }

  /** True if a partition that no look has found in this table may have excluded values. */
  suspects(table: Relation, partition: Relative): boolean {
    const excluded = this.#excludedTables?.[partition.id];
    const isLikeOthers = excluded && hasWildcard(excluded) &&
      this.tables.get(table.id)?.tree.slice(1).some(({ schema, name }) =>
        matcherOf([excluded])(schema, name)
      );
    return Boolean(
      excluded && !isLikeOthers ||
        this.#checkRelatives(table, table.columns, [partition]),
    );
  }

  /** Leaves the table's changes to a copy, until the stream has passed a later look that finds no suspicion. */
  withhold(id: number): void {
    this.#withheld.set(id, { untilLsn: Infinity });
    this.dueMs = 0;
  }

  /** True if the table's changes that commit at this LSN must make no records. */
  withholds(id: number, lsn: number): boolean {
    return this.#suspicions.has(id) ||
      lsn <= (this.#withheld.get(id)?.untilLsn ?? -1);
  }

  isPartition(id: number): boolean {
    return this.tables.values().some(({ partitions }) =>
      partitions.some((partition) => partition.id === id)
    );
  }

  async #readHead(): Promise<{ labelSum: string; snapshot: string }> {
    const [row] = await this.#sql`
      select coalesce(sum(hashtext(oid || enumlabel)), 0)::text as sum,
        pg_current_snapshot()::text as snapshot from pg_enum`;
    return { labelSum: row!.sum, snapshot: row!.snapshot };
  }

  /** The cluster knows each excluded column before the source uses the tables. */
  async #exclude(
    tables: readonly CatalogTable[],
  ): Promise<readonly CatalogTable[]> {
    const { options } = this, stage = this.#stage;
    // Without patterns, the cluster must still forget the columns of earlier ones.
    if (!options.exclude_columns && this.#exclusions === "{}") return tables;
    const reviewed = JSON.stringify(
      tables.map((it) => [it.id, it.shape, it.altered, relativesOf(it)]),
    );
    if (reviewed !== this.#reviewed) await this.#review(tables);
    // Only the running source knows that the cluster has nothing newer.
    if (stage.save) this.#reviewed = reviewed;
    return options.exclude_columns
      ? tables.map((table) => without(table, this.isExcluded))
      : tables;
  }

  async #review(tables: readonly CatalogTable[]): Promise<void> {
    const { options } = this, stage = this.#stage;
    const stored = this.#exclusions ?? await stage.load(exclusionsName) ?? "{}";
    const before: Exclusions = JSON.parse(stored);
    const unknown = options.exclude_columns?.filter((it) => !before[it]) ?? [];
    const { exclusions, suspicions } = review(
      before,
      tables,
      options,
      ({ id, shape }) => this.copied[id]?.[0] === shape,
      await matchingPatterns(this.#sql, unknown),
      (table) => isMigrated(table, this.copied[table.id], options),
    );
    const text = JSON.stringify(exclusions);
    if (text !== stored) await stage.save?.(exclusionsName, text);
    if (stage.save) this.#exclusions = text;
    const check = this.#checkRelatives = relativeCheckOf(exclusions, options);
    this.#columnSuspicions = new Map(tables.flatMap((it) => {
      const suspicion = check(it, it.streamed, relativesOf(it)) ??
        suspicions.get(it.id);
      return suspicion ? [[it.id, suspicion]] : [];
    }));
    this.isExcluded = excluderOf(exclusions, options);
  }

  /** Runs after the tables are read, so it knows each of them and their partitions. */
  async #holdTables(): Promise<void> {
    const { options } = this, stage = this.#stage, sent = this.#sentNames;
    if (!options.exclude) return;
    const before: ExcludedTables = stage.save && this.#excludedTables ||
      JSON.parse(await stage.load(excludedTablesName) ?? "{}");
    const all = await this.#sql<ListedTable[]>`
      select c.oid::bigint::float8 as id, nspname as schema, relname as name,
        case when relispartition then pg_partition_root(c.oid)::oid::bigint::float8 end as root
      from pg_class c join pg_namespace n on n.oid = relnamespace
      where relkind in ('r', 'p') and relpersistence <> 't'
        and nspname not in ('pg_catalog', 'information_schema')`;
    for (const table of this.tables.values()) sent.add(nameSum(table));
    for (const seen of Object.values(this.copied)) {
      if (seen[6]) sent.add(seen[6][1]);
    }
    const now = excludedTables(
      before,
      all,
      options,
      (it) => sent.has(nameSum(it)),
    );
    const text = JSON.stringify(now);
    if (text !== JSON.stringify(before)) {
      await stage.save?.(excludedTablesName, text);
    }
    this.#excludedTables = now;
  }

  /** Why the table waits, if it may have excluded values. */
  suspicionOf(id: number): string | undefined {
    const excluded = this.#excludedTables ?? {};
    return this.#suspicions.get(id) ?? excludedSuspicion(excluded, id, []);
  }

  /** Returns the tables that have a key and no suspicion, and notes the others. */
  #sendable(tables: readonly CatalogTable[]): CatalogTable[] {
    const before = this.leftOut, leftOut = this.leftOut = new Map();
    this.#suspicions = new Map(tables.flatMap(({ id, tree }) => {
      const suspicion =
        excludedSuspicion(this.#excludedTables ?? {}, id, tree) ??
          this.#columnSuspicions.get(id);
      return suspicion ? [[id, suspicion]] : [];
    }));
    return withoutPartitions(tables).filter((table) => {
      const name = `${table.schema}.${table.name}`;
      const reason = this.suspicionOf(table.id) ?? keyObstacle(table);
      if (!reason) return true;
      if (!before.has(name)) {
        this.#stage.log.error(`Table ${name} is left out: ${reason}`);
      }
      leftOut.set(name, reason);
      return false;
    });
  }
}

function relativesOf({ tree, ancestors }: CatalogTable): Relative[] {
  return [...tree.slice(1), ...ancestors]
    .map(({ id, schema, name }) => ({ id, schema, name }));
}

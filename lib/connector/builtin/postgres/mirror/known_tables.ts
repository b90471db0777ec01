/** Remembers the target's tables between batches, so that a batch reads no catalog. */
import type { BatchView } from "../../../../data/batch_view.ts";
import type {
  SourceColumn,
  SourceTable,
} from "../../../../data/table_change.ts";
import { refusedChange } from "../../../../mirror/stops.ts";
import { identifier } from "../../../sql/clauses.ts";
import { oldKeysOf } from "./ledger.ts";
import { requireKeyIndex, typeSql } from "./migrations.ts";
import {
  type OwnedTable,
  ownedTable,
  type Target,
  tracksKey,
} from "./notices.ts";
import { requireRole } from "./table_checks.ts";
import { TableStatements } from "./table_statements.ts";
import { sqlNameOf } from "./target_table.ts";

interface KnownTable extends OwnedTable {
  /** The columns of the target that a function fills. */
  readonly added: SourceColumn[];
}

export class KnownTables {
  readonly #target: Target;
  /** By the quoted name of the source. */
  readonly #tables = new Map<string, KnownTable>();

  constructor(target: Target) {
    this.#target = target;
  }

  /** Without `source`, all tables are read again. */
  forget(source?: SourceTable): void {
    if (source) this.#tables.delete(sqlNameOf(source));
    else this.#tables.clear();
  }

  /** True if the table is known, and had rows when its running copy began. */
  hasOldRows(source: SourceTable): boolean {
    return Boolean(this.#tables.get(sqlNameOf(source))?.claim.old_key);
  }

  async get(source: SourceTable): Promise<KnownTable> {
    let known = this.#tables.get(sqlNameOf(source));
    if (known) return known;
    known = { ...await ownedTable(this.#target, source), added: [] };
    await requireRole(
      this.#target.sql,
      known.table,
      this.#target.ledger.isReplica,
    );
    this.#tables.set(sqlNameOf(source), known);
    return known;
  }

  /** Stops at record `i` if the target lacks a column or the key. */
  async statements(
    batch: BatchView,
    i: number,
    source: SourceTable,
    makesRoom: boolean,
  ): Promise<TableStatements> {
    const { table, claim, added } = await this.get(source);
    const names = new Set(table.columns.map(({ name }) => name));
    const [name, type] = source.columns.find(([name]) => !names.has(name)) ??
      [];
    if (name !== undefined) {
      throw refusedChange(
        batch,
        i,
        source,
        `the target has lost a column. Run there: alter table ${table.sqlName} add ${
          identifier(name)
        } ${typeSql(type!)}. Then copy the table again with "conveyor recopy"`,
      );
    }
    return new TableStatements(batch, {
      columns: [...source.columns, ...added],
      key: source.key,
      target: table,
      keyIndex: requireKeyIndex(source, table),
      oldKeys: tracksKey(claim, source) ? oldKeysOf(claim) : undefined,
      isReplica: this.#target.ledger.isReplica,
    }, makesRoom);
  }

  /** The source does not know the type of a field that a function adds, so the target needs its column. */
  async addField(
    batch: BatchView,
    i: number,
    source: SourceTable,
    field: string,
  ): Promise<void> {
    const { table, added } = await this.get(source);
    const column = table.columns.find(({ name }) => name === field);
    if (column) return void added.push([field, column.plainType]);
    throw refusedChange(
      batch,
      i,
      source,
      `the field ${
        JSON.stringify(field)
      } has no column. Run at the target, with the type that it needs: ` +
        `alter table ${table.sqlName} add ${identifier(field)} text`,
    );
  }
}

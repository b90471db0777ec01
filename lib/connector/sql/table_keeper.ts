/**
 * Keeps the description of a sink's table. With `create: true` it also decides how the table must change
 * before a batch, so that each field has a column that holds its values unchanged.
 */
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import type { Log } from "../../base/log.ts";
import type { BatchView } from "../../data/batch_view.ts";
import { fieldNamed } from "../../data/field.ts";
import { isTombstone } from "../../data/tombstone.ts";
import { unknownType } from "../../table/data_type.ts";
import type { SessionCall } from "../connection/session_writer.ts";
import type { StageContext } from "../contract.ts";
import { BinaryValues } from "./binary_values.ts";
import { createdColumnsMax, tableChangesMax } from "./limits.ts";
import { fieldsOf, type NewColumn, valueType } from "./new_columns.ts";
import type { TableOptions } from "./options.ts";
import { noFieldRefusal } from "./row_refusals.ts";
import { Rows } from "./rows.ts";
import {
  type Catalog,
  namedColumns,
  type StoredColumn,
  type Table,
  tableMisfit,
  tableOf,
} from "./table.ts";

export interface TableStore<C extends StoredColumn> {
  /** Undefined if the table does not exist. */
  read(): Promise<Catalog<C> | undefined>;
  /** Is atomic, and leaves out what another writer has done in the meantime. */
  change(change: TableChange): Promise<void>;
  /** True if a column can have this name beside the others. */
  canName(name: string, others: readonly string[]): boolean;
}

export interface TableChange {
  /** Set for a new table: its primary key, which may be empty. */
  readonly key?: readonly string[];
  readonly added: readonly NewColumn[];
  /** The columns that become text. */
  readonly widened: readonly string[];
}

export class TableKeeper<C extends StoredColumn> {
  readonly #options: TableOptions;
  readonly #store: TableStore<C>;
  readonly #log: Log;
  readonly #binaries: BinaryValues;
  /** The table as the last batch found it. */
  #table: Table<C> | undefined;

  constructor(
    options: TableOptions,
    store: TableStore<C>,
    { log, types }: StageContext,
  ) {
    this.#binaries = new BinaryValues(types);
    this.#options = options;
    this.#store = store;
    this.#log = log;
  }

  /** Throws FailedPrecondition if no record could be written. Undefined if a batch will create the table. */
  async check(): Promise<Table<C> | undefined> {
    const options = this.#options, catalog = await this.#read();
    const names = catalog?.names ?? [];
    const added = this.#lacking(names);
    for (const [at, name] of added.entries()) {
      if (this.#canName(name, [...names, ...added.slice(0, at)])) continue;
      throw tableMisfit(options, `no column can have the name ${quote(name)}`);
    }
    if (!catalog) return void primaryKeyOf(options);
    const columns = options.columns &&
      new Map([...options.columns].filter(([name]) => !added.includes(name)));
    return tableOf(catalog, { ...options, columns });
  }

  /** The rows for the table of the last batch. Undefined if there is none, or if it must change. */
  async rowsAsBefore(batch: BatchView): Promise<Rows<C> | undefined> {
    const rows = this.#table && new Rows(batch, this.#table);
    if (!rows || this.#changeFor(batch, rows)) return undefined;
    await this.#binaries.convert(rows);
    return rows;
  }

  /** Reads the table again. Undefined if it is missing, and all records were refused for having no field. */
  async rows(
    batch: BatchView,
    call: Pick<SessionCall, "refuse">,
  ): Promise<Rows<C> | undefined> {
    const options = this.#options;
    for (let round = 0; round <= tableChangesMax; round++) {
      const catalog = await this.#read();
      let change = catalog
        ? this.#additions(batch, catalog.names, this.#lacking(catalog.names))
        : this.#creation(batch);
      if (catalog && !change) {
        const rows = new Rows(batch, this.#table = this.#tableOf(catalog));
        change = this.#changeFor(batch, rows);
        if (!change) {
          await this.#binaries.convert(rows);
          return rows;
        }
      }
      if (!change) {
        for (let i = 0; i < batch.count; i++) {
          if (options.tombstones === "delete" && isTombstone(batch, i)) {
            continue;
          }
          call.refuse(i, noFieldRefusal(batch, i, options.table));
        }
        return undefined;
      }
      await this.#store.change(change);
      this.#report(change);
    }
    throw new ConveyorError(
      Code.Unavailable,
      `Table ${quote(options.table)} changes while the sink adds its columns`,
    );
  }

  async #read(): Promise<Catalog<C> | undefined> {
    const catalog = await this.#store.read();
    if (catalog || this.#options.create) return catalog;
    throw tableMisfit(
      this.#options,
      "it does not exist. Create it, or set create: true",
    );
  }

  #tableOf(catalog: Catalog<C>): Table<C> {
    const table = tableOf(catalog, this.#options), { names } = catalog;
    if (!this.#options.create) return table;
    const cannotAdd = (name: string): boolean =>
      !names.includes(name) && !this.#canName(name, names);
    return { ...table, cannotAdd };
  }

  /** The entries of `columns` that `create` must add. */
  #lacking(names: readonly string[]): readonly string[] {
    const { create, columns } = this.#options;
    return create && columns
      ? [...columns.keys()].filter((name) => !names.includes(name))
      : [];
  }

  #creation(batch: BatchView): TableChange | undefined {
    const options = this.#options;
    const fields = fieldsOf(
      batch,
      options.columns,
      (name) => this.#canName(name, []),
    );
    if (fields.length === 0) return undefined;
    // A field that differs from an earlier name only in case goes to that column.
    const byFolded = new Map<string, NewColumn>();
    const named = namedColumns(options);
    for (const field of options.columns ? [] : fields) {
      const folded = field.name.toLowerCase();
      const name = named.find((each) => each.toLowerCase() === folded) ??
        field.name;
      if (!byFolded.has(folded)) byFolded.set(folded, { ...field, name });
    }
    const found = [...byFolded.values()];
    const rest = [...new Set(named)]
      .filter((name) => !found.some((each) => each.name === name));
    const added = [...found, ...withTypes(rest, fields)];
    return { key: primaryKeyOf(options), added, widened: [] };
  }

  #additions(
    batch: BatchView,
    names: readonly string[],
    wanted: Iterable<string>,
  ): TableChange | undefined {
    const all = [...names];
    for (const name of wanted) if (this.#canName(name, all)) all.push(name);
    const added = all.slice(names.length);
    if (added.length === 0) return undefined;
    const { columns } = this.#options;
    const fields = fieldsOf(batch, columns, (name) => added.includes(name));
    return { added: withTypes(added, fields), widened: [] };
  }

  #changeFor(batch: BatchView, rows: Rows<C>): TableChange | undefined {
    if (!this.#options.create) return undefined;
    const { table, cells, accepted, unknownFields } = rows;
    // As text, the version "10" would be lower than "9", and updates would be lost.
    const widened = table.columns.filter((column) =>
      column.madeFor && column !== table.versionColumn &&
      accepted.some((i) =>
        !cells.deletes?.has(i) &&
        (valueType(cells.firstByte(column, i))?.kind ?? column.madeFor) !==
          column.madeFor
      )
    ).map(({ name }) => name);
    return widened.length > 0
      ? { added: [], widened }
      : this.#additions(batch, table.names, unknownFields.keys());
  }

  #canName(name: string, others: readonly string[]): boolean {
    return others.length < createdColumnsMax && name.isWellFormed() &&
      !name.includes("\0") && this.#store.canName(name, others);
  }

  #report({ key, added, widened }: TableChange): void {
    const { table, version } = this.#options;
    if (added.length > 0) {
      const columns = added.map(({ name }) => name).join(", ");
      this.#log.info(key ? "Table created" : "Columns added", {
        table,
        columns,
      });
    }
    const versionType = added.find(({ name }) => name === version)?.type;
    if (versionType && versionType.kind !== "bigDecimal") {
      this.#log.warn(
        'Version column is text, so "10" is lower than "9". Unless it has ISO times, make its values numbers in a function',
        { table, column: version },
      );
    }
    for (const column of widened) {
      this.#log.warn("Column became text, to keep its values exact", {
        table,
        column,
      });
    }
  }
}

function withTypes(
  names: readonly string[],
  fields: readonly NewColumn[],
): readonly NewColumn[] {
  return names.map((name) =>
    fields.find((each) => each.name === name) ?? { name, type: unknownType }
  );
}

/** The key of a new table. Throws FailedPrecondition if the options do not show it. */
function primaryKeyOf(options: TableOptions): readonly string[] {
  const { key, columns, on_conflict } = options;
  const unwritten = columns &&
    namedColumns(options).find((name) => !columns.has(name));
  if (unwritten) {
    throw tableMisfit(options, `"columns" lacks ${quote(unwritten)}`);
  }
  if (key || on_conflict === "error") return key ?? [];
  for (const [name, field] of columns ?? []) {
    if (field === fieldNamed("idempotency_key")) return [name];
  }
  throw tableMisfit(
    options,
    `it does not exist, and on_conflict: ${on_conflict} needs a unique key. Name its columns in "key"`,
  );
}

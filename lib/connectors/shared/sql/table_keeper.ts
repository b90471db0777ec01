/**
 * Keeps the description of a sink's table. It also decides how the table must change before a batch, so
 * that each field has a column that holds its values unchanged.
 */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { errorWith, ofSink } from "../../../base/problem.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import { isTombstone } from "../../../core/records/tombstone.ts";
import { isSameType, unknownType } from "../column_types/data_type.ts";
import type { TypeRule } from "../column_types/usual_type.ts";
import type { SessionCall } from "../connection/session_writer.ts";
import type { StageContext } from "../contract/contract.ts";
import { BinaryValues } from "./binary_values.ts";
import { aliasesOf, canName, newColumnName } from "./column_names.ts";
import { ColumnValues, ruleFor } from "./column_types.ts";
import { type CopiedTable, withDeclared } from "./definitions/copied_table.ts";
import { castDocuments, castJsonTexts } from "./json_texts.ts";
import { followsChanges } from "./narrow_columns.ts";
import {
  draftOf,
  firstNames,
  furtherNames,
  type NewNames,
  primaryKeyOf,
} from "./new_columns.ts";
import type { TableOptions } from "./options.ts";
import { misfitRefusal, noFieldRefusal } from "./row_refusals.ts";
import { Rows } from "./rows.ts";
import {
  type Catalog,
  isJsonColumn,
  type StoredColumn,
  type Table,
  tableMisfit,
  tableOf,
} from "./table.ts";
import {
  FixedColumn,
  reportChange,
  type TableChange,
  type TableStore,
} from "./table_change.ts";
import { reasonToWait, restlessTable } from "./waits.ts";
import {
  refuseMisfits,
  refuseRespelling,
  refuseTexts,
  textBorder,
  type ValuesOf,
  wideningFor,
} from "./widenings.ts";
import { handleZeroBytes } from "./zero_bytes.ts";
import { WrongTarget } from "../placeholders/wrong_target.ts";

/** Times that a sink reads and changes its table for one batch. If the batch needs more, it is tried again. */
const tableChangesMax = 20;

/** The sessions of a sink share them, because one session can create the table before another looks at it. */
const keptColumns = new WeakMap<TableOptions, object>();

/** Another writer has changed the table. The records from `from` on are not written. */
export class TableChanged extends Error {
  constructor(readonly from = 0) {
    super("The table has changed");
  }
}

export class TableKeeper<C extends StoredColumn> {
  /** False until the first batch has its rows. That batch decides the types as a whole. */
  hasRows = false;
  readonly #options: TableOptions;
  /** The same for a table that is missing. */
  readonly #forNew: TableOptions;
  readonly #store: TableStore<C>;
  readonly #stage: StageContext;
  readonly #binaries: BinaryValues;
  /** The table as the check or the last batch found it, and the announced type of the payloads at that time. */
  #table: Table<C> | undefined;
  /** An edit can change it, so `write` asks again. */
  #followsChanges: boolean | undefined;
  #atSource = unknownType;
  #rules: ReadonlyMap<string, TypeRule> = new Map();
  /** The columns without values whose type cannot be changed. They stay text. */
  readonly #stayText = new Set<string>();
  /** With `keep_types`, the columns that have had a type at the first look. */
  readonly #kept: { names?: ReadonlySet<string> } = {};

  constructor(
    options: TableOptions,
    store: TableStore<C>,
    stage: StageContext,
  ) {
    // `key` and `version` may name a field whose column has another name.
    const usable = (name: string): string =>
      options.create && !options.columns &&
        newColumnName(name, [], store.names) || name;
    this.#options = {
      ...options,
      key: options.key?.map(usable),
      version: options.version && usable(options.version),
    };
    const key = this.#options.key ?? options.sourceKey?.map(usable);
    this.#forNew = { ...this.#options, key: key?.length ? key : undefined };
    this.#binaries = new BinaryValues(stage.types);
    this.#kept = keptColumns.get(options) ?? this.#kept;
    keptColumns.set(options, this.#kept);
    this.#store = store;
    this.#stage = stage;
  }

  /** Throws FailedPrecondition if no record could be written. Undefined if a batch will create the table. */
  async check(): Promise<Table<C> | undefined> {
    const options = this.#options, catalog = await this.#read();
    const added = this.#lacking(catalog);
    if (!catalog) return void primaryKeyOf(this.#forNew);
    const key = this.#missingKey(catalog);
    if (added.size === 0 && !key) this.#table = this.#tableOf(catalog);
    const columns = options.columns &&
      new Map([...options.columns].filter(([name]) => !added.has(name)));
    // A trial of the statement cannot use a key that is still to come.
    const keyless = key && { on_conflict: "error", key: undefined } as const;
    return tableOf(catalog, { ...options, columns, ...keyless });
  }

  /** The table as it was last seen. Undefined if the next batch must go through `write`. */
  get table(): Table<C> | undefined {
    return this.#options.formerTypes?.fixed.size ? undefined : this.#table;
  }

  /** The rows for that table. Undefined if there is none, or if it must change. */
  async rowsAsBefore(batch: BatchView): Promise<Rows<C> | undefined> {
    const { table } = this, rows = table && new Rows(batch, table);
    if (!rows || this.#newNames(rows).size > 0 || this.#widening(rows)) {
      return undefined;
    }
    await this.#convert(rows);
    const reason = await reasonToWait(rows, this.#options, this.#stage);
    return reason ? undefined : rows;
  }

  /**
   * Reads the table again, changes it for the batch, and gives the rows to `commit`. If that throws
   * `TableChanged`, or at a `textBorder`, the same is done for the rest. Reports the records that are no rows,
   * and returns the last rows. Undefined if the table is missing, and no record has a field.
   */
  async write(
    batch: BatchView,
    call: Pick<SessionCall, "refuse">,
    commit: (rows: Rows<C>, indexes: readonly number[]) => Promise<void>,
  ): Promise<Rows<C> | undefined> {
    this.#followsChanges = undefined;
    for (let from = 0, round = 0; round <= tableChangesMax;) {
      const table = this.hasRows && this.#table;
      const stop = table &&
        textBorder(new Rows(batch, table), from, this.#values);
      const rows = await this.#rows(stop ? batch.slice(0, stop) : batch);
      if (!rows) return void this.#refuseAll(batch, call);
      const reason = await reasonToWait(rows, this.#options, this.#stage);
      if (reason) throw reason;
      let end = stop || batch.count;
      try {
        await commit(rows, rows.accepted.filter((i) => i >= from));
      } catch (error) {
        if (!(error instanceof TableChanged)) throw error;
        end = Math.max(from, error.from);
        round++;
      }
      for (const [i, refusal] of rows.refusals) {
        if (i >= from && i < end) call.refuse(i, refusal);
      }
      if (end === batch.count) return rows;
      from = end;
    }
    throw restlessTable(this.#options);
  }

  async #rows(batch: BatchView): Promise<Rows<C> | undefined> {
    /** The refusal for the misfits of each column that the database cannot widen. */
    const fixed = new Map<string, Error>();
    let hasHints = false;
    for (let round = 0; round <= tableChangesMax + fixed.size; round++) {
      const catalog = await this.#read();
      const addedKey = catalog && this.#missingKey(catalog);
      if (addedKey) {
        await this.#addKey(addedKey);
        continue;
      }
      let rows: Rows<C> | undefined, names = this.#lacking(catalog);
      if (!catalog) {
        const known = batch.count === 0 && await this.#stage.types?.load();
        const type = known ? known.atSource : unknownType;
        names = firstNames(batch, this.#forNew, this.#store.names, type);
        if (names.size === 0) return undefined;
        // A run has checked its targets before it began.
        const lack = !this.#stage.run && await this.#stage.newTableRefusal?.();
        if (lack) throw new ConveyorError(Code.FailedPrecondition, lack);
      } else if (names.size === 0) {
        rows = new Rows(batch, this.#table = this.#tableOf(catalog));
        refuseMisfits(rows, fixed, this.#values);
        const { names: kept } = this.#kept;
        if (kept) refuseTexts(rows, (name) => kept.has(name), this.#values);
        names = this.#newNames(rows);
        if (names.size === 0 && !this.#mustWiden(rows)) {
          await this.#reportFixedTypes(rows);
          this.#options.formerTypes?.follow(
            catalog.columns,
            this.#store.typeName,
          );
          await this.#convert(rows);
          return rows;
        }
      }
      // Only a change needs the cluster's answer.
      if (!hasHints && (catalog?.isTyped ?? this.#options.infer_types)) {
        await this.#loadHints();
        hasHints = true;
      }
      if (names.size > 0) await this.#add(batch, catalog, names);
      else await this.#widen(this.#widening(rows!), rows!.table, fixed);
    }
    throw restlessTable(this.#options);
  }

  /** Only a snapshot gets all casts, because the tables of other pipelines have values that were stored without them. */
  async #convert(rows: Rows): Promise<void> {
    this.hasRows = true;
    this.#followsChanges ??= await followsChanges(this.#options, this.#stage);
    rows.areChanges = this.#followsChanges;
    await this.#binaries.convert(rows);
    if (this.#store.lacksZeroBytes) {
      handleZeroBytes(rows, !!this.#options.remove_zero_bytes);
    }
    const cast = this.#options.sourceKey
      ? castJsonTexts
      : rows.warnings.keys().some(isJsonColumn) && castDocuments;
    const known = cast && await this.#stage.types?.load();
    if (known) cast(rows, known.atSource);
  }

  /** Names the columns of a draft that should get another type, and cannot. */
  async #reportFixedTypes(rows: Rows): Promise<void> {
    const { formerTypes, table } = this.#options;
    if (!formerTypes?.fixed.size) return;
    await this.#loadHints();
    for (const each of rows.table.columns) {
      const { name: column, chosen } = each;
      const reason = formerTypes.fixed.get(column);
      if (!reason || !chosen) continue;
      const first = this.#values(rows, each).firstType();
      const type = first.wanted ?? first.type;
      if (type.kind === "null" || isSameType(type, chosen.type)) continue;
      this.#stage.log.warn(
        "Column keeps its old type, although it should get another. Remove the cause, or drop the table",
        { table, column, wanted: this.#store.typeName(type), reason },
      );
    }
    formerTypes.fixed.clear();
  }

  async #loadHints(): Promise<void> {
    const { types, feed } = this.#stage;
    this.#atSource = (await types?.load())?.atSource ?? unknownType;
    if (this.#options.formerTypes && feed) this.#rules = await feed.typeRules();
  }

  async #read(): Promise<Catalog<C> | undefined> {
    const catalog = await this.#store.read();
    if (this.#options.keep_types && !this.#options.formerTypes) {
      this.#kept.names ??= new Set(
        catalog?.columns.filter(({ chosen }) => chosen?.type.kind !== "null")
          .map(({ name }) => name),
      );
    }
    if (catalog || this.#options.create) return catalog;
    const { message, problem } = errorWith(Code.FailedPrecondition, {
      kind: "needs_repair",
      text: tableMisfit(this.#options, "it does not exist").message,
      advice: [ofSink("Create it, or set", "create", true)],
    });
    throw new WrongTarget(message, { problem });
  }

  #tableOf<S extends StoredColumn>(catalog: Catalog<S>): Table<S> {
    const { create } = this.#options, rules = this.#store.names;
    const cannotAdd = (field: string): boolean =>
      !catalog.names.includes(field) &&
      !newColumnName(field, catalog.names, rules);
    return {
      ...tableOf(catalog, this.#options),
      ...create && { cannotAdd },
      ...(create || catalog.isTyped) &&
        { aliasesOf: (field: string) => aliasesOf(field, rules) },
    };
  }

  /**
   * A run gives a key to a table that an earlier run has created without one. Nobody watches a router while it
   * locks a table for that, and a key on the table of an application could refuse its rows.
   */
  #missingKey(
    { isTyped, keys, names }: Catalog,
  ): readonly string[] | undefined {
    const { create, key, on_conflict } = this.#options;
    if (
      !create || !isTyped || keys.length > 0 || !this.#stage.run ||
      on_conflict === "error"
    ) return undefined;
    if (key) return key.every((name) => names.includes(name)) ? key : undefined;
    if (on_conflict === "nothing") return undefined;
    throw errorWith(Code.FailedPrecondition, {
      kind: "needs_repair",
      text: tableMisfit(this.#options, "it has no key").message,
      advice: [ofSink("Name its columns in", "key")],
    });
  }

  async #addKey(addedKey: readonly string[]): Promise<void> {
    try {
      await this.#change({ addedKey, isTyped: true, added: [], widened: [] });
    } catch (error) {
      if (!(error instanceof FixedColumn)) throw error;
      throw tableMisfit(
        this.#options,
        `its rows do not allow the key (${addedKey.join(", ")}): ${
          error.message.replace(/\.$/, "")
        }. Name more columns in the key, or use a new table`,
      );
    }
  }

  /** The entries of `columns` that `create` must add. Throws FailedPrecondition for a name that is not usable. */
  #lacking(catalog: Catalog | undefined): NewNames {
    const options = this.#options, stored = catalog?.names ?? [];
    const added = new Map<string, string>();
    for (const name of options.create && options.columns?.keys() || []) {
      if (stored.includes(name)) continue;
      if (!canName(name, [...stored, ...added.keys()], this.#store.names)) {
        throw tableMisfit(
          options,
          `no column can have the name ${quote(name)}`,
        );
      }
      added.set(name, name);
    }
    return added;
  }

  #newNames({ unknownFields, table }: Rows): NewNames {
    return furtherNames(unknownFields.keys(), table, this.#store.names);
  }

  /** Creates the table if there is no `catalog`. */
  async #add(
    batch: BatchView,
    catalog: Catalog | undefined,
    names: NewNames,
  ): Promise<void> {
    const options = this.#options;
    const key = catalog ? undefined : primaryKeyOf(this.#forNew);
    const isTyped = options.infer_types &&
      (catalog?.isTyped ?? true);
    const draft = this.#tableOf(draftOf(catalog, names, key ?? []));
    const rows = new Rows(batch, { ...draft, unknownFields: "ignore" });
    // Without a value, such a column would be text for good. So the values of refused records count too.
    if (!isTyped) rows.accepted.push(...rows.refusals.keys());
    const added = draft.columns.filter(({ name }) => names.has(name))
      .map((column) => {
        const values = this.#values(rows, column), { name } = column;
        const type = isTyped ? values.firstType() : { type: values.jsonType() };
        return { name, field: names.get(name)!, ...type };
      });
    const change = { ...key && { key }, isTyped, added, widened: [] };
    const { copied } = options;
    if (isTyped && copied && (key || copied.created || copied.isFollowed)) {
      // Only a new table counts as created.
      await this.#addCopied(change, key ? copied : { ...copied });
    } else await this.#change(change);
  }

  /** If the server refuses the declared types, as for a row that is too wide, the values decide. */
  async #addCopied(change: TableChange, copied: CopiedTable): Promise<void> {
    const store = this.#store;
    const types = await store.declare(copied, change.key ?? []);
    const create = (isRefused: boolean) =>
      this.#change({
        ...change,
        added: withDeclared(
          copied,
          change.added,
          types,
          isRefused,
          store.typeName,
        ),
      });
    await create(false).catch((error) =>
      error instanceof FixedColumn ? create(true) : Promise.reject(error)
    );
  }

  #widening(rows: Rows): TableChange | undefined {
    return wideningFor(rows, this.#stayText, this.#values);
  }

  #mustWiden(rows: Rows): boolean {
    if (!this.#widening(rows)) return false;
    refuseRespelling(rows, this.#options.keep_types, this.#values);
    return !!this.#widening(rows);
  }

  /** If several columns cannot be widened together, each is tried alone. */
  async #widen(
    change: TableChange | undefined,
    table: Table,
    fixed: Map<string, Error>,
  ): Promise<void> {
    if (!change) return;
    try {
      await this.#change(change);
    } catch (error) {
      if (!(error instanceof FixedColumn)) throw error;
      if (change.widened.length > 1) {
        for (const each of change.widened) {
          await this.#widen({ ...change, widened: [each] }, table, fixed);
        }
        return;
      }
      const { name, from, type } = change.widened[0]!, reason = error.message;
      if (from.type.kind !== "null") {
        const column = table.columns.find((each) => each.name === name)!;
        const wanted = this.#store.typeName(type);
        return void fixed.set(name, misfitRefusal(column, wanted, reason));
      }
      this.#stayText.add(name);
      this.#stage.log.warn(
        "Column stays text, because the sink cannot change its type",
        { table: this.#options.table, column: name, reason },
      );
    }
  }

  async #change(wanted: TableChange): Promise<void> {
    const store = this.#store, made = await store.change(wanted);
    if (made) {
      reportChange(made, this.#options, this.#stage.log, store.typeName);
    }
  }

  readonly #values: ValuesOf = (rows, column) => {
    const { formerTypes } = this.#options, { columnType } = this.#store;
    const past = formerTypes && {
      former: formerTypes.get(column.name),
      rule: ruleFor(this.#rules, column, rows.table),
    };
    return new ColumnValues(rows, column, this.#atSource, columnType, past);
  };

  #refuseAll(batch: BatchView, call: Pick<SessionCall, "refuse">): void {
    const { tombstones } = this.#options;
    for (let i = 0; i < batch.count; i++) {
      if (tombstones === "delete" && isTombstone(batch, i)) continue;
      call.refuse(i, noFieldRefusal(batch, i, this.#forNew));
    }
  }
}

/**
 * Follows the changes of a source with `existing_rows`. It gives each its position and its table, and
 * shows it to the copier. A change has the columns of its own time, which the catalog may no longer have.
 */
import type { BatchBuilder } from "../../../core/records/batch_builder.ts";
import { positionText } from "../../../core/records/table_change.ts";
import type { ChangeMarks } from "../../shared/mirror/backfill/change_marks.ts";
import { copyAgain } from "../../shared/mirror/backfill/progress.ts";
import type { ChangeObserver } from "../changes/change_records.ts";
import type { Relation, Tuple } from "../wire/pgoutput.ts";
import type { Catalog, KnownTable } from "./catalog.ts";
import type { PostgresCopier, PostgresForms } from "./copier.ts";
import { rulesOf } from "./copy_state.ts";
import {
  type DescribedTable,
  describeTable,
  writeJsonNulls,
} from "./described_table.ts";
import { columnSum } from "./layouts.ts";
import { readMessage } from "./messages.ts";
import type { OmittedValues } from "../changes/omitted_values.ts";
import { readingOf } from "./relation_reading.ts";
import { nameSum } from "./table_marks.ts";

export class StreamTables implements ChangeObserver {
  /** A table that the server has described, and `describe` has not. */
  undescribed: Relation | undefined;
  /** True if a command waits for a cursor behind the last message. */
  isAwaited = false;
  readonly #copier: PostgresCopier;
  readonly #catalog: Catalog;
  readonly #marks: ChangeMarks<PostgresForms>;
  readonly #omitted: OmittedValues<DescribedTable>;
  /** For each table, the description for which the catalog was last read. */
  readonly #learned = new Map<number, string>();
  readonly #relations = new Map<number, Relation>();
  /** A table has no entry if its changes cannot be read. */
  readonly #tables = new Map<number, DescribedTable>();
  /** The tables that have no entry because of a suspicion, which can end without a new description. */
  readonly #suspected = new Set<number>();
  #table: DescribedTable | undefined;
  /** The LSN of the open transaction's commit plus the offset, and the count of its messages. */
  #commit = 0;
  #nth = 0;

  constructor(
    copier: PostgresCopier,
    catalog: Catalog,
    marks: ChangeMarks<PostgresForms>,
    omitted: OmittedValues<DescribedTable>,
  ) {
    this.#omitted = omitted;
    this.#marks = marks;
    this.#copier = copier;
    this.#catalog = catalog;
  }

  get mustPause(): boolean {
    return this.undescribed !== undefined || this.#copier.hasArrived;
  }

  /** The position of the last message. `later` counts further records in a marker's transaction. */
  position(later = 0): string {
    return positionText(BigInt(this.#commit), this.#nth + later);
  }

  begin(view: DataView, at: number): void {
    this.#commit = view.getUint32(at) * 2 ** 32 + view.getUint32(at + 4) +
      this.#copier.state.offset;
    this.#nth = 0;
    // The time of the commit comes before the id.
    this.#copier.visibility.pass(view.getUint32(at + 16));
  }

  count(): void {
    this.#nth++;
  }

  relation(relation: Relation): void {
    this.#relations.set(relation.id, this.undescribed = relation);
  }

  partition(table: number, partition: number): void {
    const copier = this.#copier, catalog = this.#catalog;
    // If the partition has a copy of its own, that copy misses these changes. It may be detached before the next look.
    const state = copier.state = copyAgain(copier.state, partition);
    const isListed = partition in (state.tables[table]?.[5] ?? {}) ||
      catalog.tables.get(table)?.partitions.some(({ id }) => id === partition);
    // The partition has come and gone between two looks, so no notice can name its rows.
    if (isListed) return;
    const isArchive = rulesOf(catalog.options, state).keepsPartitions;
    if (!isArchive) copier.state = copyAgain(state, table);
    // No later change names its partition, so all changes of the table are withheld.
    const [parent, own] = [table, partition].map((id) =>
      this.#relations.get(id)!
    );
    if (catalog.isGuarded && (!isArchive || catalog.suspects(parent!, own!))) {
      catalog.withhold(table);
    }
  }

  message(view: DataView, at: number): void {
    const message = readMessage(view, at);
    if (message) this.#copier.message(message);
    if (message && "isAwaited" in message) this.isAwaited = true;
  }

  admits(
    view: DataView,
    { id }: Relation,
    before?: Tuple,
    after?: Tuple,
  ): boolean {
    const copier = this.#copier, catalog = this.#catalog;
    const isWithheld = catalog.isGuarded &&
      catalog.withholds(id, this.#commit - copier.state.offset);
    const table = this.#table = isWithheld ? undefined : this.#tables.get(id);
    if (!table && !isWithheld && this.#suspected.delete(id)) {
      this.undescribed = this.#relations.get(id);
    }
    // Only a copy can bring this change.
    if (!table) copier.state = copyAgain(copier.state, id);
    else copier.change(view, table, before, after);
    if (before) table?.enums.note(view, before);
    return table !== undefined;
  }

  finish(batch: BatchBuilder, view: DataView, after?: Tuple): void {
    const table = this.#table!, { state } = this.#copier;
    if (after) {
      table.enums.note(view, after);
      this.#omitted.note(batch, view, table, after);
      writeJsonNulls(batch.payload, view, table, after);
    }
    this.#marks.mark(batch, table, state, this.#commit, this.#nth);
  }

  /** True if the catalog must be read again for this table. It is true once for each description. */
  isNew(relation: Relation): boolean {
    const { id, columns } = relation, catalog = this.#catalog;
    const known = catalog.tables.get(id);
    if (!known && catalog.isPartition(id)) return false;
    const key = columns.flatMap((it) => it.inIdentity ? it.name : []);
    const text = JSON.stringify([nameSum(relation), columnSum(columns), key]);
    const isKnown = known && isCurrent(relation, known);
    if (isKnown) this.#learned.delete(id);
    if (isKnown || this.#learned.get(id) === text) return false;
    this.#learned.set(id, text);
    return true;
  }

  /** The server does not describe a table again if only its types or the state have changed. */
  describeAgain(tables: readonly KnownTable[]): Relation[] {
    return tables.flatMap((table) => {
      const relation = this.#relations.get(table.id);
      return relation && isCurrent(relation, table)
        ? this.describe(relation)
        : [];
    });
  }

  /** Returns the table with the columns that its records have. */
  describe(relation: Relation): Relation {
    const catalog = this.#catalog, copier = this.#copier, { id } = relation;
    this.undescribed = undefined;
    this.#tables.delete(id);
    const now = catalog.tables.get(id);
    if (catalog.suspicionOf(id)) this.#suspected.add(id);
    else this.#suspected.delete(id);
    if (this.#suspected.has(id) || !now && catalog.isPartition(id)) {
      return relation;
    }
    // If this form came and went between two looks at the catalog, nothing else would announce the present one.
    if (now && !isCurrent(relation, now)) copier.toAnnounce.add(id);
    const reading = readingOf(relation, now, copier.state, catalog);
    if (!reading) return relation;
    if (reading.needsCopy) copier.state = copyAgain(copier.state, id);
    const table = describeTable(
      { ...relation, ...reading },
      copier.state,
      catalog,
    );
    this.#tables.set(id, table);
    return {
      ...relation,
      columns: table.written,
      keyColumns: table.writtenKey,
    };
  }
}

function isCurrent(relation: Relation, known: KnownTable): boolean {
  const { columns, hasFullIdentity } = relation;
  return nameSum(known) === nameSum(relation) &&
    columnSum(known.streamed) === columnSum(columns) &&
    (hasFullIdentity ||
      columns.every((it) => it.inIdentity === known.key.includes(it.name)));
}

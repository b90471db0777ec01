/**
 * Follows the changes of a source with `existing_rows`. It gives each its position and its table, and
 * shows it to the copier. A change has the columns of its own time, which the catalog may no longer have.
 */
import {
  type BatchBuilder,
  sharedFields,
} from "../../../../data/batch_builder.ts";
import { viewOf } from "../../../../data/byte_writer.ts";
import { changeEntry, positionText } from "../../../../data/table_change.ts";
import type { TableName } from "../../../contract.ts";
import type { ChangeObserver } from "../change_records.ts";
import type { SourceOptions } from "../definition.ts";
import type { Relation, Tuple } from "../pgoutput.ts";
import { matcherOf, type NameTest } from "../table_patterns.ts";
import type { Catalog } from "./catalog.ts";
import type { Copier } from "./copier.ts";
import { copyAgain, type CopyState, hasShape } from "./copy_state.ts";
import {
  type DescribedTable,
  describeTable,
  writeJsonNulls,
} from "./described_table.ts";
import { readMessage } from "./messages.ts";

/** What the changes of one batch need. */
export interface BatchFacts {
  /** Of the first change. */
  readonly position: string;
  readonly tables: ReadonlySet<DescribedTable>;
  /** The state of the copy after the record `from`, and after the later ones. */
  readonly states: readonly { from: number; state: CopyState }[];
}

/** The entry with a position ends with its 24 digits. */
const positionEntry = viewOf(
  sharedFields({ metadata: { [changeEntry.position]: positionText(0n, 0) } }),
);

export class StreamTables implements ChangeObserver {
  /** A table that the server has described, and `describe` has not. */
  undescribed: Relation | undefined;
  readonly #copier: Copier;
  readonly #catalog: Catalog;
  readonly #isLeftOut: NameTest;
  /** A table without a key has no entry. */
  readonly #tables = new Map<number, DescribedTable>();
  #table: DescribedTable | undefined;
  #facts = noFacts();
  /** The LSN of the open transaction's commit plus the offset, and the count of its messages. */
  #commit = 0;
  #nth = 0;

  constructor(options: SourceOptions, copier: Copier, catalog: Catalog) {
    this.#copier = copier;
    this.#catalog = catalog;
    this.#isLeftOut = matcherOf(options.exclude_columns);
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
    this.undescribed = relation;
  }

  message(view: DataView, at: number): void {
    const message = readMessage(view, at);
    if (message) this.#copier.message(message);
  }

  admits(
    view: DataView,
    { id }: Relation,
    before?: Tuple,
    after?: Tuple,
  ): boolean {
    const copier = this.#copier;
    const table = this.#table = this.#tables.get(id);
    // If the table has a key again by now, only a copy can bring this change.
    if (!table) copier.state = copyAgain(copier.state, id);
    else copier.change(view, table, before, after);
    return table !== undefined;
  }

  finish(batch: BatchBuilder, view: DataView, after?: Tuple): void {
    const table = this.#table!, { fields } = batch;
    if (after) writeJsonNulls(batch.payload, view, table, after);
    const { bytes, length } = fields.range(
      positionEntry,
      0,
      positionEntry.byteLength,
    );
    writeHex(bytes, length - 16, this.#commit / 2 ** 32 | 0);
    writeHex(bytes, length - 8, this.#commit % 2 ** 32 | 0);
    writeHex(bytes, length, this.#nth);
    fields.range(table.entry, 0, table.entry.byteLength);
    const { tables, states } = this.#facts, { state } = this.#copier;
    if (batch.count === 0) this.#facts.position = this.position();
    tables.add(table);
    if (states.at(-1)?.state !== state) {
      states.push({ from: batch.count, state });
    }
  }

  takeFacts(): BatchFacts {
    const facts = this.#facts;
    this.#facts = noFacts();
    return facts;
  }

  /** True if the catalog must be read again for this table. */
  isNew(relation: Relation): boolean {
    const catalog = this.#catalog;
    const known = catalog.tables.get(relation.id);
    if (!known) return !catalog.isPartition(relation.id);
    const hasNewKey = !relation.hasFullIdentity &&
      relation.columns.some(({ name, inIdentity }) =>
        inIdentity && !known.key.includes(name)
      );
    return hasNewKey || !hasName(known, relation) ||
      this.#columnsOf(relation).some((it) => !catalog.types.has(it));
  }

  /** Returns the table with the columns that its records have. */
  describe(relation: Relation): Relation {
    const catalog = this.#catalog;
    const { id, schema, name, hasFullIdentity } = relation;
    this.undescribed = undefined;
    this.#tables.delete(id);
    const known = catalog.tables.get(id);
    if (!known && catalog.isPartition(id)) return relation;
    const copier = this.#copier;
    // The table may have been copied under another name, and a mirror stops if it misses a copy.
    if (!known || !hasName(known, relation) || !hasShape(copier.state, known)) {
      copier.state = copyAgain(copier.state, id);
    }
    const columns = this.#columnsOf(relation);
    const order = known?.key ?? [];
    const key = hasFullIdentity ? order : relation.columns
      .filter(({ inIdentity }) => inIdentity).map(({ name }) => name)
      .sort((a, b) => order.indexOf(a) - order.indexOf(b));
    const hasKey = key.length > 0 &&
      key.every((name) => columns.some((column) => column.name === name));
    if (!hasKey) return relation;
    const shape = { id, schema, name, columns, key };
    const table = describeTable(
      shape,
      this.#copier.state.origin,
      catalog,
    );
    this.#tables.set(id, table);
    return {
      ...relation,
      columns: table.written,
      keyColumns: table.writtenKey,
    };
  }

  #columnsOf({ schema, name, columns }: Relation): Relation["columns"] {
    return columns.filter((it) => !this.#isLeftOut(schema, name, it.name));
  }
}

function hasName(known: TableName, { schema, name }: TableName): boolean {
  return known.schema === schema && known.name === name;
}

function noFacts() {
  return {
    position: "",
    tables: new Set<DescribedTable>(),
    states: [] as { from: number; state: CopyState }[],
  };
}

/** Writes the digits of 32 bits before `end`, over zeros. */
function writeHex(bytes: Uint8Array, end: number, value: number): void {
  for (let at = end - 1, rest = value; rest !== 0; at--, rest >>>= 4) {
    bytes[at] = "0123456789abcdef".charCodeAt(rest & 15);
  }
}

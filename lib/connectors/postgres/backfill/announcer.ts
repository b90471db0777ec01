/** Adds the notice of a table before the first record that needs it. */
import type {
  SourceType,
  TableNotice,
} from "../../../core/records/table_change.ts";
import { hasCopy } from "../../shared/mirror/backfill/progress.ts";
import type {
  CopyRecords,
  StreamPosition,
} from "../../shared/mirror/backfill/records.ts";
import { postgresListedPartitionsMax } from "../limits.ts";
import type { Catalog, KnownTable } from "./catalog.ts";
import { type CopyState, rulesOf } from "./copy_state.ts";
import type { DescribedTable } from "./described_table.ts";
import { partitioningOf, recordText } from "./partitioning.ts";
import type { MigrationRules } from "./table_marks.ts";

interface Announced {
  /** Equal if the notice says nothing new. */
  readonly text: string;
  readonly hasCopy: boolean;
  readonly isAtMarker: boolean;
  /** The notice was made of these. */
  readonly parts: readonly unknown[];
}

export class Announcer {
  readonly #catalog: Catalog;
  readonly #records: CopyRecords;
  readonly #last = new Map<number, Announced>();

  constructor(catalog: Catalog, records: CopyRecords) {
    this.#catalog = catalog;
    this.#records = records;
  }

  /** The next `announce` of this table adds a notice. */
  forget(table: number): void {
    this.#last.delete(table);
  }

  /**
   * Returns true if it has added a notice. `atMarker` is the table as it was before the marker that has just
   * arrived. No later change belongs to a partition that it lacks.
   */
  announce(
    table: DescribedTable,
    state: CopyState,
    place: StreamPosition,
    atMarker?: KnownTable,
  ): boolean {
    const catalog = this.#catalog, { id } = table, last = this.#last.get(id);
    const known = atMarker ?? catalog.tables.get(id);
    const isCopied = hasCopy(state, id);
    const isDue = !last || last.hasCopy && !isCopied ||
      !last.isAtMarker && Boolean(atMarker?.tree.length);
    const parts = [table, known, catalog.types, table.enums.count];
    if (!isDue && parts.every((part, n) => part === last.parts[n])) {
      return false;
    }
    const rules = rulesOf(catalog.options, state);
    const notice: TableNotice = {
      kind: "table",
      types: typesOf(table, catalog),
      serials: known?.serials ?? [],
      database: catalog.database,
      ...detailsOf(table, known, rules),
    };
    const text = table.text + JSON.stringify(notice);
    if (!isDue && text === last.text) {
      this.#last.set(id, { ...last, hasCopy: isCopied, parts });
      return false;
    }
    const isAtMarker = atMarker !== undefined, { partitioning } = notice;
    this.#last.set(id, { text, hasCopy: isCopied, isAtMarker, parts });
    const missing = rules.keepsPartitions ? "keep" : "drop";
    this.#records.notice(table, {
      ...notice,
      ...isAtMarker && partitioning &&
        { partitioning: { ...partitioning, missing } },
      ...isCopied && { hasCopy: true },
    }, place);
    return true;
  }
}

/** The catalog has the newest labels. But the definitions must have the names that the description has. */
function typesOf(
  { columns, enums, types: own }: DescribedTable,
  { types }: Catalog,
): SourceType[] {
  const isSame = columns.every((it) =>
    types.has(it) && `${types.column(it)}` === `${own.column(it)}`
  );
  return (isSame ? types : own).definitions(columns, enums.labels);
}

function detailsOf(
  { columns, numbers }: DescribedTable,
  known: KnownTable | undefined,
  { followsRenames, keepsPartitions }: MigrationRules,
): Partial<TableNotice> | undefined {
  if (!numbers) return undefined;
  const idOf = (name: string, number: number): string =>
    followsRenames ? `${number}` : name;
  const live = new Map(known?.columns.map((it) => [it.number, it]));
  const { constraints, triggers = [], generated = {} } = known?.rules ?? {};
  const partitioning = known &&
    known.partitions.length < postgresListedPartitionsMax &&
    partitioningOf(known.tree);
  return {
    details: columns.map(({ name }, n) => {
      const number = numbers[n]!, column = live.get(number);
      return {
        id: idOf(name, number),
        ...typeof column?.fill === "string" &&
          { fill: recordText(column.type, column.fill) },
        ...column?.isRequired && { isRequired: true },
        ...column?.isLoose && { isLoose: true },
        ...number in generated && { generated: generated[number]! },
      };
    }),
    excluded: known?.streamed.filter(({ number }) => !live.has(number))
      .map(({ name, number }) => ({ id: idOf(name, number), name })) ?? [],
    ...constraints && { constraints },
    ...triggers.length > 0 && { triggers },
    ...partitioning && { partitioning },
    ...keepsPartitions && known?.tree[0] && { isArchive: true },
  };
}

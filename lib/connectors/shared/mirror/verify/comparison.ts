/**
 * Compares tables of a source with their mirror while both are written. It pages through each side by
 * that side's own order, and looks the keys up on the other side. It holds one page, and the keys of
 * the rows that differ until they are judged. If the servers have digests,
 * it reads only the rows that these leave in doubt.
 */
import { crc32c } from "../../../../base/crc32c.ts";
import { Code, ConveyorError } from "../../../../base/errors.ts";
import type {
  InspectedTable,
  KeyPage,
  MirrorInspector,
  RowKey,
  SourceInspector,
  SourceRows,
} from "../../contract/inspection.ts";
import { BatchView } from "../../../../core/records/batch_view.ts";
import type { RowSet } from "../../../../core/records/table_change.ts";
import { keptRows } from "../migrations/partitions.ts";
import { hasRow } from "../migrations/row_sets.ts";
import { tableLabel } from "../stops.ts";
import { comparedRows, type DigestSides, narrowByDigests } from "./digests.ts";
import { keyReader } from "./record_keys.ts";
import type { Remembered } from "./remembered.ts";
import { lackedKeys } from "./spelled_keys.ts";
import {
  isAtLastLook,
  judge,
  type Sighting,
  type Suspect,
  suspectOf,
} from "./suspects.ts";

/** Rows that differ and have no verdict yet. With this many, `verify` judges them before it reads on. */
const verifySuspectsMax = 10_000;
/** Keys of one query for such rows. */
const verifyLookUpKeys = 1_000;

export interface Sides extends Pick<Remembered, "kept" | "present"> {
  readonly source: Pick<SourceInspector, "scan" | "lookUp" | "lacks">;
  readonly target: Pick<MirrorInspector, "compare" | "keys" | "keysIfEqual">;
  /** Undefined if the digests of the two sides cannot be compared. */
  readonly digests?: DigestSides | undefined;
  /** One record for each of these rows, as it would reach the mirror. */
  expected(table: InspectedTable, rows: SourceRows): Promise<Uint8Array>;
  /** Ends when the mirror has all that the source has now. */
  catchUp(writers: boolean): AsyncIterable<Activity>;
}

export interface Activity {
  readonly kind: "activity";
  /** For people. */
  readonly text: string;
}

export interface Finding {
  readonly kind: "finding";
  readonly table: InspectedTable;
  readonly key: RowKey;
  /** The key as records have it. */
  readonly label: string;
  readonly verdict: Sighting["kind"] | "busy";
  readonly columns: readonly string[];
  /** True if no record for this key would reach the mirror, so only a whole copy removes the row. */
  readonly needsCopy: boolean;
}

export type ComparisonEvent = Activity | Finding | {
  readonly kind: "scanned";
  readonly table: InspectedTable;
  readonly rows: number;
  readonly targetRows: number;
};

type Events = AsyncGenerator<ComparisonEvent, void>;

interface Seen {
  readonly key: RowKey;
  readonly label: string;
  readonly sighting: Sighting;
}

type Open = Omit<Seen, "sighting"> & { readonly suspect: Suspect };

export class Comparison {
  readonly #sides: Sides;
  /** The suspects of each table, by label. */
  #open = new Map<InspectedTable, Map<string, Open>>();

  constructor(sides: Sides) {
    this.#sides = sides;
  }

  /** Compares all rows of a table. Some findings come only with `settle`. */
  async *table(table: InspectedTable): Events {
    const { digests } = this.#sides;
    const narrowed = digests && (yield* narrowByDigests(digests, table));
    if (!narrowed) return yield* this.#allRows(table);
    for (const side of ["source", "target"] as const) {
      const all = narrowed.keys[side];
      for (let done = 0; done < all.length;) {
        const keys = all.slice(done, done + verifyLookUpKeys);
        if (side === "source") await this.keys(table, keys);
        else yield* this.#targetKeys(table, { keys, strays: [] });
        done += keys.length;
        yield activity(
          `${table.schema}.${table.name}: ${done} of ${all.length} differing rows of the ${side} checked`,
        );
        yield* this.#settleIfFull();
      }
    }
    const { source: rows, target: targetRows } = narrowed.rows;
    yield { kind: "scanned", table, rows, targetRows };
  }

  async *#allRows(table: InspectedTable): Events {
    const { source, target } = this.#sides;
    const name = `${table.schema}.${table.name}`;
    let rows = 0, targetRows = 0, after: string | undefined;
    do {
      const page = (await source.scan([{ table, after }]))[0]!;
      for (const seen of (await this.#compare(table, page)).values()) {
        this.#suspect(table, seen);
      }
      rows += page.versions.length;
      yield activity(`${name}: ${comparedRows(table, rows)}`);
      yield* this.#settleIfFull();
      after = page.next;
    } while (after !== undefined);
    do {
      const page = await target.keys({ table, after });
      yield* this.#targetKeys(table, page);
      targetRows += page.keys.length;
      yield activity(
        `${name}: ${targetRows} of about ${rows} keys of the target checked`,
      );
      yield* this.#settleIfFull();
      after = page.next;
    } while (after !== undefined);
    yield { kind: "scanned", table, rows, targetRows };
  }

  /** Looks for the rows that only the target has. */
  async *#targetKeys(table: InspectedTable, page: KeyPage): Events {
    const { source } = this.#sides, { keys, strays } = page;
    const { absent, impossible } = await lackedKeys(source, table, page);
    for (const i of impossible) {
      yield strayRow(table, labelOf(table, keys[i]!));
    }
    for (const label of strays) yield strayRow(table, label);
    await this.keys(table, absent.map((i) => keys[i]!));
  }

  /** Compares single rows. The findings come with `settle`. */
  async keys(table: InspectedTable, keys: readonly RowKey[]): Promise<void> {
    for (const seen of await this.#look(table, keys)) {
      if (seen) this.#suspect(table, seen);
    }
  }

  /** Looks at the suspects until each has a verdict. */
  async *settle(): Events {
    while (this.#open.size > 0) {
      const round = [...this.#open].map(([table, open]) =>
        [table, [...open.values()]] as const
      );
      const all = round.flatMap(([, open]) => open);
      this.#open = new Map();
      yield activity(`looking again at ${all.length} rows that differed`);
      yield* this.#sides.catchUp(all.some((it) => isAtLastLook(it.suspect)));
      for (const [table, open] of round) yield* this.#judge(table, open);
    }
  }

  async *#judge(table: InspectedTable, open: readonly Open[]): Events {
    const seen = await this.#look(table, open.map(({ key }) => key));
    const present = await this.#sides.present(table);
    for (const [i, { key, label, suspect }] of open.entries()) {
      const verdict = judge(suspect, seen[i]?.sighting);
      const row = { kind: "finding", table, key, label } as const;
      switch (verdict.kind) {
        case "sound":
          break;
        case "open":
          this.#openOf(table).set(label, { ...row, suspect: verdict.suspect });
          break;
        case "busy":
          yield { ...row, verdict: "busy", columns: [], needsCopy: false };
          break;
        case "wrong": {
          const { kind, columns, source } = verdict.last;
          // A delete would destroy a row of an old partition, which a copy spares or sets aside.
          const mayBeKept = present !== undefined &&
            !isAmong(present, table, key);
          const needsCopy = kind === "extra" && (source !== "" || mayBeKept);
          yield { ...row, verdict: kind, columns, needsCopy };
          break;
        }
        case "unrepeatable":
          throw new ConveyorError(
            Code.FailedPrecondition,
            `Cannot compare table ${tableLabel(table)}: ` +
              `the functions give another result each time for the row ${label}, as with a clock or a random number`,
          );
        default:
          verdict satisfies never;
      }
    }
  }

  async *#settleIfFull(): Events {
    const count = this.#open.values().reduce((sum, { size }) => sum + size, 0);
    if (count >= verifySuspectsMax) yield* this.settle();
  }

  /** One entry for each key. It is undefined if both sides are equal. */
  async #look(
    table: InspectedTable,
    all: readonly RowKey[],
  ): Promise<(Seen | undefined)[]> {
    const seen: (Seen | undefined)[] = [];
    while (seen.length < all.length) {
      const keys = all.slice(seen.length, seen.length + verifyLookUpKeys);
      const rows = await this.#sides.source.lookUp({ table, keys });
      const found = await this.#compare(table, rows);
      for (const i of rows.versions.keys()) seen.push(found.get(i));
    }
    return seen;
  }

  /** The rows that differ, by their index. */
  async #compare(
    table: InspectedTable,
    rows: SourceRows,
  ): Promise<ReadonlyMap<number, Seen>> {
    const { versions } = rows, seen = new Map<number, Seen>();
    if (versions.length === 0) return seen;
    const expected = new BatchView(await this.#sides.expected(table, rows));
    const differences = await this.#sides.target.compare(expected);
    if (differences.length === 0) return seen;
    const given = new BatchView(rows.batch), keyOf = keyReader(given, table);
    const kept = keptRows({ kept: await this.#sides.kept(table) });
    for (const { index, ...difference } of differences) {
      if (!versions[index] && isAmong(kept, table, keyOf(index))) continue;
      // A migration can change a row without a write.
      const source = versions[index]
        ? `${versions[index]}/${crc32c(given.payload(index))}`
        : "";
      const sum = source ? crc32c(expected.payload(index)) : 0;
      seen.set(index, {
        key: keyOf(index),
        label: new TextDecoder().decode(given.key(index)),
        sighting: { ...difference, source, expected: sum },
      });
    }
    return seen;
  }

  #suspect(table: InspectedTable, { key, label, sighting }: Seen): void {
    const suspect = suspectOf(sighting);
    this.#openOf(table).set(label, { key, label, suspect });
  }

  #openOf(table: InspectedTable): Map<string, Open> {
    if (!this.#open.has(table)) this.#open.set(table, new Map());
    return this.#open.get(table)!;
  }
}

export function activity(text: string): Activity {
  return { kind: "activity", text };
}

function isAmong(
  sets: readonly RowSet[],
  table: InspectedTable,
  key: RowKey,
): boolean {
  return sets.some((rows) =>
    hasRow(rows, (name) => key[table.key.indexOf(name)] ?? "")
  );
}

/** The source cannot have this row at any time, so one look is enough. */
function strayRow(table: InspectedTable, label: string): Finding {
  const row = { kind: "finding", table, key: [], label } as const;
  return { ...row, verdict: "extra", columns: [], needsCopy: true };
}

function labelOf({ key: names }: InspectedTable, key: RowKey): string {
  return JSON.stringify(Object.fromEntries(names.map((it, n) => [it, key[n]])));
}

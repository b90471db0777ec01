/**
 * Lets both servers find the rows that may differ, so that no other row is read. The hash of its key puts each row
 * into a bucket. Each server pages through the table in its own order, so the two need not sort alike.
 *
 *   first pass    bucket 7   source: 980 rows, sum 4711    target: 980 rows, sum 4711
 *                 bucket 8   source: 975 rows, sum 1200    target: 975 rows, sum 1350
 *   second pass   both list the key and the digest of each row in bucket 8, and 974 pairs cancel
 *   result        the key 5012 of both sides, which a `Comparison` then looks at
 *
 * Digests only ever prove rows equal. A row that is written meanwhile costs time, and gets no verdict here.
 */
import { systemClock } from "../../../../base/clock.ts";
import type {
  DigestInspector,
  DigestPage,
  InspectedTable,
  RowKey,
} from "../../contract/inspection.ts";
import {
  digestBuckets,
  digestPageRowsMin,
  digestRounds,
  inspectionPageRows,
} from "../limits.ts";
import type { Activity } from "./comparison.ts";
import { BucketBalance, type Side, UnmatchedRows } from "./digest_balance.ts";

/** The time that a page of digests aims at, and its most rows. More go into the next page. */
const digestPageMs = 1_000;
const digestPageRowsMax = 250_000;

export type DigestSides = Readonly<Record<Side, DigestInspector>>;

export interface Narrowed {
  readonly rows: Readonly<Record<Side, number>>;
  /** The keys of the rows for which the other side had no equal row. */
  readonly keys: Readonly<Record<Side, readonly RowKey[]>>;
}

interface Pass {
  readonly buckets?: readonly number[];
  readonly rowsMax: number;
  add(side: Side, page: DigestPage): void;
  isFull(): boolean;
  progress(): string;
}

/** Returns undefined if a server gives no digests, or too many rows differ. */
export async function* narrowByDigests(
  sides: DigestSides,
  table: InspectedTable,
): AsyncGenerator<Activity, Narrowed | undefined> {
  const pager = new Pager(sides, table), balance = new BucketBalance();
  const { rows } = balance;
  const isWhole = yield* pager.run({
    rowsMax: digestPageRowsMax,
    add: (side, page) => balance.add(side, page.sums),
    isFull: () => false,
    progress: () => comparedRows(table, rows.source),
  });
  if (!isWhole) return undefined;
  // If the servers sort differently, a row waits long for its match. Fewer buckets at a time need less memory.
  for (const rounds of [1, digestRounds]) {
    const keys = yield* unmatchedKeys(pager, balance.differing(), rounds);
    if (keys) return { rows, keys };
  }
  return undefined;
}

export function comparedRows(
  { rowsEstimated }: InspectedTable,
  rows: number,
): string {
  const all = rowsEstimated > rows ? ` of about ${rowsEstimated}` : "";
  return `${rows}${all} rows of the source compared`;
}

async function* unmatchedKeys(
  pager: Pager,
  differing: readonly number[],
  rounds: number,
): AsyncGenerator<Activity, Narrowed["keys"] | undefined> {
  const unmatched = new UnmatchedRows();
  for (const buckets of Map.groupBy(differing, (_, n) => n % rounds).values()) {
    const isWhole = yield* pager.run({
      buckets,
      rowsMax: Math.floor(inspectionPageRows * digestBuckets / buckets.length),
      add: (side, page) => unmatched.add(side, page.rows),
      isFull: () => unmatched.isFull,
      progress: () => "looking for the rows whose digests differ",
    });
    if (!isWhole) return undefined;
  }
  return { source: unmatched.keys("source"), target: unmatched.keys("target") };
}

/** Asks both servers at once for pages of one size. So they see a row at nearly the same time, if they sort alike. */
class Pager {
  readonly #sides: DigestSides;
  readonly #table: InspectedTable;
  #rows = inspectionPageRows;
  #rowsMax = digestPageRowsMax;

  constructor(sides: DigestSides, table: InspectedTable) {
    this.#sides = sides;
    this.#table = table;
  }

  /** Returns true if the pass has got all pages of both sides. */
  async *run(pass: Pass): AsyncGenerator<Activity, boolean> {
    const table = this.#table, { buckets } = pass;
    const starts = new Map<Side, string | undefined>([
      ["source", undefined],
      ["target", undefined],
    ]);
    while (starts.size > 0) {
      if (this.#rowsMax < digestPageRowsMin) return false;
      const rows = Math.min(this.#rows, this.#rowsMax, pass.rowsMax);
      const startMs = systemClock.monotonicMs(), asked = [...starts];
      const pages = await Promise.all(
        asked.map(([side, after]) =>
          this.#sides[side].digests({ table, after, rows, buckets })
        ),
      );
      if (pages.includes(undefined)) return false;
      if (!pages.every((page) => typeof page === "object")) {
        this.#rowsMax = Math.floor(rows / 4);
        continue;
      }
      const growth = digestPageMs / (systemClock.monotonicMs() - startMs);
      this.#rows = Math.max(
        inspectionPageRows,
        Math.ceil(rows * Math.min(8, growth)),
      );
      for (const [n, [side]] of asked.entries()) {
        const page = pages[n]!;
        pass.add(side, page);
        if (page.next === undefined) starts.delete(side);
        else starts.set(side, page.next);
      }
      if (pass.isFull()) return false;
      const text = `${table.schema}.${table.name}: ${pass.progress()}`;
      yield { kind: "activity", text };
    }
    return true;
  }
}

// Pure: no I/O, no clock, no randomness.
/** Cancels the digests of a source against those of its mirror, in any order of arrival. */
import type { DigestPage, RowKey } from "../../contract/inspection.ts";
import { digestUnmatchedCharsMax } from "../limits.ts";

export type Side = "source" | "target";

export class BucketBalance {
  readonly rows: Record<Side, number> = { source: 0, target: 0 };
  /** The source's figures minus the target's. */
  readonly #buckets = new Map<number, { count: number; sum: bigint }>();

  add(side: Side, sums: DigestPage["sums"]): void {
    const sign = side === "source" ? 1 : -1;
    for (const [bucket, count, sum] of sums) {
      const before = this.#buckets.get(bucket) ?? { count: 0, sum: 0n };
      this.#buckets.set(bucket, {
        count: before.count + sign * count,
        sum: before.sum + BigInt(sign) * BigInt(sum),
      });
      this.rows[side] += count;
    }
  }

  differing(): number[] {
    return [...this.#buckets]
      .filter(([, { count, sum }]) => count !== 0 || sum !== 0n)
      .map(([bucket]) => bucket);
  }
}

export class UnmatchedRows {
  readonly #rows = { source: new Set<string>(), target: new Set<string>() };
  #chars = 0;

  get isFull(): boolean {
    return this.#chars > digestUnmatchedCharsMax;
  }

  add(side: Side, rows: DigestPage["rows"]): void {
    const others = this.#rows[side === "source" ? "target" : "source"];
    for (const row of rows) {
      if (others.delete(row)) this.#chars -= row.length;
      else {
        this.#rows[side].add(row);
        this.#chars += row.length;
      }
    }
  }

  keys(side: Side): RowKey[] {
    return Array.from(this.#rows[side], (row) => JSON.parse(row).slice(1));
  }
}

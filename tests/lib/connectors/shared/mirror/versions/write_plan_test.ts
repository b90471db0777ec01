import { assertEquals } from "@std/assert";
import { seededRandom } from "../../../../../fixtures/seeded_random.ts";
import type { StoredRow } from "../../../../../../lib/connectors/shared/mirror/versions/store.ts";
import {
  keysToRead,
  planWrites,
  type RowChange,
} from "../../../../../../lib/connectors/shared/mirror/versions/write_plan.ts";
import { testSeeds } from "../../../../../fixtures/test_seed.ts";

type Below = (end: number) => number;

/** Changes of five keys, with the rows that the source has at the end. */
function history(below: Below): [RowChange[], Map<string, string[]>] {
  const rows = new Map<string, string[]>(), changes: RowChange[] = [];
  for (let record = 0; record < 30; record++) {
    const [from, to, small] = [`${below(5)}`, `${below(5)}`, `${record}`];
    const change = { record, version: BigInt(record + 1), key: [from] };
    const old = rows.get(from);
    rows.delete(from);
    if (!old || below(6) === 0) {
      rows.set(from, [small, `big ${record}`]);
      changes.push({ ...change, values: rows.get(from)! });
    } else if (below(5) === 0) changes.push(change);
    else {
      const key = rows.has(to) ? from : to;
      rows.set(key, [small, old[1]!]);
      changes.push({
        ...change,
        ...key !== from && { key: [key], oldKey: [from] },
        values: [small, undefined],
        isPartial: true,
      });
    }
  }
  return [changes, rows];
}

/** A write can fail, and has then stored any of its rows. Returns the number of written changes. */
function tryWrite(
  target: Map<string, StoredRow>,
  changes: readonly RowChange[],
  below: Below,
): number {
  const stored = keysToRead(changes).map(([key]) => target.get(key!))
    .filter((row) => row?.values) as StoredRow[];
  const { count, moved, others } = planWrites(changes, stored);
  for (const rows of [moved, others]) {
    const fails = below(4) === 0;
    for (const row of rows) {
      const isOld = (target.get(row.key[0]!)?.version ?? 0n) > row.version;
      if (!isOld && !(fails && below(2))) target.set(row.key[0]!, row);
    }
    if (fails) return 0;
  }
  return count;
}

Deno.test("planWrites() keeps omitted values over failed writes and repeats in other batches", () => {
  for (const seed of testSeeds(500)) {
    const random = seededRandom(seed);
    const below: Below = (end) => Math.floor(random() * end);
    const [changes, wanted] = history(below);
    const target = new Map<string, StoredRow>();
    for (let at = 0; at < changes.length;) {
      at += tryWrite(target, changes.slice(at, at + 1 + below(12)), below);
      if (below(8) === 0) at = Math.max(0, at - below(10));
    }
    const found = [...target].filter(([, { values }]) => values)
      .map(([key, { values }]) => [key, values] as const);
    assertEquals<unknown>(new Map(found), wanted, `SEED ${seed}`);
  }
});

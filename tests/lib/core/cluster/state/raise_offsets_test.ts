import { assertEquals } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { partitionOffsetsMax } from "../../../../../lib/core/cluster/limits.ts";
import { OffsetTables } from "../../../../../lib/core/cluster/state/offset_tables.ts";
import {
  badOffsets,
  raiseOffsets,
  type RaiseRequest,
} from "../../../../../lib/core/cluster/state/raise_offsets.ts";

const source = { sourceId: "a", pullGeneration: 0 };

function request(
  partitions: number[],
  offsets: bigint[],
  more: Partial<RaiseRequest> = {},
): RaiseRequest {
  return {
    tables: new OffsetTables(),
    sources: [{ ...source, partitions, offsets }],
    atMs: 1,
    keyOf: (sourceId) => `key of ${sourceId}`,
    judge: () => "raise",
    raised: () => {},
    ...more,
  };
}

Deno.test("raiseOffsets() raises the allowed offsets, and returns the positions of the others", () => {
  const told: unknown[] = [];
  const tables = new OffsetTables();
  tables.raise("key of a", 2, 9n, 0);
  const result = raiseOffsets(request([1, 2, 3], [5n, 5n, 5n], {
    tables,
    judge: (_, partition) => partition === 3 ? "fenced" : "raise",
    raised: (...args) => told.push(args),
  }));
  assertEquals(result, { lower: [1], fenced: [2] });
  assertEquals(told, [["a", [1]]]);
  assertEquals(tables.list("key of a").map(({ offset }) => offset), [5n, 9n]);
});

Deno.test("badOffsets() refuses more partitions than the limit", () => {
  const tables = new OffsetTables();
  tables.raise("key of a", 1, 1n, 0);
  const full = Object.create(tables, {
    size: { value: partitionOffsetsMax },
    missing: { value: tables.missing.bind(tables) },
  }) as OffsetTables;
  assertEquals(badOffsets(request([1], [2n], { tables: full })), undefined);
  assertEquals(
    badOffsets(request([1, 2], [2n, 2n], { tables: full }))?.refusal.code,
    Code.ResourceExhausted,
  );
});

Deno.test("badOffsets() requires an offset for each partition", () => {
  assertEquals(badOffsets(request([1], []))?.refusal.field, "offsets");
  assertEquals(badOffsets(request([1], [1n])), undefined);
});

import { assertEquals } from "@std/assert";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";
import type { TableOptions } from "../../../../../lib/connectors/shared/sql/options.ts";
import {
  decimals,
  exact,
} from "../../../../../lib/connectors/shared/sql/precision.ts";
import { Rows } from "../../../../../lib/connectors/shared/sql/rows.ts";
import {
  type StoredColumn,
  tableOf,
} from "../../../../../lib/connectors/shared/sql/table.ts";
import { batchOf } from "../../../../fixtures/drivers/batches.ts";
import { textOf } from "../../../../fixtures/drivers/direct_stage.ts";

const columns = [
  { name: "id" },
  { name: "note", isText: true },
  { name: "price", precision: decimals(2), emptyIsNull: true },
  { name: "at", isTime: true, dropsOffset: true },
  { name: "raw", isBytes: true },
].map((own: Partial<StoredColumn>) =>
  ({ precision: exact, ...own }) as StoredColumn
);
const names = columns.map(({ name }) => name);
const keys = [{ columns: ["id"], isPlain: true, matchesNulls: false }];
const table = tableOf(
  { name: "t", version: "1", columns, names, isTyped: false, keys },
  { table: "t", on_conflict: "update" } as TableOptions,
);
const values = [
  ...["7", "7.0", "1.005", "null", "true", "[1, 2]", '{"a": 1}'],
  ...[
    "",
    "a",
    "2026-01-31T08:00:00+01:00",
    "2026-01-31",
    "AAE=",
    "__debezium_unavailable_value",
  ].map((text) => `"${text}"`),
];

/** The cells of a record, or the reason why it is no row. */
function rowOf({ cells, refusals }: Rows, i: number): string | string[] {
  return refusals.get(i)?.message ?? table.columns.map((column) => {
    const [start, end] = cells.ranges.subarray(cells.cell(column, i));
    const { bytes } = end! < 0 ? cells.made : cells.batch;
    return textOf(bytes.subarray(start, Math.abs(end!)));
  });
}

function warningsOf({ warnings, rounded }: Rows): number {
  return [...rounded.values(), ...warnings.values().map((it) => it.records)]
    .reduce((a, b) => a + b, 0);
}

Deno.test("A record among many of its layout gives the same row and warnings as alone", () => {
  const random = seededRandom(1), encoder = new TextEncoder();
  const value = () => values[Math.floor(random() * values.length)];
  const layouts = [
    names,
    ["id", "note"],
    ["id", "note", "note"],
    ["id", "Note", "other"],
    names,
  ];
  const records = layouts.flatMap((fields) =>
    Array.from({ length: 250 }, () => ({
      payload: encoder.encode(
        `{${fields.map((name) => `"${name}":${value()}`)}}`,
      ),
    }))
  );
  const together = new Rows(batchOf(records), table);
  const alone = records.map((record) => new Rows(batchOf([record]), table));
  assertEquals(
    records.map((_, i) => rowOf(together, i)),
    alone.map((rows) => rowOf(rows, 0)),
  );
  assertEquals(
    warningsOf(together),
    alone.reduce((sum, rows) => sum + warningsOf(rows), 0),
  );
});

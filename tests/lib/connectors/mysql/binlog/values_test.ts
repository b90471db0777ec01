import { assertEquals } from "@std/assert";
import {
  type MapColumn,
  Type,
} from "../../../../../lib/connectors/mysql/binlog/table_map.ts";
import { valueFormOf } from "../../../../../lib/connectors/mysql/binlog/values.ts";
import { ByteWriter } from "../../../../../lib/core/records/byte_writer.ts";

const sizes = new Map([
  [Type.Tiny, 1],
  [Type.Short, 2],
  [Type.Int24, 3],
  [Type.Long, 4],
  [Type.LongLong, 8],
]);

Deno.test("valueFormOf() writes the extremes of each integer, with and without a sign", () => {
  for (const [type, size] of sizes) {
    const half = 1n << BigInt(8 * size - 1);
    for (const value of [-half, -1n, 0n, half - 1n, half, 2n * half - 1n]) {
      const column = { type, size, isUnsigned: value >= half } as MapColumn;
      const view = new DataView(new ArrayBuffer(8)), out = new ByteWriter();
      view.setBigInt64(0, value, true);
      valueFormOf(column, "binary").write(out, view, 0, size);
      assertEquals(new TextDecoder().decode(out.written), `${value}`);
    }
  }
});

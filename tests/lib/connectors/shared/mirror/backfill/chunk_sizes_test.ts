import { assertEquals } from "@std/assert";
import {
  chunkFirstRows,
  ChunkSizes,
} from "../../../../../../lib/connectors/shared/mirror/backfill/chunk_sizes.ts";
import { chunkBytes } from "../../../../../../lib/connectors/shared/mirror/limits.ts";

Deno.test("the limit of a chunk follows the size of the rows, and grows by steps", () => {
  const after = (count: number, bytes: number, isCut = false) => {
    const sizes = new ChunkSizes(500);
    const isLast = sizes.note("a", count, { count, bytes, isCut });
    return [isLast, ...sizes.limits(["a"])];
  };
  assertEquals(
    [after(10, 10), after(100, 10), after(100, 4 * chunkBytes, true)],
    [[false, 80], [false, 500], [false, 25]],
  );
});

Deno.test("only an answer that is short and whole ends its table", () => {
  const ends = (isCut: boolean) =>
    new ChunkSizes().note("a", 10, { count: 9, bytes: 90, isCut });
  assertEquals([ends(false), ends(true)], [true, false]);
});

Deno.test("small chunks share a request, and a full one has its own", () => {
  const sizes = new ChunkSizes(), count = chunkFirstRows;
  sizes.note("half", count, { count, bytes: chunkBytes / 16, isCut: false });
  sizes.note("full", count, { count, bytes: chunkBytes, isCut: false });
  assertEquals(
    [
      sizes.limits(["new", "half", "other", "full", "last"]),
      sizes.limits(["full", "new"]),
    ],
    [[count, 8 * count, count], [count]],
  );
});

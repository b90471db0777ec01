import { assertEquals } from "@std/assert";
import {
  UntakenPushes,
  untakenSourcesMax,
} from "../../../../lib/core/flow/untaken_pushes.ts";

Deno.test("UntakenPushes keeps a source that goes on pushing among many wrong names", () => {
  const untaken = new UntakenPushes();
  for (let n = 0; n < 2 * untakenSourcesMax; n++) {
    untaken.add("orders", 2);
    untaken.add(`wrong-${n}`, 1);
  }
  assertEquals(untaken.bySource.size, untakenSourcesMax);
  untaken.forget((sourceId) => sourceId !== "orders");
  const records = 4 * untakenSourcesMax;
  assertEquals([...untaken.bySource], [["orders", { records }]]);
});

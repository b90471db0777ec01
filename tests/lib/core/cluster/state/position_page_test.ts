import { assertEquals } from "@std/assert";
import { Offsets } from "../../../../../lib/core/cluster/state/offsets.ts";
import { PartitionHolds } from "../../../../../lib/core/cluster/state/partition_holds.ts";
import { positionPage } from "../../../../../lib/core/cluster/state/position_page.ts";

Deno.test("positionPage() lists each partition once, with its offset and epoch on one page", () => {
  const state = {
    offsets: new Offsets(),
    partitionHolds: new PartitionHolds(),
  };
  for (let n = 0; n < 400; n++) {
    state.offsets.reset("s", 3 * n, 1n, 0);
    state.partitionHolds.set("s", 900 + n, { hold: undefined, epoch: 1 });
  }
  for (const count of [7, 128, 400]) {
    for (let first = 0; first < Infinity;) {
      const page = positionPage(state, "s", { first, count });
      const { next = Infinity } = page;
      const isOnPage = ({ partition }: { partition: number }) =>
        partition >= first && partition < next;
      assertEquals(page.offsets, state.offsets.list("s").filter(isOnPage));
      assertEquals(page.holds, state.partitionHolds.list("s").filter(isOnPage));
      assertEquals(page.offsets.length <= count, true);
      first = next;
    }
  }
});

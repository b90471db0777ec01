/** What an operator sees of the records that stages send on, and which records of a repair a sink gets. */
import { assertEquals } from "@std/assert";
import { StageTap } from "../../../../../lib/core/flow/stage_tap.ts";
import { Shop } from "../../../../fixtures/flow/text_shop.ts";
import { order } from "../../../../fixtures/flow/world_source.ts";

Deno.test("a tap sees what leaves its stage, or what reaches its sink", () => {
  const shop = new Shop([]);
  const taps = [["p0", "mask"], ["p0", "mail"], ["p1", "mask"]]
    .map(([pipelineId, stageId]) => new StageTap(pipelineId, stageId, 100));
  for (const tap of taps) shop.flow.taps.add(tap);
  shop.apply("in mask book, in mail:b");
  shop.send("a b");
  const seen = taps.map((tap) =>
    tap.take(1).records.map(({ record }) =>
      new TextDecoder().decode(record.payload)
    )
  );
  assertEquals(seen, [["A", "B"], ["b"], []]);
  const { sent } = shop.flow.report("p0")!.stages.get("in")!;
  assertEquals(sent, new Map([["mask", 2], ["mail", 1]]));
});

Deno.test("a repair reaches only its sink, and only with the records that have a key", () => {
  const shop = new Shop([], { replaces: "guess" });
  shop.apply("in book, in mail");
  const repair = { stages: ["p0/book"] };
  shop.source({ sourceId: "orders", batchRecords: 10, repair })
    .push([order(1), order(2, { key: Uint8Array.of(1) })]);
  shop.time.pass(2_000);
  assertEquals(["book", "mail"].map((it) => shop.sequencesOf(it).flat()), [
    [2],
    [],
  ]);
  assertEquals(shop.flow.report("p0")!.stages.get("book")!.repeated, 1);
});

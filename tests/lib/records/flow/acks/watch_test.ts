/** What a stage keeps for a repair, and where the repair goes. */
import { assert, assertEquals } from "@std/assert";
import { Fence } from "../../../../../lib/records/flow/acks/fence.ts";
import { Watch } from "../../../../../lib/records/flow/acks/watch.ts";
import { withStages } from "../../../../../lib/records/pipeline/pipeline.ts";
import type { CompiledPipeline } from "../../../../../lib/records/pipeline/types.ts";
import { straight, through } from "../../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../../fixtures/flow/flow_world.ts";
import {
  passesOn,
  writesAll,
} from "../../../../fixtures/flow/world_services.ts";
import { orders } from "../../../../fixtures/flow/world_source.ts";

interface Setup {
  readonly parts?: readonly string[];
  readonly pipeline?: CompiledPipeline;
  readonly bytes?: number;
  readonly firstRecords?: number;
}

/** Sends the records under the watch of a new owner, and then repairs at the second stage of the pipeline. */
async function repaired(
  records: readonly (readonly [key: string, payload?: string, type?: string])[],
  {
    parts = ["key"],
    pipeline = straight(),
    bytes = Infinity,
    firstRecords = 100,
  }: Setup = {},
) {
  const world = new FlowWorld(), room = { bytes }, encoder = new TextEncoder();
  world.serve("enrich", passesOn);
  world.serve("archive", writesAll);
  const targetKey = { parts, from: "stage" } as const;
  world.flow.setPipeline(
    withStages(pipeline, (it) => it.index === 1 ? { ...it, targetKey } : it),
  );
  const watch = new Watch("a", room, firstRecords);
  const fence = new Fence({ id: "b", leftMs: () => Infinity }, {
    watchFor: () => watch,
    acksWait: () => {},
  });
  fence.watches.add(watch);
  world.source({ sourceId: "orders", batchRecords: 100, fence }).push(
    orders(1, records.length).map((record, at) => {
      const [key, payload = "", recordType = ""] = records[at]!;
      return {
        ...record,
        key: encoder.encode(key),
        payload: encoder.encode(payload),
        recordType,
      };
    }),
  );
  world.time.pass(1_000);
  const done = watch.stages.values().filter(({ kept }) => kept.size > 0)
    .map((stage) => world.flow.repair(fence, stage)).toArray();
  world.time.pass(1_000);
  assert((await Promise.all(done)).every(Boolean));
  assertEquals([fence.records, world.flow.inFlight.records], [0, 0]);
  const again = (name: string) =>
    world.sequencesOf(name).flat().slice(records.length);
  await world.flow.close();
  return { sink: again("archive"), transform: again("enrich"), watch, room };
}

Deno.test("a repair has the newest record of each key that has changed, in their order", async () => {
  const { sink } = await repaired([["a"], ["b"], ["c"], ["a"], ["b"], ["a"], [
    "",
  ], [""]]);
  assertEquals(sink, [5, 6]);
});

Deno.test("a repair has the newest record of each type, because two tables can share a key", async () => {
  const { sink } = await repaired([["1", "", "a"], ["1", "", "a"], [
    "1",
    "",
    "b",
  ]]);
  assertEquals(sink, [2, 3]);
});

Deno.test("a key can be in the payload, and a payload that is no JSON has none", async () => {
  const payloads = ['{"id":1}', '{"id":2}', "{", "{", "{}", "{}", '{"id":1.0}'];
  const { sink } = await repaired(payloads.map((it) => ["k", it]), {
    parts: ["json.id"],
  });
  assertEquals(sink, [7]);
});

Deno.test("only the first records of a new owner can have been in flight", async () => {
  const { sink } = await repaired([["a"], ["b"], ["b"], ["a"]], {
    firstRecords: 1,
  });
  assertEquals(sink, [4]);
});

Deno.test("the repair of a transform reaches no sink", async () => {
  const pipeline = through("transform");
  const { transform, sink } = await repaired([["a"], ["a"]], { pipeline });
  assertEquals([transform, sink], [[2], []]);
});

Deno.test("a watch without room says so, and gives all its room back", async () => {
  const { watch, room, sink } = await repaired(
    [["a"], ["a", "x".repeat(500)]],
    { bytes: 500 },
  );
  assertEquals([watch.isFull, room.bytes, sink], [true, 500, []]);
});

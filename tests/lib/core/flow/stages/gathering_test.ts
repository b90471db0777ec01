import { assertEquals } from "@std/assert";
import { gatherTurnsMax } from "../../../../../lib/core/flow/stages/gathering.ts";
import { batches, straight } from "../../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../../fixtures/flow/flow_world.ts";
import { writesAll } from "../../../../fixtures/flow/world_services.ts";
import { order } from "../../../../fixtures/flow/world_source.ts";

/** A sink with four lanes, which gets a batch with so many keys in each turn of the event loop. */
function pushInTurns(turns: number, keys: number, settings = {}): FlowWorld {
  const world = new FlowWorld();
  world.serve("archive", (all) => ({ ...writesAll(all), afterMs: 100 }));
  world.flow.setPipeline(
    straight({ parallelism: 4, ...batches(500, 0), ...settings }),
  );
  const source = world.source();
  const push = (turn: number): void => {
    if (turn + 1 < turns) world.time.soon(() => push(turn + 1));
    source.push(
      Array.from(
        { length: keys },
        (_, at) => order(turn * keys + at + 1, { key: Uint8Array.of(at) }),
      ),
    );
  };
  push(0);
  return world;
}

Deno.test("batches of keys that follow each other share their calls, without a pause", () => {
  const world = pushInTurns(3, 40);
  world.time.pass(0);
  const calls = world.sequencesOf("archive");
  assertEquals([calls.length, calls.flat().length], [4, 120]);
  for (const call of calls) assertEquals(call, call.toSorted((a, b) => a - b));
});

Deno.test("a source that never pauses does not hold the calls back", () => {
  const world = pushInTurns(3 * gatherTurnsMax, 40);
  world.time.pass(0);
  assertEquals(
    world.sequencesOf("archive").flat().length,
    (gatherTurnsMax + 1) * 40,
  );
});

Deno.test("a single record and a full batch wait for no turn", () => {
  assertEquals(pushInTurns(1, 1).sequencesOf("archive"), [[1]]);
  assertEquals(pushInTurns(1, 40, batches(2, 0)).callsOf("archive").length, 4);
});

Deno.test("a disabled pipeline delivers the records that wait for a turn", () => {
  const world = pushInTurns(1, 40);
  world.flow.removePipeline("orders");
  world.time.pass(200);
  assertEquals(world.sequencesOf("archive").flat().length, 40);
});

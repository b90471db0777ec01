/** When the flow commits an offset, and which records hold it back. */
import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import {
  givesUpAfter,
  straight,
} from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import { failsWith, writesAll } from "../../../fixtures/flow/world_services.ts";
import { order, orders } from "../../../fixtures/flow/world_source.ts";

Deno.test("Flow keeps the offset below records that another router refused, until they arrive or an operator skips them", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  const source = world.source();
  source.push([order(5)]);
  world.time.pass(1_000);
  world.holds.set("orders/0", { first: 6n, last: 9n });
  world.flow.positionChanged("orders", 0);
  source.push([order(10)]);
  world.time.pass(1_000);
  assertEquals(source.outcomes(10), ["Accepted"]);
  assertEquals(world.committed.get("orders/0"), 5n);
  world.flow.skipRefused("orders", 0);
  world.time.pass(1_000);
  assertEquals(world.committed.get("orders/0"), 10n);
  assertEquals(world.holds.size, 0);
  world.flow.close();
});

Deno.test("Flow raises the offset when another router has accepted the refused records", () => {
  const position = (
    heldThere: { first: bigint; last: bigint } | undefined,
  ): readonly unknown[] => {
    const world = new FlowWorld();
    world.serve("archive", writesAll);
    const source = world.source();
    source.push([order(2)]);
    world.flow.setPipeline(straight());
    world.time.pass(5_000);
    source.push([order(3)]);
    world.time.pass(1_000);
    assertEquals(world.committed.size, 0);
    // The source has moved to the other router and back.
    world.committed.set("orders/0", 2n);
    world.holds.delete("orders/0");
    if (heldThere) world.holds.set("orders/0", heldThere);
    world.flow.positionChanged("orders", 0);
    world.time.pass(1_000);
    source.push([order(20)]);
    world.time.pass(1_000);
    world.flow.close();
    return [world.committed.get("orders/0"), world.holds.get("orders/0")];
  };
  assertEquals(position(undefined), [20n, undefined]);
  const held = { first: 10n, last: 11n };
  assertEquals(position(held), [3n, held]);
});

Deno.test("Flow commits the offset up to the first record in flight", () => {
  const world = new FlowWorld();
  world.serve("archive", (records) => ({
    results: records.map(({ id }) => ({
      recordId: id,
      success: id.sequenceNumber !== 5n,
      retryable: true,
    })),
  }));
  world.flow.setPipeline(straight(givesUpAfter(4, 2_000)));
  const source = world.source();
  source.push(orders(1, 10));
  world.time.pass(1_000);
  assertEquals(world.committed.get("orders/0"), 4n);
  source.push(orders(11, 20));
  world.time.pass(500);
  assertEquals(world.committed.get("orders/0"), 4n);
  assert(world.time.runUntil(() => source.acks.length === 20));
  world.time.pass(500);
  assertEquals(world.committed.get("orders/0"), 20n, "the letter is kept");
  assertEquals(world.letters.length, 1);
  world.flow.close();
});

Deno.test("Flow commits offsets every 200 ms, and repeats failed commits", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  const source = world.source();
  for (let n = 0; n < 100; n++) {
    source.push([order(n + 1, { partition: n % 10 })]);
    world.time.pass(10);
  }
  world.time.pass(300);
  assert(world.flow.counters.offsetCommits <= 7, "about one in 200 ms");
  assertEquals(world.committed.get("orders/9"), 100n);
  world.commitRefused = Code.Unavailable;
  source.push([order(101)]);
  world.time.pass(20_000);
  assertEquals(source.outcomes(101), ["Accepted"], "acks do not wait");
  assert(world.flow.counters.offsetCommitFailures >= 3);
  world.commitRefused = undefined;
  world.time.pass(6_000);
  assertEquals(world.committed.get("orders/0"), 101n);
  world.flow.close();
});

Deno.test("Flow commits at once if a source asks for its offsets or disconnects", async () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  const source = world.source();
  const heard = (count: number): void =>
    assert(world.time.runUntil(() => source.acks.length === count, 50));
  source.push([order(1)]);
  heard(1);
  assertEquals(world.committed.size, 0);
  await world.flow.commitOffsets("tills");
  assertEquals(
    world.committed.size,
    0,
    "nothing of that one is to be committed",
  );
  const asked = world.flow.commitOffsets("orders");
  world.time.pass(1);
  await asked;
  assertEquals(world.committed.get("orders/0"), 1n);
  source.push([order(2)]);
  heard(2);
  source.session.close();
  world.time.pass(1);
  assertEquals(world.committed.get("orders/0"), 2n);
  world.flow.close();
});

Deno.test("Flow.commitOffsets() resolves while other sources continue, and after a failed commit", async () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  const source = world.source();
  const more = (n: number): void => {
    source.push([order(n)]);
    assert(world.time.runUntil(() => source.acks.length === n, 50));
  };
  more(1);
  // One commit is in flight when the second offset increases, and another one when the third does.
  void world.flow.commitOffsets("orders");
  more(2);
  const asked = world.flow.commitOffsets("orders");
  more(3);
  await asked;
  assert(world.committed.get("orders/0")! >= 2n);
  world.commitRefused = Code.Unavailable;
  more(4);
  const refused = world.flow.commitOffsets("orders");
  world.time.pass(1);
  await refused;
  assert(world.committed.get("orders/0")! <= 3n);
  const left = world.flow.commitOffsets("orders");
  world.flow.close();
  await left;
});

Deno.test("Flow repeats a failed commit with pauses, however many records are settled meanwhile", () => {
  const world = new FlowWorld({ offsetCommitRecords: 10 });
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  world.commitRefused = Code.Unavailable;
  const source = world.source();
  for (let n = 0; n < 200; n++) {
    source.push(orders(1, 20, { partition: n }));
    world.time.pass(10);
  }
  assertEquals(source.acks.length, 4_000);
  assert(world.flow.counters.offsetCommitFailures < 10);
  world.flow.close();
});

Deno.test("Flow keeps the offset below a refused record without a time limit", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  const source = world.source();
  source.push(orders(1, 10));
  assertEquals(source.acks[0]!.reason, "NoPipeline");
  world.time.pass(1_000);
  assertEquals(world.committed.get("orders/0"), undefined);
  world.flow.setPipeline(straight());
  source.push(orders(1, 10));
  world.time.pass(1_000);
  assertEquals(source.outcomes(5), ["Rejected", "Accepted"]);
  assertEquals(world.committed.get("orders/0"), 10n);
  void world.flow.removePipeline("orders");
  source.push(orders(11, 20));
  world.flow.setPipeline(straight());
  source.push(orders(21, 30));
  world.time.pass(100_000_000);
  assertEquals(world.committed.get("orders/0"), 10n);
  assertEquals(world.holds.get("orders/0"), { first: 11n, last: 20n });
  source.push(orders(11, 20));
  world.time.pass(1_000);
  assertEquals(source.outcomes(11), ["Rejected", "Accepted"]);
  assertEquals(world.committed.get("orders/0"), 30n);
  assertEquals(world.holds.size, 0);
  world.flow.close();
});

Deno.test("Flow keeps the offset below records that were rejected with their pipeline", () => {
  const world = new FlowWorld();
  world.serve("archive", failsWith(Code.Unavailable));
  world.flow.setPipeline(straight());
  const source = world.source();
  source.push(orders(1, 3));
  world.time.pass(100);
  void world.flow.removePipeline("orders");
  world.flow.giveUpPipeline("orders");
  assertEquals(source.acks.map(({ reason }) => reason), [
    "PipelineRemoved",
    "PipelineRemoved",
    "PipelineRemoved",
  ]);
  world.stop("archive");
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  source.push([order(2), order(4)]);
  world.time.pass(100_000_000);
  assertEquals(source.outcomes(2, 4).slice(1), ["Accepted", "Accepted"]);
  assertEquals(world.committed.get("orders/0"), undefined);
  source.push([order(1), order(3)]);
  world.time.pass(1_000);
  assertEquals(world.committed.get("orders/0"), 4n);
  world.flow.close();
});

Deno.test("Flow raises the offset past refused records that their source gives up", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  const source = world.source();
  source.push(orders(1, 3));
  world.flow.setPipeline(straight());
  source.push([order(4)]);
  world.time.pass(1_000);
  assertEquals(world.committed.get("orders/0"), undefined);
  const records = { sourceId: "orders", partition: 0, first: 1n, last: 3n };
  source.session.giveUp(records);
  world.time.pass(1_000);
  assertEquals(world.committed.get("orders/0"), 4n);
  world.flow.close();
});

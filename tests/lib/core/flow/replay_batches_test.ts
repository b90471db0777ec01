/** Replayed dead letters that share a batch. */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { UnavailablePolicy } from "@conveyor/grpc";
import { Code } from "../../../../lib/base/errors.ts";
import {
  type Replay,
  replayBatchBytesMax,
} from "../../../../lib/core/flow/admission/replayer.ts";
import {
  retries,
  straight,
  through,
} from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import { passesOn, writesAll } from "../../../fixtures/flow/world_services.ts";
import { order } from "../../../fixtures/flow/world_source.ts";
import { recordMessage } from "../../../fixtures/wire/record_messages.ts";

function letter(n: number, stageId = "archive", bytes = 1): Replay {
  return {
    letterId: `letter-${n}`,
    record: recordMessage.encode(order(n, { payload: new Uint8Array(bytes) })),
    lineage: n,
    pipelineId: "orders",
    stageId,
    attempts: 10 * n,
    firstFailureMs: n,
  };
}

Deno.test("Flow.replayFirst() gives each dead letter of a batch its own stage, history and outcome", async () => {
  const world = new FlowWorld();
  await using flow = world.flow;
  world.serve("archive", (records) => ({
    results: records.map(({ id }) => ({
      recordId: id,
      success: Number(id.sequenceNumber) !== 3,
    })),
  }));
  flow.setPipeline(through("transform"));
  const [first, stuck, ...others] = flow.replayFirst([
    letter(1),
    letter(2, "enrich"),
    letter(3),
    letter(4),
  ]);
  world.time.pass(5_000);
  const outcomes = await Promise.all([first!, ...others]);
  assertEquals(outcomes.map(({ kind }) => kind), [
    "settled",
    "failed",
    "settled",
  ]);
  assertEquals(
    world.letters.map((each) => [each.replayOf, each.lineage, each.attempts]),
    [["letter-3", 3, 31]],
  );
  world.serve("enrich", passesOn);
  world.time.pass(60_000);
  assertEquals(await stuck, { kind: "settled" });
  assertEquals(world.sequencesOf("archive").flat(), [1, 3, 4, 2]);
  assertEquals([flow.inFlight.records, flow.inFlight.bytes], [0, 0]);
});

Deno.test("Flow.replayFirst() ends a batch before a refused dead letter, a large one, or one without room", async () => {
  const world = new FlowWorld({ sourceRecordsMax: 5 });
  await using flow = world.flow;
  world.serve("archive", writesAll);
  flow.setPipeline(straight());
  const left = [
    letter(1),
    letter(2, "attic"),
    letter(3),
    letter(4, "archive", replayBatchBytesMax),
    letter(5),
    letter(6),
    letter(7),
  ];
  const start = () => {
    const outcomes = flow.replayFirst(left);
    left.splice(0, outcomes.length);
    return outcomes;
  };
  const calls = Array.from({ length: 6 }, start);
  await assertRejects(() => calls[1]![0]!, Error, 'no stage "attic"');
  assertEquals(calls.map(({ length }) => length), [1, 1, 1, 1, 2, 0]);
  world.time.pass(5_000);
  start();
  world.time.pass(5_000);
  assertEquals(world.sequencesOf("archive").flat(), [1, 3, 4, 5, 6, 7]);
});

Deno.test("Flow.replayFirst() calls a service at once that a stage has given up, and gives it up again if it is still away", async () => {
  const { DeadLetter, Drop } = UnavailablePolicy;
  for (const onUnavailable of [DeadLetter, Drop]) {
    const world = new FlowWorld();
    await using flow = world.flow;
    let isAway = true;
    world.serve(
      "archive",
      (records) => isAway ? { error: Code.Unavailable } : writesAll(records),
    );
    flow.setPipeline(straight({ onUnavailable, ...retries(4, 30_000) }));
    const source = world.source();
    source.push([order(1)]);
    assert(world.time.runUntil(() => source.acks.length === 1, 600_000));
    const callsOf = (n: number): number =>
      world.sequencesOf("archive").flat().filter((it) => it === n).length;

    flow.replayFirst([letter(2)]);
    world.time.pass(500);
    assertEquals([callsOf(2), flow.inFlight.records], [1, 0]);

    isAway = false;
    const [outcome] = flow.replayFirst([letter(3)]);
    world.time.pass(500);
    assertEquals([callsOf(3), await outcome], [1, { kind: "settled" }]);
  }
});

import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { tailRecordBytesMax } from "../../../../../lib/core/limits.ts";
import { stuckCallMs } from "../../../../../lib/core/flow/stages/stage_errors.ts";
import { through } from "../../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../../fixtures/flow/flow_world.ts";
import {
  passesOn,
  type Service,
} from "../../../../fixtures/flow/world_services.ts";
import { orders } from "../../../../fixtures/flow/world_source.ts";

const pipeline = through("transform");

const refusesSecond: Service = (records) => ({
  results: records.map(({ id }) => ({
    recordId: id,
    success: id.sequenceNumber !== 2n,
  })),
});

function started(sink?: Service, records = orders(1, 3)): FlowWorld {
  const world = new FlowWorld();
  world.serve("enrich", passesOn);
  if (sink) world.serve("archive", sink);
  world.flow.setPipeline(pipeline);
  world.source().push(records);
  return world;
}

function after(ms: number, world: FlowWorld, stage = "archive") {
  world.time.pass(ms);
  const { errors, stuck } = world.flow.stageErrors(pipeline.id, stage);
  const reasons = errors!.map(({ reason }) => reason);
  return { reasons, stuck, sequence: stuck?.record?.id?.sequenceNumber };
}

Deno.test("Flow.stageErrors() shows the first record during an outage, and only the error after it", () => {
  let isDown = true;
  const world = started((records) =>
    isDown
      ? { error: Code.Unavailable, message: "down" }
      : { results: records.map(({ id }) => ({ recordId: id, success: true })) }
  );
  assertEquals(after(3_000, world).sequence, 1n);
  assertEquals(after(0, world, "enrich").reasons, []);
  assertEquals(after(0, world, "enrich").stuck, undefined);
  isDown = false;
  const { reasons, stuck } = after(60_000, world);
  assertEquals([reasons, stuck], [["UNAVAILABLE: down"], undefined]);
});

Deno.test("Flow.stageErrors() cuts a large record that waits for a missing service in an older version", () => {
  const payload = new Uint8Array(3 * tailRecordBytesMax);
  const world = started(undefined, orders(1, 2, { payload }));
  world.time.pass(1_000);
  world.flow.setPipeline({ ...pipeline });
  const { reasons, stuck, sequence } = after(1_000, world);
  assertMatch(reasons.join(), /no healthy instance/);
  assertEquals(
    [sequence, stuck!.payloadBytes, stuck!.record!.payload!.length],
    [1n, payload.length, tailRecordBytesMax],
  );
});

Deno.test("Flow.stageErrors() shows the bad record whose dead letter cannot be stored", () => {
  const world = started(refusesSecond);
  world.lettersRefused = Code.ResourceExhausted;
  const { reasons, sequence } = after(1_000, world);
  assertMatch(reasons.join(), /^RESOURCE_EXHAUSTED.*,INVALID_ARGUMENT/);
  assertEquals(sequence, 2n);
});

Deno.test("Flow.stageErrors() shows the record of a call only once the call hangs", () => {
  const world = started(() => ({ silent: true }));
  assertEquals(after(1_000, world).stuck, undefined);
  const { stuck, sequence } = after(stuckCallMs, world);
  assertEquals([sequence, stuck!.reason], [1n, ""]);
});

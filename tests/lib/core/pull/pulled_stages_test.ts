import { assert, assertEquals } from "@std/assert";
import { systemClock } from "../../../../lib/base/clock.ts";
import { systemScheduler } from "../../../../lib/base/scheduler.ts";
import type { CompiledPipeline } from "../../../../lib/core/topology/types.ts";
import { PulledStages } from "../../../../lib/core/pull/pulled_stages.ts";
import { StageOutlet } from "../../../../lib/core/pull/stage_outlet.ts";
import {
  edge,
  stage,
  validPipeline,
} from "../../../fixtures/flow/pipelines.ts";
import { orders } from "../../../fixtures/flow/world_source.ts";
import { writeRequestMessage } from "../../../fixtures/wire/record_messages.ts";

/** A pipeline with a sink stage "out" that consumers pull from. */
function pulledFrom(id: string): CompiledPipeline {
  const out = stage("out", "sink");
  const labels = { "conveyor/delivery": "pull" };
  const pipeline = validPipeline({
    stages: [
      stage("in", "source"),
      { ...out, serviceSelector: { ...out.serviceSelector!, labels } },
    ],
    edges: [edge("in", "out")],
  });
  return { ...pipeline, id };
}

function newStages(): PulledStages {
  return new PulledStages(1, systemClock, systemScheduler);
}

/** Starts a call with three records to the stage "a/out". Returns a function that cancels it. */
function callOf(stages: PulledStages): () => Promise<unknown> {
  const stopping = new AbortController();
  const request = writeRequestMessage.encode({
    sinkId: "out",
    batch: { records: orders(1, 3) },
  });
  const limits = { records: 3, timeoutMs: undefined, signal: stopping.signal };
  const call = Promise.resolve(stages.of("a", "out").call(request, limits));
  return () => {
    stopping.abort();
    return call.catch(() => {});
  };
}

Deno.test("PulledStages serves a stage of a removed pipeline until its records are settled", async () => {
  const stages = newStages();
  stages.set(pulledFrom("a"));
  assert(stages.has("a/out"));
  const stop = callOf(stages);
  stages.remove("a");
  stages.set(pulledFrom("b"));
  assert(stages.has("a/out"));
  await stop();
  assertEquals(stages.has("a/out"), false);
  stages.remove("b");
  assertEquals(stages.has("b/out"), false);
});

Deno.test("PulledStages serves late records of a removed pipeline, and then ends its stage", async () => {
  const stages = newStages();
  stages.set(pulledFrom("a"));
  // The records are still at an earlier stage, so there is nothing to pull.
  stages.remove("a");
  assertEquals(stages.has("a/out"), false);
  const stop = callOf(stages);
  assert(stages.has("a/out"));
  stages.remove("b");
  assert(stages.has("a/out"));
  await stop();
  assertEquals(stages.has("a/out"), false);
});

Deno.test("PulledStages keeps the stage of a pipeline that is removed and added again", () => {
  const stages = newStages();
  stages.set(pulledFrom("a"));
  stages.remove("a");
  stages.set(pulledFrom("a"));
  stages.set(pulledFrom("a"));
  stages.set(pulledFrom("b"));
  assert(stages.has("a/out"));
});

Deno.test("PulledStages.set() does not check the stages of other pipelines", () => {
  const { get } = Object.getOwnPropertyDescriptor(
    StageOutlet.prototype,
    "isOver",
  )!;
  let looks = 0;
  Object.defineProperty(StageOutlet.prototype, "isOver", {
    configurable: true,
    get() {
      looks++;
      return get!.call(this);
    },
  });
  try {
    const stages = newStages();
    for (let n = 0; n < 100; n++) stages.set(pulledFrom(`p${n}`));
  } finally {
    Object.defineProperty(StageOutlet.prototype, "isOver", {
      configurable: true,
      get: get!,
    });
  }
  assertEquals(looks, 0);
});

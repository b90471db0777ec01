import { assert, assertEquals } from "@std/assert";
import { planOf } from "../../../../lib/pipelines/plan/plan.ts";
import type { MessageInit } from "../../../../proto/codec.ts";
import {
  LoadBalanceStrategy,
  type PipelineConfig,
  type Stage,
} from "../../../../proto/messages/router.ts";
import { codecNamed } from "../../../../proto/schema.ts";
import { line } from "../../../fixtures/routers/router_setup.ts";

const codec = codecNamed<PipelineConfig>("conveyor.router.PipelineConfig");
const loadBalance = LoadBalanceStrategy.Partition;
const serviceSelector = { serviceName: "store", groupId: "g", loadBalance };

function planWith(
  stage: MessageInit<Stage>,
  more: MessageInit<PipelineConfig> = {},
) {
  const config = line("store"), [source, sink] = config.stages;
  const stages = [source!, { ...sink, serviceSelector, ...stage }];
  return planOf(codec.decode(codec.encode({ ...config, stages, ...more })));
}

Deno.test("routing by partition has a lane for each partition", () => {
  const { pipeline, faults, warnings } = planWith({});
  assertEquals(pipeline?.stages[1]?.parallelism, 16);
  assertEquals([...faults, ...warnings], []);
});

Deno.test("routing by partition is refused if it cannot work", () => {
  const labels = { "conveyor/delivery": "pull" };
  const refused: Record<string, MessageInit<Stage>> = {
    "service_selector.group_id": {
      serviceSelector: { ...serviceSelector, groupId: "" },
    },
    "service_selector.load_balance": {
      serviceSelector: { ...serviceSelector, labels },
    },
    "address.load_balance": {
      serviceSelector: undefined,
      address: { url: "http://127.0.0.1:1", loadBalance },
    },
    parallelism: { autoParallelism: true },
    on_unavailable: { onUnavailable: 2 },
  };
  for (const [name, stage] of Object.entries(refused)) {
    assertEquals(planWith(stage).faults.map(({ field }) => field), [
      `stages[1].${name}`,
    ]);
  }
});

Deno.test("routing by partition behind a buffer gets a warning", () => {
  const options = JSON.stringify({
    servers: ["nats://127.0.0.1:1"],
    stream: "s",
  });
  const { warnings } = planWith({}, { buffer: { name: "jetstream", options } });
  assert(warnings.some((each) => each.includes("partitions of the buffer")));
});

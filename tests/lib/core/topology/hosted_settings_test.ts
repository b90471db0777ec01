import { assertEquals } from "@std/assert";
import { Faults } from "../../../../lib/core/topology/faults.ts";
import { hostedSelection } from "../../../../lib/core/topology/hosted_settings.ts";
import type { MessageInit } from "../../../../proto/codec.ts";
import { type Stage, StageType } from "../../../../proto/messages/router.ts";
import { decodedConfig, stage } from "../../../fixtures/flow/pipelines.ts";

function read(init: MessageInit<Stage>) {
  const faults = new Faults();
  const [full] = decodedConfig({ stages: [init] }).stages;
  const selection = hostedSelection("orders", full!, "s", faults);
  return { selection, fields: faults.list().map(({ field }) => field) };
}

Deno.test("hostedSelection() names the service after its stage, and fills in the defaults", () => {
  const { selection, fields } = read({
    id: "clean",
    stageType: StageType.Transform,
    function: { code: "x" },
  });
  assertEquals(
    [selection?.serviceName, selection?.hosted, fields],
    ["orders/clean", {
      kind: "function",
      code: "x",
      timeoutMs: 5_000,
      memoryMib: 256,
    }, []],
  );
  assertEquals(read(stage("a", "sink")).selection, undefined);
});

Deno.test("hostedSelection() refuses settings that do not fit", () => {
  assertEquals(
    read({
      ...stage("a".repeat(500), "sink"),
      function: { code: " ", memoryMib: 1, timeout: {} },
    }).fields,
    [
      "s.function.code",
      "s.function.timeout",
      "s.function.memory_mib",
      "s.stage_type",
      "s.service_selector",
      "s.id",
    ],
  );
});

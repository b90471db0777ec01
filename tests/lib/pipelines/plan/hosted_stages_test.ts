import { assert, assertEquals, assertFalse } from "@std/assert";
import {
  creatorsOf,
  holdsPort,
  hostedStages,
  mirrorFeeds,
} from "../../../../lib/pipelines/plan/hosted_stages.ts";
import type { Plan } from "../../../../lib/pipelines/plan/plan.ts";
import {
  buffer,
  logged,
  planFrom,
  postgres,
} from "../../../fixtures/flow/plans.ts";

const mirrored = planFrom(
  {
    in: postgres("tables: [a], slot: s, existing_rows: true"),
    keep: 'function: "(r) => r"',
    mask: "transform: mask",
    out: postgres("mirror: true"),
  },
  undefined,
  buffer,
);

Deno.test("hostedStages() has the connectors, the functions and the stages of a buffer", () => {
  assertEquals(hostedStages(mirrored).map(({ stageId }) => stageId), [
    "in",
    "in.to-buffer",
    "in.from-buffer",
    "keep",
    "out",
  ]);
  assertEquals(
    creatorsOf(mirrored).map(({ stage, created }) => [stage.stageId, created]),
    [
      ["in", 'replication slot "s"'],
      ["in.to-buffer", 'stream "kept"'],
    ],
  );
  assertEquals(mirrorFeeds(mirrored).map(({ stageId }) => stageId), ["in"]);
});

Deno.test("holdsPort() is true if the running version has the same port", () => {
  const listening = (listen: string, enabled = true) =>
    planFrom(
      { in: `connector: { http: { listen: "${listen}" } }`, out: logged },
      undefined,
      `enabled: ${enabled}`,
    );
  const holds = (before: Plan) =>
    holdsPort(before, listening("127.0.0.1:80"), {
      pipelineId: "p",
      stageId: "in",
    });
  assert(holds(listening("0.0.0.0:80")));
  assertFalse(holds(listening("127.0.0.1:81")));
  assertFalse(holds(listening("127.0.0.1:80", false)));
});

import { assertEquals, assertMatch } from "@std/assert";
import type { Call } from "../../../../../lib/cli/command.ts";
import { noteMissingServices } from "../../../../../lib/cli/commands/pipelines/missing_services.ts";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import type { PipelineConfig } from "../../../../../proto/messages/router.ts";
import { pipelineConfig, stage } from "../../../../fixtures/flow/pipelines.ts";

const config = pipelineConfig({
  id: "orders",
  stages: [
    stage("shop", "source"),
    stage("enrich", "transform"),
    stage("archive", "sink"),
    stage("feed", "sink", {
      serviceSelector: {
        serviceName: "",
        groupId: "",
        labels: { "conveyor/delivery": "pull" },
        loadBalance: 0,
      },
    }),
  ],
}) as PipelineConfig;

const inPod = {
  identity: { name: "enrich", serviceType: 2 },
  metadata: { labels: {} },
  pod: { sidecarId: "pod-1", passesCalls: true },
};

async function notesOf(
  listServices: () => Promise<unknown>,
  configs: readonly PipelineConfig[] = [config],
): Promise<string[]> {
  const notes: string[] = [];
  const registry = { listServices, [Symbol.asyncDispose]: async () => {} };
  const call = {
    session: { registry: () => Promise.resolve(registry) },
    note: (line: string) => void notes.push(line),
  };
  await noteMissingServices(call as unknown as Call, configs);
  return notes;
}

Deno.test("noteMissingServices warns about each selected name without a registered service of this type", async () => {
  const identity = { name: "archive", serviceType: 3 };
  const other = { name: "enrich", serviceType: 3 };
  assertEquals(
    await notesOf(() => Promise.resolve([{ identity }, { identity: other }])),
    [
      'Warning: no transform "enrich" is registered. Records wait at stage "enrich" of pipeline "orders" until one is, or a sidecar has it',
    ],
  );
});

Deno.test("noteMissingServices does not fail if the registry does not answer", async () => {
  assertEquals(
    await notesOf(() =>
      Promise.reject(new ConveyorError(Code.Unavailable, "gone"))
    ),
    ["Cannot check whether all services are registered: gone"],
  );
});

Deno.test("noteMissingServices does not warn about a service in a pod with a sidecar", async () => {
  assertEquals(await notesOf(() => Promise.resolve([inPod])), [
    'Warning: no sink "archive" is registered. Records wait at stage "archive" of pipeline "orders" until one is, or a sidecar has it',
  ]);
});

Deno.test("noteMissingServices warns once about a service that many pipelines lack", async () => {
  const many = Array.from(
    { length: 40 },
    (_, at) => ({ ...config, id: `p${at}` }),
  );
  const notes = await notesOf(() => Promise.resolve([inPod]), many);
  assertEquals(notes.length, 1);
  assertMatch(notes[0]!, /no sink "archive" .* and 37 more /);
});

Deno.test("noteMissingServices names every stage that waits for the same service", async () => {
  const stages = [stage("all", "sink"), stage("late", "sink")].map((each) => ({
    ...each,
    serviceSelector: { ...each.serviceSelector!, serviceName: "wall" },
  }));
  const both = pipelineConfig({ id: "orders", stages }) as PipelineConfig;
  assertEquals(await notesOf(() => Promise.resolve([]), [both]), [
    'Warning: no sink "wall" is registered. Records wait at stage "all" of pipeline "orders", stage "late" of pipeline "orders" until one is, or a sidecar has it',
  ]);
});

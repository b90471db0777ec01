import { assertEquals } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { pipelineBytesMax } from "../../../../../lib/core/cluster/limits.ts";
import { configOf, Machine } from "../../../../fixtures/state/machine.ts";

const config = new Uint8Array([1, 2, 3]);

function created(enabled: boolean): Machine {
  const machine = new Machine();
  machine.run({ createPipeline: { pipelineId: "p", config, enabled } });
  return machine;
}

Deno.test("Pipelines.create() stores the configuration as version 1 and sends an event", () => {
  const machine = new Machine();
  const { answer, events } = machine.run({
    createPipeline: { pipelineId: "p", config, enabled: true },
  });
  const pipeline = {
    pipelineId: "p",
    config,
    enabled: true,
    version: 1,
    createdAtMs: machine.atMs,
    updatedAtMs: machine.atMs,
  };
  assertEquals(answer.pipeline, { version: 1 });
  assertEquals(machine.state.pipelines.get("p"), pipeline);
  assertEquals(events, [
    {
      kind: "pipelineChanged",
      change: "created",
      pipelineId: "p",
      version: 1,
      stageIds: [],
    },
  ]);
});

Deno.test("Pipelines.create() refuses an id in use, an invalid id and an invalid size", () => {
  const machine = created(true);
  const create = (pipelineId: string, config: Uint8Array) =>
    machine.refused({ createPipeline: { pipelineId, config } });
  assertEquals(create("p", config).code, Code.AlreadyExists);
  assertEquals(create("", config).field, "pipeline_id");
  assertEquals(create("q", new Uint8Array(0)).field, "config");
  assertEquals(create("q", new Uint8Array(pipelineBytesMax + 1)), {
    code: Code.InvalidArgument,
    field: "config",
    rule: "must have 1 to 1048576 bytes",
    found: "1048577 bytes",
  });
});

Deno.test("Pipelines.update() raises the version, and refuses an unexpected one", () => {
  const machine = created(true);
  machine.atMs += 5;
  const update = { pipelineId: "p", config: new Uint8Array([9]) };
  const { answer, events } = machine.run({
    updatePipeline: { ...update, enabled: false, expectedVersion: 1 },
  });
  assertEquals(answer.pipeline, { version: 2 });
  const pipeline = machine.state.pipelines.get("p")!;
  assertEquals(pipeline.updatedAtMs - pipeline.createdAtMs, 5);
  assertEquals(pipeline.enabled, false);
  assertEquals(events, [
    {
      kind: "pipelineChanged",
      change: "updated",
      pipelineId: "p",
      version: 2,
      stageIds: [],
    },
  ]);
  const stale = { ...update, expectedVersion: 1 };
  assertEquals(
    machine.refused({ updatePipeline: stale }).code,
    Code.Aborted,
  );
  assertEquals(
    machine.refused({ updatePipeline: { ...update, pipelineId: "q" } }).code,
    Code.NotFound,
  );
  assertEquals(
    machine.refused({ updatePipeline: { pipelineId: "p" } }).field,
    "config",
  );
});

Deno.test("a pipeline is cut over until it is enabled again", () => {
  const machine = created(true), pipelineId = "p";
  const after = (enabled: boolean, isCutOver = false) => {
    machine.run({ setPipelineEnabled: { pipelineId, enabled, isCutOver } });
    return machine.state.pipelines.get(pipelineId)?.isCutOver;
  };
  assertEquals(
    [after(false, true), after(false), after(true), after(false)],
    [true, true, undefined, undefined],
  );
});

Deno.test("Pipelines.setEnabled() changes nothing if the pipeline is already in that state", () => {
  const machine = created(false);
  const set = (enabled: boolean) =>
    machine.run({ setPipelineEnabled: { pipelineId: "p", enabled } }).events
      .map((event) => event.kind === "pipelineChanged" && event.change);
  assertEquals(set(false), []);
  assertEquals(set(true), ["enabled"]);
  assertEquals(set(true), []);
  assertEquals(set(false), ["disabled"]);
  assertEquals(machine.state.pipelines.get("p")?.version, 1);
  assertEquals(
    machine.refused({ setPipelineEnabled: { pipelineId: "q" } }).code,
    Code.NotFound,
  );
});

Deno.test("Pipelines.delete() needs force for an enabled pipeline", () => {
  const machine = created(true);
  assertEquals(
    machine.refused({ deletePipeline: { pipelineId: "p" } }).code,
    Code.FailedPrecondition,
  );
  const { events } = machine.run({
    deletePipeline: { pipelineId: "p", force: true },
  });
  assertEquals(events.length, 1);
  assertEquals(machine.state.pipelines.size, 0);
  assertEquals(
    machine.refused({ deletePipeline: { pipelineId: "p" } }).code,
    Code.NotFound,
  );
});

Deno.test("Pipelines.list() is in order of the ids", () => {
  const machine = created(true);
  for (const pipelineId of ["z", "a"]) {
    machine.run({ createPipeline: { pipelineId, config } });
  }
  assertEquals(
    machine.state.pipelines.list().map(({ pipelineId }) => pipelineId),
    ["a", "p", "z"],
  );
});

Deno.test("Pipelines.using() and stagesNamed() follow updates, enabling and disabling", () => {
  const machine = new Machine();
  const ids = (service: string) =>
    machine.state.pipelines.using(service).map(({ pipelineId }) => pipelineId);
  const lanes = (stageId: string) =>
    machine.state.pipelines.stagesNamed(stageId).map((each) =>
      each.parallelism
    );
  machine.run({
    createPipeline: {
      pipelineId: "p",
      config: configOf([{ id: "mid", service: "enrich", parallelism: 3 }]),
      enabled: true,
    },
  });
  machine.run({
    createPipeline: {
      pipelineId: "o",
      config: configOf([{ id: "mid", service: "enrich", parallelism: 5 }]),
    },
  });
  assertEquals(ids("enrich"), ["p"]);
  assertEquals(lanes("mid"), [5, 3]);
  machine.run({ setPipelineEnabled: { pipelineId: "o", enabled: true } });
  assertEquals(ids("enrich"), ["o", "p"]);
  machine.run({
    updatePipeline: {
      pipelineId: "p",
      config: configOf([{ id: "end", service: "archive" }]),
      enabled: true,
    },
  });
  assertEquals([ids("enrich"), ids("archive")], [["o"], ["p"]]);
  assertEquals(lanes("mid"), [5]);
  machine.run({ deletePipeline: { pipelineId: "o", force: true } });
  assertEquals([ids("enrich"), lanes("mid")], [[], []]);
});

Deno.test("ChangePipelines takes all its steps, or none if one is refused", () => {
  const machine = created(true);
  const states = () =>
    machine.state.pipelines.list().map((it) => [it.pipelineId, it.enabled]);
  const steps = [
    { setPipelineEnabled: { pipelineId: "p", enabled: false } },
    { createPipeline: { pipelineId: "q", config, enabled: true } },
  ];
  for (const bad of [steps[1]!, { updatePipeline: { pipelineId: "r" } }, {}]) {
    const command = { changePipelines: { steps: [...steps, bad] } };
    machine.refused(command);
    assertEquals(states(), [["p", true]]);
  }
  const { events } = machine.run({ changePipelines: { steps } });
  assertEquals([events.length, states()], [2, [["p", false], ["q", true]]]);
});

import { assertEquals, assertMatch } from "@std/assert";
import { systemClock } from "../../../../lib/base/clock.ts";
import {
  overview,
  pipelineView,
} from "../../../../lib/router/dashboard/pipeline_views.ts";
import { Query } from "../../../../lib/router/dashboard/query.ts";
import { Survey } from "../../../../lib/router/dashboard/survey.ts";
import { PipelineTraffic } from "../../../../lib/router/dashboard/traffic.ts";
import { keepReport } from "../../../../lib/router/hosting/stages/copy_reports.ts";
import { ReplicatedGaps } from "../../../../lib/router/hosting/stages/replicated_gaps.ts";
import { codecOf } from "../../../../proto/codec.ts";
import type { PipelineConfig } from "../../../../proto/messages/router.ts";
import { schema } from "../../../../proto/schema.ts";
import { configCodec } from "../../../../proto/shared_codecs.ts";
import { pipelineConfig } from "../../../fixtures/flow/pipelines.ts";
import { planFrom, postgres } from "../../../fixtures/flow/plans.ts";
import { problemReport } from "../../../fixtures/routers/problem_report.ts";
import { StateCluster } from "../../../fixtures/state/state_cluster.ts";
import { AdminClient } from "../../../../lib/pipelines/apply/admin_client.ts";

Deno.test("pipelineView() links the offsets of a buffer's reader, and the overview shows its gap", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  const config = codecOf<PipelineConfig>(
    schema.lookupType("conveyor.router.PipelineConfig"),
  ).encode(
    pipelineConfig({ id: "p", buffer: { name: "jetstream", options: "" } }),
  );
  await replicated.change("create", {
    createPipeline: { pipelineId: "p", config },
  }, new AbortController().signal);
  const { state } = replicated;
  const survey = new Survey({ state, clock: systemClock, processes: () => [] });
  const { sources } = await pipelineView(
    state,
    survey,
    new Query("pipeline=p"),
  );
  assertEquals(sources.at(-1), "p/in.from-buffer");

  await new ReplicatedGaps(replicated).keep(
    { pipelineId: "p", stageId: "in.from-buffer" },
    0,
    { id: "1", what: "The stream is new", wayOut: "", onGap: "stop" },
  );
  const { graphs: [graph] } = await overview(state, survey, new Query(""));
  assertEquals(graph!.isTroubled, true);
  assertMatch(graph!.gaps[0]!.summary, /stream is new. The source waits/);
});

Deno.test("overview() has the text of a condition only for a browser that may read files", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1), { state } = replicated;
  const edges = [{
    fromStage: "in",
    toStage: "out",
    condition: { recordType: "secret" },
  }];
  const config = configCodec.encode(pipelineConfig({ id: "p", edges }));
  await replicated.change("create", {
    createPipeline: { pipelineId: "p", config },
  }, new AbortController().signal);
  const survey = new Survey({ state, clock: systemClock, processes: () => [] });
  for (const mayRead of [true, false]) {
    const view = await overview(state, survey, new Query(`files=${mayRead}`));
    assertEquals(JSON.stringify(view).includes("secret"), mayRead);
  }
});

Deno.test("overview() counts the tables that a mirror leaves out only until its cutover", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1), { state } = replicated;
  const { signal } = new AbortController();
  const { config } = planFrom({
    read: postgres('tables: ["*"], existing_rows: true'),
    write: postgres("mirror: true"),
  });
  await replicated.change("create", {
    createPipeline: {
      pipelineId: "p",
      config: configCodec.encode(config),
      enabled: true,
    },
  }, signal);
  await keepReport(
    replicated,
    { pipelineId: "p", stageId: "read" },
    {
      heldBytes: 0,
      tables: [{
        name: "public.notes",
        phase: "left out",
        rowsCopied: 0,
        rowsEstimated: 0,
        waitsFor: "a key",
      }],
    },
  );
  const survey = new Survey({ state, clock: systemClock, processes: () => [] });
  const shown = async () =>
    (await overview(state, survey, new Query(""))).pipelines.rows
      .map(({ isMirror, tablesLeftOut }) => [isMirror, tablesLeftOut]);
  assertEquals(await shown(), [[true, 1]]);
  await replicated.change("switch", {
    setPipelineEnabled: { pipelineId: "p", enabled: false, isCutOver: true },
  }, signal);
  assertEquals(await shown(), [[true, 0]]);
});

Deno.test("the view of a renamed pipeline has the new ids", async () => {
  await using cluster = await StateCluster.start(1);
  const { calls, replicated: { state } } = cluster.node(1);
  const stages = { b: "source: x, was: a", out: "sink: y" };
  await new AdminClient(calls).putPipeline(
    planFrom(stages, "b -> out", "was: old").config,
  );
  const survey = new Survey({ state, clock: systemClock, processes: () => [] });
  const { graph } = await pipelineView(state, survey, new Query("pipeline=p"));
  assertEquals(
    [graph.id, graph.stages[0]!.id, graph.edges[0]!.from],
    ["p", "b", "b"],
  );
});

Deno.test("overview() puts critical pipelines first, then those with warnings, then used, idle and disabled ones", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  const { state } = replicated;
  const ids = ["a-off", "b-idle", "c-used", "d-warning", "e-critical-off"];
  for (const id of ids) {
    const config = configCodec.encode(pipelineConfig({ id }));
    await replicated.change("create", {
      createPipeline: { pipelineId: id, config, enabled: !id.endsWith("off") },
    }, new AbortController().signal);
  }
  const survey = new Survey({ state, clock: systemClock, processes: () => [] });
  for (const id of ["a-off", "c-used"]) {
    survey.traffic.pipelines.set(id, new PipelineTraffic(false));
  }
  const { open } = problemReport({
    open: [
      { severity: "critical" },
      { severity: "critical", pipelineId: "e-critical-off", stageId: "out" },
      { severity: "warning", pipelineId: "e-critical-off", stageId: "in" },
      { severity: "warning", pipelineId: "d-warning" },
    ],
  });
  const { pipelines, graphs } = await overview(
    state,
    survey,
    new Query(""),
    open,
  );
  assertEquals(pipelines.rows.map(({ id }) => id), ids.toReversed());
  assertEquals(graphs.map(({ severity }) => severity), [
    "critical",
    "warning",
    undefined,
    undefined,
  ]);
  assertEquals(graphs[0]!.stages.map(({ severity }) => severity), [
    "warning",
    "critical",
  ]);
});

/** What the repair of late writes reads from a pipeline and from the replicated state. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { log, onWarning } from "../../../../../lib/base/log.ts";
import { TargetKeyNote } from "../../../../../lib/connectors/shared/sink/target_key.ts";
import { runnable } from "../../../../../lib/pipelines/plan/compile.ts";
import type { Plan } from "../../../../../lib/pipelines/plan/plan.ts";
import type { CompiledStage } from "../../../../../lib/core/topology/types.ts";
import {
  lateWritesOf,
  rereadCursorBytesMax,
  targetKeyOf,
} from "../../../../../lib/router/hosting/stages/late_writes.ts";
import { openGaps } from "../../../../../lib/router/hosting/stages/open_gaps.ts";
import { replicatedCursors } from "../../../../../lib/router/hosting/stages/replicated_cursors.ts";
import { ReplicatedGaps } from "../../../../../lib/router/hosting/stages/replicated_gaps.ts";
import { ReplicatedMemory } from "../../../../../lib/router/hosting/stages/replicated_memory.ts";
import type { OnLateWrite } from "../../../../../lib/router/hosting/stages/on_late_write.ts";
import { configCodec } from "../../../../../proto/shared_codecs.ts";
import {
  buffer,
  generated,
  logged,
  planFrom,
  postgres,
} from "../../../../fixtures/flow/plans.ts";
import { StateCluster } from "../../../../fixtures/state/state_cluster.ts";

const topic = 'connector: { kafka: { brokers: ["127.0.0.1:1"], topic: out } }';
const index = (options: string) =>
  `connector: { opensearch: { url: "http://127.0.0.1:1", index: a, ${options} } }`;
const code = 'code: "export default (record) => record"';
const assignment = { sourceId: "p/in", partition: 0 };

function stagesOf(plan: Plan): readonly CompiledStage[] {
  const result = runnable(plan);
  assert(result.kind === "valid", JSON.stringify(result));
  return result.pipeline.stages;
}

/** The keys of all stages that have one. */
function keysOf(plan: Plan): string {
  return stagesOf(plan).flatMap(({ id, targetKey: key }) =>
    key ? `${id}: ${key.parts} by ${key.from}` : []
  ).join("; ");
}

async function stored(plan: Plan, onLateWrite: OnLateWrite = "reread") {
  const cluster = await StateCluster.start(1), node = cluster.node(1);
  const { replicated } = node, config = configCodec.encode(plan.config);
  await replicated.change("create", {
    createPipeline: { pipelineId: "p", config },
  });
  const lateWrites = lateWritesOf({
    replicated,
    gaps: new ReplicatedGaps(replicated),
    flow: { entriesOf: () => ["in"] },
    onLateWrite,
  });
  const close = () => cluster[Symbol.asyncDispose]();
  return { replicated, lateWrites, [Symbol.asyncDispose]: close };
}

Deno.test("a stage has a key at its target only if a late write can replace a record there", () => {
  for (
    const [out, expected] of [
      [logged, ""],
      [postgres("table: b, on_conflict: update"), ""],
      [index(""), ""],
      [index("id: json.id, on_conflict: nothing"), ""],
      [index("id: json.id"), "out: json.id by connector"],
      [topic, "out: key by guess"],
      ["sink: store", "out: key by guess"],
      ["sink: store, replaces_by: nothing", ""],
      ["sink: store, replaces_by: json.id", "out: json.id by stage"],
      [
        "sink: store, replaces_by: [key, metadata.a]",
        "out: key,metadata.a by stage",
      ],
    ] as const
  ) assertEquals(keysOf(planFrom({ in: generated, out })), expected, out);
});

Deno.test("a function has a key only if it has hosts, and a buffer only before a stage with a key", () => {
  const withFunction = (more: string) =>
    keysOf(
      planFrom({
        in: generated,
        fn: `function: { ${code}, ${more} }`,
        out: logged,
      }),
    );
  assertEquals(withFunction(""), "");
  assertEquals(withFunction('hosts: ["a:1"]'), "fn: key by guess");
  const buffered = (out: string) =>
    keysOf(planFrom({ in: generated, out }, undefined, buffer));
  assertEquals(buffered(logged), "");
  assertEquals(buffered(topic).split("; ").sort(), [
    "in.to-buffer: key by guess",
    "out: key by guess",
  ]);
});

Deno.test("a write to a buffer on disk is never late", () => {
  const plan = planFrom(
    { in: generated, out: topic },
    undefined,
    "buffer: disk",
  );
  assertEquals(keysOf(plan), "out: key by guess");
});

Deno.test("replaces_by needs a stage that writes, and parts of a record", () => {
  const planOf = (source: string, sink: string) =>
    planFrom({ in: `${generated}, ${source}`, out: `sink: store, ${sink}` });
  assertEquals(planOf("", "replaces_by: key").faults, []);
  for (
    const [plan, expected] of [
      [
        planOf("replaces_by: key", ""),
        /stages\[0\].replaces_by.*must not be set on a source stage/,
      ],
      [
        planOf("", "replaces_by: id"),
        /stages\[1\].replaces_by.*must be nothing, or parts of a record.*id/,
      ],
      [planOf("", "replaces_by: [nothing, key]"), /must be nothing, or parts/],
    ] as const
  ) assertMatch(JSON.stringify(plan.faults), expected);
});

Deno.test("each router knows the key that a driver has noted", async () => {
  const plan = planFrom(
    { in: generated, a: topic, b: "sink: store" },
    "in -> a, in -> b",
  );
  await using cluster = await stored(plan);
  const { replicated } = cluster;
  const keys = () =>
    stagesOf(plan).slice(1).map((it) => targetKeyOf(replicated.state, "p", it));
  assertEquals(keys(), [undefined, undefined]);
  const memory = new ReplicatedMemory(replicated, 1, {
    pipelineId: "p",
    stageId: "a",
  });
  await new TargetKeyNote(memory, log, "other options").note([]);
  assertEquals(keys(), [undefined, undefined]);
  const { hosted } = stagesOf(plan)[1]!.selector;
  assert(hosted?.kind === "connector");
  await new TargetKeyNote(memory, log, hosted.options).note(["json.id"]);
  assertEquals(keys(), [["json.id"], undefined]);
});

Deno.test("a place has a cursor only if the source can go back to it", async () => {
  const drop =
    'connector: { file: { path: "in/*.json", when_done: { move_to: done } } }';
  for (
    const [source, cursor, epoch, isUsable] of [
      [generated, "5", 0, true],
      [generated, "5", 1, false],
      [generated, "x".repeat(rereadCursorBytesMax), 0, false],
      [postgres("tables: [a]"), "5", 0, false],
      [drop, "5", 0, false],
    ] as const
  ) {
    await using cluster = await stored(planFrom({ in: source, out: topic }));
    await replicatedCursors(cluster.replicated)
      .save("p/in", 0, { cursor, epoch, reserved: 1n });
    assertEquals(cluster.lateWrites.positionOf(assignment), {
      cursor: isUsable ? cursor : undefined,
      epoch: 0,
    }, source);
  }
});

Deno.test("a query reads the latest row of a key, and a log reads the same records again", async () => {
  for (
    const [source, expected] of [
      [postgres('query: "select * from a", cursor: changed, key: [id]'), true],
      [postgres("tables: [a]"), false],
    ] as const
  ) {
    await using cluster = await stored(planFrom({ in: source, out: topic }));
    assertEquals(cluster.lateWrites.readsLatest(assignment), expected, source);
  }
});

Deno.test("a write without a repair is one gap at a target that is known to replace, and else a warning", async () => {
  for (
    const [isKnown, onLateWrite, gaps] of [
      [true, "reread", 1],
      [false, "reread", 0],
      [true, "log", 0],
    ] as const
  ) {
    await using cluster = await stored(
      planFrom({ in: generated, out: topic }),
      onLateWrite,
    );
    const names = { name: "p/out", pipelineId: "p", stageId: "out" };
    const writer = {
      ...names,
      keyParts: ["key"],
      isKnown,
      waitMs: 0,
      effect: () => "writes" as const,
    };
    let warnings = 0;
    const stop = onWarning((text) =>
      warnings += Number(/^A write may have arrived/.test(text))
    );
    await cluster.lateWrites.report(assignment, "a", [writer, writer]).finally(
      stop,
    );
    const open = openGaps(cluster.replicated.state, "p");
    assertEquals(
      [Number(open[0]?.gaps.count ?? 0), warnings],
      [gaps, gaps ? 0 : 2],
    );
  }
});

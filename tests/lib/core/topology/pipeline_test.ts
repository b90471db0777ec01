import { assert, assertEquals } from "@std/assert";
import { seededRandom } from "../../../fixtures/seeded_random.ts";
import {
  pipelineEdgesMax,
  pipelineFaultsMax,
  pipelineStagesMax,
} from "../../../../lib/core/limits.ts";
import { compilePipeline } from "../../../../lib/core/topology/pipeline.ts";
import { Router } from "../../../../lib/core/topology/route.ts";
import { codecOf } from "../../../../proto/codec.ts";
import type {
  PipelineConfig,
  UnroutedPolicy,
} from "../../../../proto/messages/router.ts";
import { schema } from "../../../../proto/schema.ts";
import {
  edge,
  pipelineConfig,
  rule,
  stage,
  validPipeline,
  viewOf,
} from "../../../fixtures/flow/pipelines.ts";
import { mutated } from "../../../fixtures/wire/mutations.ts";

/** The faults of a pipeline, in the form "field: description". */
function faultsOf(parts: Partial<PipelineConfig>): string[] {
  const result = compilePipeline(pipelineConfig(parts));
  return result.kind === "valid"
    ? []
    : result.faults.map(({ field, description }) => `${field}: ${description}`);
}

function chain(...ids: string[]): PipelineConfig["edges"] {
  return ids.slice(1).map((id, i) => edge(ids[i]!, id));
}

const work = [
  stage("in", "source"),
  stage("a", "transform"),
  stage("b", "transform"),
  stage("out", "sink"),
];

Deno.test("compilePipeline() compiles stages, sources, sinks, order and policies", () => {
  const pipeline = validPipeline({
    stages: [
      stage("out", "sink"),
      stage("in", "source"),
      stage("clean", "transform"),
      stage("side", "sink"),
    ],
    edges: [...chain("in", "clean", "out"), edge("in", "side")],
    unrouted: 1,
    deadLetter: {
      sinkService: "dlq",
      maxRecords: 2n ** 60n,
      maxAge: { seconds: 60n, nanos: 0 },
    },
  });
  assertEquals(pipeline.stages.map(({ index, id }) => [index, id]), [
    [0, "out"],
    [1, "in"],
    [2, "clean"],
    [3, "side"],
  ]);
  assertEquals(pipeline.sources.map(({ id }) => id), ["in"]);
  assertEquals(pipeline.sinks.map(({ id }) => id), ["out", "side"]);
  assertEquals(pipeline.order, [1, 2, 3, 0]);
  assertEquals(pipeline.stages.map(({ routes }) => routes), [
    { kind: "fixed", targets: [] },
    { kind: "fixed", targets: [2, 3] },
    { kind: "fixed", targets: [0] },
    { kind: "fixed", targets: [] },
  ]);
  assertEquals([pipeline.id, pipeline.unrouted], ["orders", "dead_letter"]);
  assertEquals(pipeline.deadLetter, {
    sinkService: "dlq",
    recordsMax: 2n ** 60n,
    ageMsMax: 60_000,
  });
});

Deno.test("compilePipeline() leaves unset limits to the router", () => {
  assertEquals(validPipeline({ id: "" }).deadLetter, {
    sinkService: "",
    recordsMax: undefined,
    ageMsMax: undefined,
  });
});

Deno.test("compilePipeline() returns all faults at once, each with its path", () => {
  assertEquals(
    faultsOf({
      stages: [
        stage("in", "source", { parallelism: 5_000 }),
        stage("", "transform"),
        stage("a", "transform", {
          routingRules: [
            rule(1, ["ot"], { expression: "record.type = 'x'" }),
          ],
        }),
        stage("a", "transform"),
        stage("out", "sink", { serviceSelector: undefined }),
      ],
      edges: [edge("in", "a"), edge("a", "out"), edge("b", "out")],
      unrouted: 7 as UnroutedPolicy,
    }),
    [
      "unrouted: must be a value of its enum, 0 to 1, found 7",
      'stages[1].id: must not be empty, found ""',
      'stages[3].id: must be unique, but stages[2] has it too, found "a"',
      "stages[0].parallelism: must be an integer from 1 to 1024, or 0 for the default of 1, found 5000",
      'stages[1].service_selector.service_name: must not be empty, found ""',
      'stages[4].service_selector.service_name: must not be empty, found ""',
      'edges[2].from_stage: must be the id of a stage, such as "a", found "b"',
      'stages[2].routing_rules[0].target_stages[0]: must be the id of a stage, such as "out", found "ot"',
      "stages[2].routing_rules[0].condition.expression: must be a CEL expression over record: Unexpected character: = at character 13, found \"record.type = 'x'\"",
    ],
  );
});

Deno.test("compilePipeline() reports a misspelt edge, and not that its stage is unreachable", () => {
  assertEquals(
    faultsOf({ edges: [edge("in", "aut")] }),
    ['edges[0].to_stage: must be the id of a stage, such as "out", found "aut"'],
  );
});

Deno.test("compilePipeline() names the stages of a cycle", () => {
  assertEquals(
    faultsOf({
      stages: work,
      edges: [...chain("in", "a", "b", "out"), edge("b", "a")],
    }),
    ["edges[3]: must not close a cycle, found a -> b -> a: records would circulate forever"],
  );
  assertEquals(
    faultsOf({
      stages: work,
      edges: [...chain("in", "a", "b", "out"), edge("b", "b")],
    }),
    ["edges[3]: must not close a cycle, found b -> b: records would circulate forever"],
  );
});

Deno.test("compilePipeline() requires a source and a sink", () => {
  assertEquals(faultsOf({ stages: [], edges: [] }), [
    "stages: must have at least one source stage, found none",
    "stages: must have at least one sink stage, found none",
  ]);
  assertEquals(
    faultsOf({
      stages: [stage("in", "source"), stage("a", "transform")],
      edges: chain("in", "a"),
    }),
    ["stages: must have at least one sink stage, found none"],
  );
});

Deno.test("compilePipeline() requires every stage to be between a source and a sink", () => {
  const faults = faultsOf({
    stages: [...work, stage("lost", "transform"), stage("dead", "transform")],
    edges: [
      ...chain("in", "a", "b", "out"),
      edge("lost", "out"),
      edge("a", "dead"),
    ],
  });
  assertEquals(faults, [
    'stages[4]: must be reachable from a source: add an edge or rule that leads to it, found "lost"',
    'stages[5]: must lead to a sink: its edges lead to none, found "dead"',
  ]);
});

Deno.test("compilePipeline() follows routing rules instead of edges", () => {
  const rules = (...targets: string[]): PipelineConfig["stages"] => [
    stage("in", "source", {
      routingRules: [rule(1, targets, { recordType: "x" })],
    }),
    ...work.slice(1),
  ];
  const edges = [
    edge("in", "a"),
    edge("in", "b"),
    edge("a", "out"),
    edge("b", "out"),
  ];
  assertEquals(faultsOf({ stages: rules("a", "b"), edges }), []);
  assertEquals(faultsOf({ stages: rules("a"), edges }), [
    'stages[2]: must be reachable from a source: add an edge or rule that leads to it, found "b"',
  ]);
});

Deno.test("compilePipeline() refuses edges to a source and from a sink", () => {
  const faults = faultsOf({
    stages: [
      stage("in", "source"),
      stage("out", "sink"),
      stage("in2", "source"),
      stage("out2", "sink"),
    ],
    edges: [
      edge("in", "out"),
      edge("in", "in2"),
      edge("in2", "out2"),
      edge("out", "out2"),
    ],
  });
  assertEquals(faults, [
    'edges[1].to_stage: must not be a source, because sources have no input, found "in2"',
    'edges[3].from_stage: must not be a sink, because sinks have no output, found "out"',
  ]);
});

Deno.test("compilePipeline() refuses a slash in a stage id", () => {
  assertEquals(
    faultsOf({
      stages: [stage("in", "source"), stage("a/b", "sink")],
      edges: [edge("in", "a/b")],
    }),
    ['stages[1].id: must not contain "/", found "a/b"'],
  );
});

Deno.test("compilePipeline() does not check an oversized pipeline further", () => {
  const stages = Array.from(
    { length: pipelineStagesMax + 1 },
    (_, i) => stage(`${i}`, "transform"),
  );
  const edges = Array(pipelineEdgesMax + 1).fill(edge("x", "y"));
  assertEquals(faultsOf({ stages, edges }), [
    "stages: must be at most 1000, found 1001",
    "edges: must be at most 10000, found 10001",
  ]);
});

Deno.test("compilePipeline() limits the number of faults, and its running time", () => {
  const name = "x".repeat(255);
  const stages = [
    ...work,
    ...Array.from(
      { length: pipelineStagesMax - work.length },
      (_, i) => stage(`${name}${i}`, "transform"),
    ),
  ];
  const edges = Array.from(
    { length: pipelineEdgesMax },
    (_, i) => edge(`${name}-${i}`, `${i}-${name}`),
  );
  const faults = faultsOf({ stages, edges });
  assertEquals(faults.length, pipelineFaultsMax + 1);
  assert(/^: \d+ more errors/.test(faults.at(-1)!), faults.at(-1));
});

Deno.test("compilePipeline() accepts the longest and the widest pipelines", () => {
  const middle = Array.from(
    { length: pipelineStagesMax - 2 },
    (_, i) => `s${i}`,
  );
  const stages = [
    stage("in", "source"),
    ...middle.map((id) => stage(id, "transform")),
    stage("out", "sink"),
  ];
  const long = validPipeline({ stages, edges: chain("in", ...middle, "out") });
  assertEquals(long.order, stages.map((_, i) => i));
  const wide = validPipeline({
    stages,
    edges: middle.flatMap((id) => chain("in", id, "out")),
  });
  assertEquals(wide.order.at(-1), pipelineStagesMax - 1);
});

Deno.test("compilePipeline() returns a result for any pipeline, valid or not", () => {
  const codec = codecOf<PipelineConfig>(
    schema.lookupType("conveyor.router.PipelineConfig"),
  );
  const bytes = codec.encode(pipelineConfig({
    stages: [
      stage("in", "source", {
        routingRules: [
          rule(2, ["a"], { expression: "record.payload.n > 1.5" }),
          rule(1, ["a", "out"], {
            not: {
              condition: { metadataMatch: { key: "k", pattern: "re:^a" } },
            },
          }),
        ],
      }),
      stage("a", "lookup", {
        batch: {
          maxRecords: 9,
          maxBytes: 9,
          linger: { seconds: 1n, nanos: 0 },
        },
      }),
      stage("out", "sink"),
    ],
    edges: [
      edge("in", "a"),
      edge("in", "out"),
      edge("a", "out", { recordType: "x*" }),
    ],
  }));
  const seed = 31_337;
  const random = seededRandom(seed);
  const outcomes = { valid: 0, invalid: 0 };
  for (let round = 0; round < 3_000; round++) {
    let config;
    try {
      config = codec.decode(mutated(bytes, bytes, random));
    } catch {
      continue;
    }
    const where = `seed ${seed}, round ${round}`;
    const result = compilePipeline(config);
    outcomes[result.kind]++;
    assert(result.kind === "valid" || result.faults.length > 0, where);
    if (result.kind === "valid") {
      const view = viewOf([{ recordType: "x", metadata: { k: "a" } }]);
      new Router(result.pipeline).route(0, view);
    }
  }
  assert(
    outcomes.valid > 100 && outcomes.invalid > 100,
    JSON.stringify(outcomes),
  );
});

import { assert, assertEquals, assertStrictEquals } from "@std/assert";
import { seededRandom } from "../../../fixtures/seeded_random.ts";
import type { Selection } from "../../../../lib/core/topology/index_list.ts";
import { type Routed, Router } from "../../../../lib/core/topology/route.ts";
import type { CompiledPipeline } from "../../../../lib/core/topology/types.ts";
import type { Condition } from "../../../../proto/messages/router.ts";
import {
  edge,
  fanOut,
  rule,
  stage,
  validPipeline,
  viewOf,
} from "../../../fixtures/flow/pipelines.ts";

const view = viewOf(["a", "b", "c", "a", "d"].map((recordType) => ({
  recordType,
})));

function type(recordType: string): Condition {
  return { recordType };
}

/** The targets of the records, in the form "stage: indexes". */
function shown({ targets, unrouted }: Routed): string[] {
  const list = (records: Selection): string =>
    records === "all" ? "all" : [...records].join(" ");
  return [
    ...targets.map(({ stage, records }) => `${stage}: ${list(records)}`),
    `unrouted: ${list(unrouted)}`,
  ];
}

function routed(pipeline: CompiledPipeline, records?: Selection): string[] {
  return shown(new Router(pipeline).route(0, view, records));
}

/** A pipeline from one source by these rules to the sinks "1" to "3". */
function byRules(
  ...rules: [priority: number, targets: string[], condition?: Condition][]
): CompiledPipeline {
  const sinks = ["1", "2", "3"];
  return validPipeline({
    stages: [
      stage("in", "source", {
        routingRules: [
          ...rules.map((each) => rule(...each)),
          // Connects every sink to the source.
          rule(0, sinks, { expression: "record.type == 'nothing'" }),
        ],
      }),
      ...sinks.map((id) => stage(id, "sink")),
    ],
    edges: sinks.map((id) => edge("in", id)),
  });
}

Deno.test("Router.route() sends all records along unconditional edges without reading them", () => {
  const pipeline = fanOut([undefined, { always: "" }]);
  assertEquals(routed(pipeline), ["1: all", "2: all", "unrouted: "]);
  assertEquals(pipeline.stages[0]!.routes.kind, "fixed");
});

Deno.test("Router.route() sends a record along every edge whose condition matches", () => {
  assertEquals(routed(fanOut([type("a"), type("*"), type("b")])), [
    "1: 0 3",
    "2: all",
    "3: 1",
    "unrouted: ",
  ]);
});

Deno.test("Router.route() omits stages without records, and returns the unrouted records", () => {
  assertEquals(routed(fanOut([type("a"), type("x"), type("c")])), [
    "1: 0 3",
    "3: 2",
    "unrouted: 1 4",
  ]);
  assertEquals(routed(fanOut([type("x")])), ["unrouted: all"]);
  assertEquals(routed(fanOut([{ or: { conditions: [] } }])), ["unrouted: all"]);
});

Deno.test("Router.route() routes only the selected records", () => {
  const some = Uint32Array.of(1, 2, 3);
  assertEquals(routed(fanOut([type("a"), type("b")]), some), [
    "1: 3",
    "2: 1",
    "unrouted: 2",
  ]);
  const { targets } = new Router(fanOut([undefined])).route(0, view, some);
  assertStrictEquals(targets[0]!.records, some);
  assertEquals(routed(fanOut([type("a")]), new Uint32Array(0)), ["unrouted: "]);
});

Deno.test("Router.route() sends all records along an unconditional edge, also beside conditional ones", () => {
  assertEquals(routed(fanOut([type("a"), undefined])), [
    "1: 0 3",
    "2: all",
    "unrouted: ",
  ]);
});

Deno.test("Router.route() follows the first matching rule, in order of priority", () => {
  assertEquals(
    routed(byRules(
      [1, ["1"], type("*")],
      [9, ["2"], type("a")],
      [5, ["3"], type("a")],
    )),
    ["2: 0 3", "1: 1 2 4", "unrouted: "],
  );
  assertEquals(
    routed(byRules([7, ["1"], type("a")], [7, ["2"], type("a")])),
    ["1: 0 3", "unrouted: 1 2 4"],
  );
});

Deno.test("Router.route() sends the records of a rule to all its targets, in order", () => {
  assertEquals(
    routed(byRules([9, ["1", "2"], type("a")], [8, ["2", "3"], type("b")])),
    ["1: 0 3", "2: 0 1 3", "3: 1", "unrouted: 2 4"],
  );
});

Deno.test("Router.route() reads no record if the first rule always matches", () => {
  const pipeline = byRules([9, ["2"]], [1, ["1"], type("a")]);
  assertEquals(pipeline.stages[0]!.routes, { kind: "fixed", targets: [2] });
  assertEquals(routed(pipeline), ["2: all", "unrouted: "]);
});

const failsOnA = {
  expression:
    "record.type == 'a' ? int(record.type) > 1 : record.metadata.x == 'y'",
};

Deno.test("Router.route() names the records on which a condition fails, separately for each batch", () => {
  const router = new Router(fanOut([failsOnA, type("a")]));
  const first = router.route(0, view);
  assertEquals(shown(first), ["2: 0 3", "unrouted: all"]);
  assertEquals([...first.failures!.keys()], [0, 3]);
  assertEquals(router.route(0, view, Uint32Array.of(1)).failures, undefined);
});

Deno.test("Router.route() lets no later rule take a record on which a rule fails", () => {
  assertEquals(routed(byRules([9, ["1"], failsOnA], [8, ["2"], type("*")])), [
    "2: 1 2 4",
    "unrouted: 0 3",
  ]);
});

Deno.test("Router.route() returns lists that later batches do not change", () => {
  const router = new Router(fanOut([type("a"), type("b")]));
  const first = router.route(0, view);
  const before = shown(first);
  router.route(0, viewOf([{ recordType: "b" }, { recordType: "b" }]));
  assertEquals(shown(first), before);
});

Deno.test("Router.route() agrees with a separate check of each record", () => {
  const seed = 99;
  const random = seededRandom(seed);
  const types = ["a", "b", "c"];
  const regions = ["eu", "us", undefined];
  const pick = <T>(of: readonly T[]): T =>
    of[Math.floor(random() * of.length)]!;
  for (let round = 0; round < 100; round++) {
    const records = Array.from(
      { length: 1 + Math.floor(random() * 40) },
      () => {
        const region = pick(regions);
        return {
          recordType: pick(types),
          metadata: region === undefined ? {} : { region },
        };
      },
    );
    const wanted = [pick(types), pick(types)];
    const region = pick(["eu", "us"]);
    const router = new Router(fanOut([
      type(wanted[0]!),
      { metadataMatch: { key: "region", pattern: region } },
      {
        and: {
          conditions: [
            type(wanted[1]!),
            { expression: `has(record.metadata.region)` },
          ],
        },
      },
    ]));
    const { targets, unrouted } = router.route(0, viewOf(records));
    const goesTo = (i: number): number[] => {
      const { recordType, metadata } = records[i]!;
      const found = "region" in metadata ? metadata.region : undefined;
      return [
        recordType === wanted[0],
        found === region,
        recordType === wanted[1] && found !== undefined,
      ].flatMap((holds, n) => holds ? [n + 1] : []);
    };
    const all = records.map((_, i) => i);
    const indexes = (selection: Selection): number[] =>
      selection === "all" ? all : [...selection];
    const where = `seed ${seed}, round ${round}`;
    for (const stage of [1, 2, 3]) {
      const target = targets.find((each) => each.stage === stage);
      assertEquals(
        target === undefined ? [] : indexes(target.records),
        all.filter((i) => goesTo(i).includes(stage)),
        where,
      );
      assert(target === undefined || target.records.length > 0, where);
    }
    assertEquals(
      indexes(unrouted),
      all.filter((i) => goesTo(i).length === 0),
      where,
    );
  }
});

import { assertEquals } from "@std/assert";
import { ConditionCompiler } from "../../../../lib/core/topology/expressions/condition.ts";
import { Faults } from "../../../../lib/core/topology/faults.ts";
import {
  RouteCompiler,
  stageRulesMax,
} from "../../../../lib/core/topology/stage_routes.ts";
import type { StageRoutes } from "../../../../lib/core/topology/types.ts";
import type { Edge, RoutingRule } from "../../../../proto/messages/router.ts";
import { edge, rule, stage } from "../../../fixtures/flow/pipelines.ts";

const never = { or: { conditions: [] } };
const orders = { recordType: "order" };

/** The routes of stage "a" to "b", "c" and "d", and the faults. */
function compile(
  edges: readonly Edge[],
  routingRules: RoutingRule[] = [],
): { routes: StageRoutes; faults: string[]; targets: number[] } {
  const faults = new Faults();
  const stages = [
    stage("a", "transform", { routingRules }),
    ...["b", "c", "d"].map((id) => stage(id, "sink")),
  ];
  const compiler = new RouteCompiler(
    stages,
    new Map(stages.map(({ id }, i) => [id, i])),
    new ConditionCompiler(faults),
    faults,
  );
  edges.forEach((each, i) => compiler.addEdge(each, `edges[${i}]`));
  const routes = compiler.routes(0, "stages[0]");
  return {
    routes,
    targets: compiler.targets[0]!,
    faults: faults.list().map(({ field, description }) =>
      `${field}: ${description}`
    ),
  };
}

const toAll = [edge("a", "b"), edge("a", "c"), edge("a", "d")];

Deno.test("RouteCompiler.routes() has fixed targets if all conditions are constant", () => {
  assertEquals(
    compile([
      edge("a", "c", { always: "" }),
      edge("a", "b"),
      edge("a", "d", never),
    ])
      .routes,
    { kind: "fixed", targets: [2, 1] },
  );
  assertEquals(compile([]).routes, { kind: "fixed", targets: [] });
});

Deno.test("RouteCompiler.routes() keeps conditional edges in order", () => {
  const { routes } = compile([
    edge("a", "d", orders),
    edge("a", "b"),
    edge("a", "c", never),
  ]);
  assertEquals(
    routes.kind === "edges" && routes.edges.map(({ target }) => target),
    [3, 1],
  );
});

Deno.test("RouteCompiler.routes() sorts rules by priority, and keeps the order of equal ones", () => {
  const { routes } = compile(toAll, [
    rule(1, ["b"], orders),
    rule(5, ["c"], orders),
    rule(5, ["d", "b"], orders),
    rule(9, ["d"], never),
  ]);
  assertEquals(
    routes.kind === "rules" && routes.rules.map(({ targets }) => targets),
    [[2], [3, 1], [1]],
  );
});

Deno.test("RouteCompiler.routes() drops the rules after one that always matches", () => {
  const { routes, targets } = compile(toAll, [
    rule(3, ["b"], orders),
    rule(2, ["c"]),
    rule(1, ["d"], orders),
  ]);
  assertEquals(
    routes.kind === "rules" && routes.rules.map(({ targets }) => targets),
    [[1], [2]],
  );
  // The target remains possible, because an update may remove the rule before it.
  assertEquals(targets, [1, 2, 3]);
});

Deno.test("RouteCompiler reports edges to unknown stages, and repeated edges", () => {
  assertEquals(
    compile([
      edge("a", "bb"),
      edge("zzz", "c"),
      edge("a", "d"),
      edge("a", "d", orders),
    ])
      .faults,
    [
      'edges[0].to_stage: must be the id of a stage, such as "b", found "bb"',
      'edges[1].from_stage: must be the id of a stage, found "zzz"',
      'edges[3]: must be the only edge from "a" to "d": join the conditions with or',
    ],
  );
});

Deno.test("RouteCompiler reports rules without targets, and targets without an edge", () => {
  assertEquals(
    compile(
      [edge("a", "b")],
      [
        rule(1, []),
        rule(1, ["b", "b"]),
        rule(1, ["c"]),
        rule(1, ["nowhere"]),
        rule(1, ["b", "b", "b", "b", "b"]),
      ],
    ).faults,
    [
      "stages[0].routing_rules[0].target_stages: must name at least one stage, found none",
      'stages[0].routing_rules[1].target_stages[1]: must be named once in a rule, found "b"',
      'stages[0].routing_rules[2].target_stages[0]: must have an edge from "a": add one, found "c"',
      'stages[0].routing_rules[3].target_stages[0]: must be the id of a stage, found "nowhere"',
      "stages[0].routing_rules[4].target_stages: must be at most 4, the number of stages, found 5",
    ],
  );
});

Deno.test("RouteCompiler does not check the rules if there are too many", () => {
  const rules = Array(stageRulesMax + 1).fill(rule(1, ["nowhere"]));
  assertEquals(compile(toAll, rules).faults, [
    "stages[0].routing_rules: must be at most 1000, found 1001",
  ]);
});

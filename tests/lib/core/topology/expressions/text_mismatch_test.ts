import { assertEquals, assertMatch } from "@std/assert";
import { environment } from "../../../../../lib/core/topology/expressions/expression_environment.ts";
import { inspectExpression } from "../../../../../lib/core/topology/expressions/expression_tree.ts";
import { RecordReader } from "../../../../../lib/core/topology/record_reader.ts";
import { Router } from "../../../../../lib/core/topology/route.ts";
import type { CompiledPipeline } from "../../../../../lib/core/topology/types.ts";
import type { Condition } from "../../../../../proto/messages/router.ts";
import {
  edge,
  fanOut,
  rule,
  stage,
  validPipeline,
  viewOf,
} from "../../../../fixtures/flow/pipelines.ts";

/** `X` is the field of the record. */
function where(text: string): Condition & { expression: string } {
  return { expression: text.replaceAll("X", "record.payload.x") };
}

function viewWith(x: unknown) {
  return viewOf([{ payload: new TextEncoder().encode(JSON.stringify({ x })) }]);
}

function fateOf(pipeline: CompiledPipeline, x: unknown): string {
  const { targets, failures } = new Router(pipeline).route(0, viewWith(x));
  return failures?.get(0) ?? (targets.length > 0 ? "taken" : "filtered");
}

const [six, seven] = ["2026-06-01T08:00:00+02:00", "2026-06-01T07:00:00Z"];

const cases: readonly [string, unknown, RegExp][] = [
  [
    "X > 10",
    "50",
    /x is text, not a number. Write double\(record.*"types: infer"/,
  ],
  ["10 >= X", "5", /x is text/],
  ["X > 10", "", /x is text/],
  ["X * X > 10", "5", /x is text/],
  ["X + 1 > 10", "5", /x is text/],
  ["-X > 10", "5", /x is text/],
  ["X[0] > X[1]", ["9", "10"], /x\[0\] is text/],
  ["X[0] < X[1]", ["9", "10"], /x\[0\] is text/],
  ["X[0] < X[1]", ["10", "20"], /taken/],
  ["X > '10'", "9", /taken/],
  ["X == 1", "1", /x is text/],
  ["X == 1u", "1", /x is text/],
  ["X == 1u", "2", /filtered/],
  ["X == 1000", "1,000", /x is text/],
  ["X == true", "yes", /not a boolean/],
  ["X == true", "false", /filtered/],
  ["X == timestamp(0)", "1970-01-01T00:00:00Z", /not a time/],
  ["string(X[0]) > string(X[1])", ["9", "10"], /taken/],
  ["X != 0", "0.0", /x is text/],
  ["X != 0", "1", /taken/],
  ["!(X == 0)", "0", /x is text/],
  ["X in [1, 2]", "1", /x is text/],
  ["!(X in [1, null])", "1", /x is text/],
  ["!(X in [1, 2])", "3", /taken/],
  ["1 in X", ["1"], /x is text/],
  ["X.exists(n, n > 1)", ["2"], /n is text/],
  ["X.filter(n, n.ok).size() > 0", [{ ok: "true" }], /n.ok is text/],
  ["X == true", "true", /not a boolean.*bool\(record/],
  ["X != true", "TRUE", /not a boolean/],
  ["X", "true", /not a boolean/],
  ["!X", "false", /not a boolean/],
  ["X && true", "true", /not a boolean/],
  ["X ? true : false", "true", /not a boolean/],
  ["X > timestamp(0)", "2026-01-01T00:00:00Z", /not a time. Write timestamp/],
  ["int(X) > 10", "19.99", /int\(\) cannot read/],
  ["double(X) > 10", "n/a", /double\(\) cannot read/],
  ["int(X) < 10", "", /x is empty/],
  ["X != '' && int(X) < 10", "", /filtered/],
  ["int(X) < 10 && X != ''", "", /filtered/],
  ["X > 1 || record.payload.y > 1", "5", /x is text/],
  ["X == '7'", 7, /x is a number, not text. Write '7' without quotes/],
  ["X in ['7', '8']", 7, /x is a number/],
  [
    "X[0] > X[1]",
    [six, seven],
    /not a time. Write timestamp\(.* and timestamp\(/,
  ],
  ["X[0] <= X[1]", [six, seven], /not a time/],
  ["X[0] < X[1]", ["2026-06-01T07:00:00.5Z", seven], /not a time/],
  [`X > '${seven}'`, six, /x is text, not a time/],
  ["X[0] > X[1]", ["2026-06-02T08:00:00+02:00", seven], /taken/],
  ["X[0] >= X[1]", [six, six], /taken/],
  ["timestamp(X[0]) < timestamp(X[1])", [six, seven], /taken/],
  ["string(X[0]) > X[1]", [six, seven], /taken/],
  ["X == true", 1, /x is a number, not a boolean. Write 1 for true/],
  ["false != X", 0, /x is a number, not a boolean/],
  ["X in [true]", 1, /x is a number, not a boolean/],
  ["X == 1", true, /x is a boolean, not a number/],
  ["X in [1, 2]", true, /x is a boolean, not a number/],
  ["X == 1", 1, /taken/],
  ["X == true || X == 1", 0, /filtered/],
  ["X == true || X == 1", false, /filtered/],
  ["X in [true, 1]", 0, /filtered/],
  ["X == true", null, /filtered/],
  // Neither a missing value nor a condition for mixed values is a mismatch.
  ["record.payload.y > 10", "50", /filtered/],
  ["X > 10", null, /filtered/],
  ["X == null", "1", /filtered/],
  ["double(X) > 10", "5", /filtered/],
  ["X != '' && X > 10", 5, /filtered/],
  ["X == 1 || X == '1'", "2", /filtered/],
  ["X == 1 || X == '1'", 2, /filtered/],
  ["X in [1, '1']", "2", /filtered/],
  ["X > 1 && X != 'n/a'", "n/a", /filtered/],
  ["X + 'a' == 'ba'", "b", /taken/],
];

Deno.test("a Router names each use of a text as another value", () => {
  for (const [text, x, fate] of cases) {
    assertMatch(fateOf(fanOut([where(text)]), x), fate, `${text} of ${x}`);
  }
});

Deno.test("unless a condition fails, a Router takes the records for which CEL says true", () => {
  const values = [...cases.map(([, x]) => x), true, 1, {}, [1], [null], []];
  for (const [text] of cases) {
    const condition = where(text), router = new Router(fanOut([condition]));
    const program = environment.parse(condition.expression);
    inspectExpression(program.ast);
    for (const x of values) {
      const reader = new RecordReader([]);
      reader.open(viewWith(x));
      let holds = false;
      try {
        holds = program(reader.expressionRecord.variables) === true;
      } catch { /* A field is missing, or the router fails too. */ }
      const { targets, failures } = router.route(0, viewWith(x));
      const expected = holds && !failures;
      assertEquals([text, x, targets.length > 0], [text, x, expected]);
    }
  }
});

Deno.test("a Router does not let `not` or a later rule take what a mismatch has kept from its edge", () => {
  const big = where("X > 10");
  const edges = fanOut([big, { not: { condition: big } }]);
  const routingRules = [rule(1, ["big"], big), rule(0, ["small"])];
  const rules = validPipeline({
    stages: [
      stage("in", "source", { routingRules }),
      stage("big", "sink"),
      stage("small", "sink"),
    ],
    edges: [edge("in", "big"), edge("in", "small")],
  });
  for (const pipeline of [edges, rules]) {
    assertMatch(fateOf(pipeline, "50"), /x is text/);
    assertEquals(fateOf(pipeline, 5), "taken");
  }
});

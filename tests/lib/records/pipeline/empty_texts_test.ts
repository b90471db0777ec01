import { assertEquals } from "@std/assert";
import { Router } from "../../../../lib/records/pipeline/route.ts";
import { fanOut, viewOf } from "../../../fixtures/flow/pipelines.ts";

/** `X` is the field of the record. The router is strict, as that of `once`. */
function routerOf(text: string): Router {
  const expression = text.replaceAll("X", "record.json.x");
  return new Router(fanOut([{ expression }]), true);
}

function viewWith(x: unknown) {
  return viewOf([{ payload: new TextEncoder().encode(JSON.stringify({ x })) }]);
}

const cases: readonly [string, unknown, string][] = [
  ["int(X) < 10", "", "taken, warned"],
  ["int(X) > 10", "", "filtered, warned"],
  ["uint(X) == 0u", "", "taken, warned"],
  ["X.exists(n, int(n) < 10)", ["50", ""], "taken, warned"],
  ["X.a != '' && int(X.b) < 10", { a: "a", b: "" }, "taken, warned"],
  // CEL would go on to the right side, whose mismatch must not count.
  ["int(X.a) < 10 || X.b > 1", { a: "", b: "5" }, "taken, warned"],
  ["int(X) < 10", "0", "taken"],
  ["int(X) < 10", 0, "taken"],
  // The result does not depend on the 0.
  ["X != '' && int(X) < 10", "", "filtered"],
  ["int(X) < 10 && X != ''", "", "filtered"],
  ["int(X) < 10 || X == ''", "", "taken"],
  ["(X == '' ? 0 : int(X)) < 10", "", "taken"],
  ["X.exists(n, int(n) < 10)", ["", "5"], "taken"],
];

Deno.test("an empty text stays 0 and is no failure, with a warning if the 0 decides", () => {
  for (const [text, x, expected] of cases) {
    const routed = routerOf(text).route(0, viewWith(x));
    const fate = routed.targets.length > 0 ? "taken" : "filtered";
    assertEquals(routed.emptyAsZero ? `${fate}, warned` : fate, expected, text);
    assertEquals([routed.failures, routed.mismatches], [0, undefined], text);
  }
});

Deno.test("only a batch with an empty text has the warning", () => {
  const router = routerOf("int(X) < 10");
  const warning =
    "record.json.x is empty, and int(record.json.x) reads it as 0. " +
    "Test for that first, as in record.json.x != '' && …";
  assertEquals(
    ["", "5", ""].map((x) => router.route(0, viewWith(x)).emptyAsZero),
    [warning, undefined, warning],
  );
});

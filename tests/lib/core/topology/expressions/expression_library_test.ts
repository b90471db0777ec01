import { assertEquals } from "@std/assert";
import { environment } from "../../../../../lib/core/topology/expressions/expression_environment.ts";
import { wrap } from "../../../../../lib/core/topology/expressions/expression_library.ts";

Deno.test("wrap() gets the operands of a node, and sets its value", () => {
  const program = environment.parse("5 - 3");
  program.check();
  wrap(program.ast, (handle) => (a, b, c, d) => handle(b, a, c, d));
  assertEquals(program(), -2n);
});

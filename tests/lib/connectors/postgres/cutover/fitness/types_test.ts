import { assertEquals } from "@std/assert";
import {
  judged,
  unwaived,
} from "../../../../../../lib/connectors/postgres/cutover/fitness/types.ts";
import { app, scene, sight } from "./scenes.ts";

Deno.test("from PostgreSQL, a role that the source lacks is judged only if it is named", () => {
  const source = { ...sight([]), logins: [] };
  assertEquals(judged(scene([], { source })), []);
  assertEquals(judged(scene([], { source, isNamed: true })), [app]);
});

Deno.test("an obstacle is left out, or names its flag", () => {
  const obstacles = ["a", "b"].map((it) => ({
    object: `table ${it}`,
    reason: "Empty",
  }));
  assertEquals(unwaived({ leaveOut: ["a"] }, obstacles), [{
    object: "table b",
    reason: "Empty\nTo go on as it is, add --leave-out 'table b'",
  }]);
});

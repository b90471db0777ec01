import { assertEquals } from "@std/assert";
import { obstaclesOf } from "../../../../../lib/connectors/postgres/cutover/obstacles.ts";
import { objectsOf, table } from "./schema/dumps.ts";

Deno.test("obstaclesOf() names missing rights, and the tables of other mirrors", () => {
  const wanted = objectsOf(
    { ...table("t", ["id integer"]), owner: "app" },
    {
      kind: "ACL",
      tag: "TABLE t",
      create: "GRANT ALL ON TABLE public.t TO clerk;",
      needs: [0],
    },
  );
  const obstacles = obstaclesOf(wanted, {
    user: "writer",
    owner: "writer",
    mirror: "shop/copy",
    roles: new Map([
      ["writer", { isUsable: true }],
      ["app", {
        isUsable: false,
      }],
    ]),
    claims: [{ key: "table public.t", mirror: "other/copy" }],
  });
  assertEquals(obstacles.map(({ object, statement }) => statement ?? object), [
    'GRANT "app" TO "writer";',
    "table public.t",
  ]);
});

import { assertEquals } from "@std/assert";
import { obstaclesOf } from "../../../../../../lib/connector/builtin/postgres/cutover/obstacles.ts";
import { objectsOf, table } from "./schema/dumps.ts";

Deno.test("obstaclesOf() names missing roles and rights, and the tables of other mirrors", () => {
  const wanted = objectsOf(
    { ...table("t", ["id integer"]), owner: "app" },
    {
      kind: "ACL",
      tag: "TABLE t",
      create: "GRANT ALL ON TABLE public.t TO clerk;",
      needs: [0],
    },
    { kind: "TRIGGER", tag: "t g", create: "CREATE TRIGGER g ON public.t;" },
  );
  const obstacles = obstaclesOf(wanted, {
    user: "writer",
    owner: "writer",
    mirror: "shop/copy",
    roles: new Map([["writer", true], ["app", false]]),
    claims: [{ key: "table public.t", mirror: "other/copy" }],
    isReplica: false,
  });
  assertEquals(obstacles.map(({ object, statement }) => statement ?? object), [
    'GRANT "app" TO "writer";',
    'CREATE ROLE "clerk";',
    'GRANT SET ON PARAMETER session_replication_role TO "writer";',
    "table public.t",
  ]);
});

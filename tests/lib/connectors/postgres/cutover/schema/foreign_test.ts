import { assertEquals } from "@std/assert";
import { foreignObjects } from "../../../../../../lib/connectors/postgres/cutover/schema/foreign.ts";
import { objectsOf, primaryKey, table, view } from "./dumps.ts";

Deno.test("foreignObjects() keeps the target's own tables and schemas, and no leftover of the source", () => {
  const shared = table("shared", ["id integer"]);
  const found = objectsOf(
    shared,
    primaryKey("shared"),
    table("dropped", ["id integer"]),
    { kind: "TYPE", tag: "kind", create: "CREATE TYPE public.kind;" },
    { ...table("mine", ["id public.kind"]), needs: [3] },
    primaryKey("mine"),
    view("of_mine", 4),
    view("of_shared", 0),
    { ...view("report", 0), schema: "other" },
  );
  assertEquals(
    foreignObjects(objectsOf(shared), found, new Set(["table public.dropped"])),
    new Set([
      "table public.mine",
      "constraint public.mine mine_pkey",
      "view public.of_mine",
      "view other.report",
      "type public.kind",
    ]),
  );
});

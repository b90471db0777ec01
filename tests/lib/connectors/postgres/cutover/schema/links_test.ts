import { assertEquals } from "@std/assert";
import { isRowKey } from "../../../../../../lib/connectors/postgres/cutover/schema/links.ts";
import { objectsOf, primaryKey, table } from "./dumps.ts";

Deno.test("linked() lets a default need its function, so that the table does not", () => {
  const [, found, value] = objectsOf(
    { kind: "FUNCTION", tag: "f()", create: "CREATE FUNCTION public.f();" },
    { ...table("t", ["id integer DEFAULT public.f()"]), needs: [0] },
  );
  assertEquals(found!.needs, []);
  assertEquals(value!.needs.includes("function public.f()"), true);
});

Deno.test("linked() ties a partition and its key to their table", () => {
  const objects = objectsOf(
    table("t", ["id integer NOT NULL"], "\nPARTITION BY LIST (id)"),
    table("p", ["id integer NOT NULL"]),
    {
      kind: "TABLE ATTACH",
      tag: "p",
      create: "ALTER TABLE ONLY public.t ATTACH PARTITION public.p DEFAULT;",
    },
    { ...primaryKey("t"), needs: [4] },
    primaryKey("p"),
    {
      kind: "INDEX ATTACH",
      tag: "p_pkey",
      create: "ALTER INDEX public.t_pkey ATTACH PARTITION public.p_pkey;",
    },
  );
  assertEquals(objects.map((each) => [each.key, each.parent, isRowKey(each)]), [
    ["table public.t", undefined, false],
    ["not null public.t id", undefined, false],
    ["table public.p", "table public.t", false],
    ["table attach public.p", undefined, false],
    ["constraint public.t t_pkey", undefined, true],
    ["constraint public.p p_pkey", "constraint public.t t_pkey", true],
    ["index attach public.p_pkey", undefined, false],
  ]);
});

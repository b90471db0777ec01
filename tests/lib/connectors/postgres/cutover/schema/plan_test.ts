import { assertEquals } from "@std/assert";
import { schemaSteps } from "../../../../../../lib/connectors/postgres/cutover/schema/plan.ts";
import { type Entry, objectsOf, primaryKey, table, view } from "./dumps.ts";

/** The first line of each statement, for each step. */
function stepsOf(found: Entry[], wanted: Entry[]): string[][] {
  return schemaSteps({
    found: objectsOf(...found),
    wanted: objectsOf(...wanted),
    foreign: new Set(),
    respelled: new Set(),
    taken: new Set(["kept_t_1"]),
    user: "writer",
  }).map(({ statements }) => statements.map((each) => each.split("\n")[0]!));
}

const plain = table("t", ["id integer", "a text"]), key = primaryKey("t");

Deno.test("schemaSteps() changes defaults and names in place", () => {
  assertEquals(stepsOf([plain, key], [plain, key]), []);
  assertEquals(
    stepsOf(
      [plain, key],
      [table("t", ["id integer", "a text DEFAULT 'x'"]), primaryKey("t", "pk")],
    ),
    [
      ["ALTER TABLE public.t RENAME CONSTRAINT t_pkey TO pk"],
      ["ALTER TABLE ONLY public.t ALTER COLUMN a SET DEFAULT 'x'"],
    ],
  );
});

Deno.test("schemaSteps() builds a table again with its rows and its key in one step", () => {
  assertEquals(
    stepsOf(
      [plain, key, view("v", 0)],
      [table("t", ["a text", "id integer"]), key, view("v", 0)],
    ),
    [
      [
        "DROP VIEW public.v",
        "ALTER TABLE ONLY public.t DROP CONSTRAINT t_pkey",
        "ALTER TABLE public.t RENAME TO kept_t_2",
        "ALTER TABLE public.kept_t_2 SET SCHEMA conveyor",
        "CREATE TABLE public.t (",
        "INSERT INTO public.t (a, id) SELECT a, id FROM ONLY conveyor.kept_t_2",
        "ANALYZE public.t",
        "DROP TABLE conveyor.kept_t_2",
        "ALTER TABLE ONLY public.t",
      ],
      ["CREATE VIEW public.v AS SELECT 1"],
    ],
  );
});

Deno.test("schemaSteps() keeps the values of a table or a column that the source lacks", () => {
  assertEquals(stepsOf([plain], []), [[
    "ALTER TABLE public.t RENAME TO kept_t_2",
    "ALTER TABLE public.kept_t_2 SET SCHEMA conveyor",
  ]]);
  assertEquals(stepsOf([plain, key], [table("t", ["id integer"]), key]), [[
    "CREATE TABLE conveyor.kept_t_2 AS SELECT id, a FROM ONLY public.t WHERE num_nonnulls(a) > 0",
    "ALTER TABLE public.t DROP COLUMN a",
  ]]);
});

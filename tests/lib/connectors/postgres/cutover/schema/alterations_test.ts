import { assertEquals } from "@std/assert";
import {
  addedColumns,
  alteration,
  refill,
} from "../../../../../../lib/connectors/postgres/cutover/schema/alterations.ts";
import { objectsOf, table } from "./dumps.ts";

const tableOf = (...columns: string[]) => objectsOf(table("t", columns))[0]!;

Deno.test("addedColumns() changes a table in place only if its columns keep their order", () => {
  const found = tableOf("a integer", "old text", "b text");
  const added = (...columns: string[]) =>
    addedColumns(found, tableOf(...columns))?.map(({ name }) => name);
  assertEquals(added("a integer", "b text", "c date"), ["c"]);
  assertEquals(added("a integer", "c date", "b text"), undefined);
  assertEquals(added("a bigint", "b text"), undefined);
});

Deno.test("refill() skips generated and new columns, and converts through text", () => {
  assertEquals(
    refill(
      tableOf("a integer", "b public.mood", "c text", "d integer"),
      "old",
      tableOf(
        "a integer",
        "b public.mood",
        "c date",
        "d integer GENERATED ALWAYS AS (1) STORED",
        "e text",
      ),
    ),
    "INSERT INTO public.t (a, b, c) SELECT a, b::text::public.mood, c::text::date FROM ONLY old",
  );
});

Deno.test("refill() converts times in UTC, whatever zone the session has", () => {
  const [instant, local] = [
    "timestamp(3) with time zone",
    "timestamp without time zone",
  ];
  assertEquals(
    refill(
      tableOf(`a ${instant}`, `b ${local}`, `c ${local}`),
      "old",
      tableOf("a date", `b ${instant}`, "c date"),
    ),
    "INSERT INTO public.t (a, b, c) SELECT (a AT TIME ZONE 'UTC')::date, " +
      `(b::timestamp AT TIME ZONE 'UTC')::${instant}, c::text::date FROM ONLY old`,
  );
});

Deno.test("alteration() replaces a function only if its result stays", () => {
  const routine = (rest: string) =>
    objectsOf({
      kind: "FUNCTION",
      tag: "f()",
      create: `CREATE FUNCTION f() RETURNS ${rest};`,
    })[0]!;
  assertEquals(
    alteration(routine("text\nA"), routine("text\nB")),
    "CREATE OR REPLACE FUNCTION f() RETURNS text\nB",
  );
  assertEquals(alteration(routine("text\nA"), routine("date\nA")), undefined);
});

import { assertEquals } from "@std/assert";
import { objectsOf, table } from "./dumps.ts";

Deno.test("schemaObjects() names owners and comments, and leaves out the pipeline's publication", () => {
  const objects = objectsOf(
    { ...table("t", ["id integer"]), owner: "app" },
    {
      kind: "COMMENT",
      tag: "COLUMN t.id",
      create: "COMMENT ON COLUMN public.t.id IS ' IS ';\n",
      needs: [0],
    },
    {
      kind: "PUBLICATION",
      schema: "",
      tag: "own",
      create: "CREATE PUBLICATION own;",
    },
    {
      kind: "COMMENT",
      schema: "",
      tag: "PUBLICATION own",
      create: "COMMENT",
      needs: [2],
    },
  );
  assertEquals(objects.map(({ key, drop }) => [key, drop]), [
    ["table public.t", "DROP TABLE public.t"],
    ["owner of table public.t", ""],
    ["comment on column public.t.id", "COMMENT ON COLUMN public.t.id IS NULL"],
  ]);
});

Deno.test("schemaObjects() gives the target the settings of the database, but does not make it read-only", () => {
  const create =
    "ALTER DATABASE shop SET search_path TO 'a', 'b';\nALTER DATABASE shop SET default_transaction_read_only TO 'on';\n";
  assertEquals(
    objectsOf({ kind: "DATABASE PROPERTIES", schema: "", tag: "shop", create })
      .map(({ create }) => create),
    ["ALTER DATABASE copy SET search_path TO 'a', 'b'"],
  );
});

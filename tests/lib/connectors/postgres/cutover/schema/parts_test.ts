import { assertEquals } from "@std/assert";
import { objectsOf, table } from "./dumps.ts";

Deno.test("tableParts() takes defaults, rules and settings out of a table", () => {
  const [found, ...parts] = objectsOf(table(
    "t",
    [
      `"a b" character varying(9) DEFAULT ', NOT NULL'::text NOT NULL COLLATE pg_catalog."C"`,
      "c integer GENERATED ALWAYS AS ((1 + 1)) STORED CONSTRAINT named NOT NULL",
      "CONSTRAINT sane CHECK ((c IS NOT NULL))",
    ],
    "\nWITH (fillfactor='90');\nALTER TABLE ONLY public.t ALTER COLUMN c SET STORAGE MAIN",
  ));
  assertEquals(found!.columns!.map(({ definition }) => definition), [
    '"a b" character varying(9) COLLATE pg_catalog."C"',
    "c integer GENERATED ALWAYS AS ((1 + 1)) STORED",
  ]);
  assertEquals(
    parts.map(({ key, drop }) => [key, drop?.split("public.t ")[1]]),
    [
      ["default public.t a b", 'ALTER COLUMN "a b" DROP DEFAULT'],
      ["not null public.t a b", 'ALTER COLUMN "a b" DROP NOT NULL'],
      ["not null public.t c", "ALTER COLUMN c DROP NOT NULL"],
      ["check constraint public.t sane", "DROP CONSTRAINT sane"],
      ["setting public.t storage", "RESET (fillfactor)"],
      ["setting public.t ALTER COLUMN c SET STORAGE MAIN", undefined],
    ],
  );
});

Deno.test("domainParts() takes the default and the rules out of a domain", () => {
  const create =
    "CREATE DOMAIN public.d AS integer NOT NULL DEFAULT 1\n\tCONSTRAINT c CHECK ((VALUE > 0));\n";
  assertEquals(
    objectsOf({ kind: "DOMAIN", tag: "d", create }).map(({ text }) => text),
    [
      "CREATE DOMAIN public.d AS integer",
      "ALTER DOMAIN public.d ADD CONSTRAINT c CHECK ((VALUE > 0))",
      "ALTER DOMAIN public.d SET NOT NULL",
      "ALTER DOMAIN public.d SET DEFAULT 1",
    ],
  );
});

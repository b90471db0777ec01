import { assertEquals, assertStringIncludes } from "@std/assert";
import {
  namedDraws,
  unsetSequences,
} from "../../../../../../lib/connectors/postgres/cutover/fitness/sequences.ts";
import { scene, sight, thing } from "./scenes.ts";

Deno.test("--sequence names columns, or says what is wrong with it", () => {
  const all = [
    { schema: "public", name: "ids" },
    ...["users", "posts"].map((name) => ({
      schema: "public",
      name,
      column: "id",
    })),
  ];
  const tables = (flag: string) =>
    namedDraws([flag], all).draws.map(({ table }) => table.name);
  assertEquals(tables('public.ids="users".id'), ["users"]);
  assertEquals(tables("ids=*.id"), ["users", "posts"]);
  assertEquals(
    namedDraws(["ids", "id=users.id", "ids=users.name"], all).obstacles.map((
      { reason },
    ) => reason),
    [
      "It must have the form SEQUENCE=TABLE.COLUMN",
      "The target has no sequence id",
      "The mirror fills no column of numbers users.name at the target",
    ],
  );
});

Deno.test("only a sequence that can serve a filled table must be set", () => {
  const unset = unsetSequences(scene([
    thing("table public.users"),
    thing("sequence public.users_seq"),
    thing("sequence public.codes", [], { tables: ["public.users"] }),
    thing("sequence public.history_id_seq", [], { tables: ["public.history"] }),
    thing("sequence auth.tokens", [], { owner: "host" }),
    thing("sequence public.done"),
    thing("sequence public.left"),
  ], { set: new Set(["public.done"]), leaveOut: ["sequence public.left"] }));
  assertEquals(unset.map(({ object }) => object), [
    "sequence public.users_seq",
    "sequence public.codes",
  ]);
  assertStringIncludes(
    unset[0]!.reason,
    "--sequence 'public.users_seq=users.id'",
  );
});

Deno.test("a superuser's sequence in another schema is not the application's", () => {
  const target = sight([
    thing("table public.users"),
    thing("sequence reports.runs"),
  ]);
  const count = (isSuperuser: boolean) =>
    unsetSequences(scene([], { target: { ...target, isSuperuser } })).length;
  assertEquals([count(false), count(true)], [1, 0]);
});

import { assertEquals, assertStringIncludes } from "@std/assert";
import {
  nameFindings,
  pathOf,
} from "../../../../../../lib/connectors/postgres/cutover/fitness/names.ts";
import type {
  Scene,
  Thing,
} from "../../../../../../lib/connectors/postgres/cutover/fitness/types.ts";
import { app, scene, sight, thing } from "./scenes.ts";

const users = thing("table public.users");
const found = (things: readonly Thing[], more?: Partial<Scene>) =>
  nameFindings(scene([users, ...things], more)).obstacles;
const objects = (...given: Parameters<typeof found>) =>
  found(...given).map(({ object }) => object);

Deno.test("a search path has quoted names and the role's own schema", () => {
  assertEquals(pathOf({ ...app, path: '"$user", "A, ""b""",Sales' }), [
    "app",
    'A, "b"',
    "sales",
  ]);
});

Deno.test("an unfilled table of a like name is named with its option", () => {
  const reason = (key: string) =>
    found([thing(key, [], { isEmpty: true })])[0]!.reason;
  assertStringIncludes(reason("table public.Users"), "with lower_case: false");
  assertStringIncludes(
    reason("table shop.users"),
    'with table: "shop.{{table}}"',
  );
  assertStringIncludes(reason("table public._users"), 'RENAME TO "_users"');
});

Deno.test("a provider's table, an archive and the application's second table are no twins", () => {
  assertEquals(
    objects([
      thing("table auth.users", [], { owner: "host", isEmpty: true }),
      thing("table old.users"),
    ]),
    [],
  );
  assertEquals(
    objects([thing("table public._users")], { adopted: new Set([users.key]) }),
    [],
  );
});

Deno.test("a name must not resolve elsewhere, unless it does so at the source", () => {
  const hiding = [thing("schema app", ["USAGE"]), thing("table app.users")];
  assertEquals(objects(hiding), ["search path of app"]);
  assertEquals(objects(hiding, { source: sight([users]) }), [
    "search path of app",
  ]);
  assertEquals(objects(hiding, { source: sight([users, ...hiding]) }), []);
  assertEquals(objects([thing("schema app"), hiding[1]!]), []);
  assertEquals(
    objects([hiding[0]!, thing("view app.users", [], { tables: [users.sql] })]),
    [],
  );
});

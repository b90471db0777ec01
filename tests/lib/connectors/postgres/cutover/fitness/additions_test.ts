import { assertEquals, assertMatch } from "@std/assert";
import { additionWarnings } from "../../../../../../lib/connectors/postgres/cutover/fitness/additions.ts";
import { scene, thing } from "./scenes.ts";

Deno.test("additionWarnings() speaks only if the mirror has added to the application's schema", () => {
  const users = thing("table public.users");
  const people = thing("table public.people");
  const adopted = new Set([users.key]);
  assertEquals(additionWarnings(scene([users, thing("table auth.keys")])), []);
  assertEquals(additionWarnings(scene([users, people], { adopted })), []);
  assertMatch(
    additionWarnings(scene([users, people])).join(),
    /added them: table public.users\. .*fill: table public.people$/,
  );
});

import { assertEquals } from "@std/assert";
import { accessOf } from "../../../../../../lib/connectors/postgres/cutover/fitness/rights.ts";
import type {
  Scene,
  Thing,
} from "../../../../../../lib/connectors/postgres/cutover/fitness/types.ts";
import { all, app, scene, sight, thing } from "./scenes.ts";

const grant =
  'GRANT SELECT, INSERT, UPDATE, DELETE ON TABLE public.users TO "app";';
const users = (more: Partial<Thing> = {}) =>
  thing("table public.users", ["ROWS"], more);

function statements(things: readonly Thing[], more?: Partial<Scene>) {
  const { gifts, obstacles } = accessOf(scene(things, more), app, app);
  return [gifts, obstacles].map((it) => it.map(({ statement }) => statement));
}

Deno.test("a role gets what the mirror's user may give, and an operator gives the rest", () => {
  assertEquals(statements([users()]), [
    [`ALTER TABLE public.users OWNER TO "app";\n${grant}`],
    [],
  ]);
  assertEquals(statements([users({ hasRowSecurity: true })]), [[grant], []]);
  assertEquals(statements([users({ owner: "admin", mayGrant: false })]), [
    [],
    [grant],
  ]);
  assertEquals(statements([users()], { hasOwners: false }), [[], [grant]]);
  assertEquals(statements([users()], { leaveOut: ["rights of app on *"] }), [
    [],
    [],
  ]);
});

Deno.test("a superuser keeps what the mirror does not fill", () => {
  const target = { ...sight([thing("view public.logins")]), isSuperuser: true };
  assertEquals(statements([], { target }), [[], []]);
});

Deno.test("a role needs only the rights that it has at the source", () => {
  const source = sight([thing("table public.users", ["SELECT", "ROWS"])]);
  assertEquals(statements([users()], { source }), [
    [],
    ['GRANT SELECT ON TABLE public.users TO "app";'],
  ]);
});

Deno.test("a freeze of the source does not excuse a read-only target", () => {
  const things = [thing("table public.users", all)];
  const count = (readOnlyBy: "role" | "database") => {
    const login = { ...app, readOnlyBy }, source = sight(things, login);
    return accessOf(scene(things, { source }), login).obstacles.length;
  };
  assertEquals([count("database"), count("role")], [1, 0]);
});

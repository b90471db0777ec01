import { assertEquals } from "@std/assert";
import { grantsOf } from "../../../../../../lib/connectors/postgres/cutover/schema/grants.ts";

Deno.test("grantsOf() takes statements back in reverse, and skips roles that do not count", () => {
  const { drop, roles } = grantsOf(
    `REVOKE ALL ON FUNCTION f() FROM PUBLIC;
SET SESSION AUTHORIZATION other;
GRANT ALL ON FUNCTION f() TO "A TO b" WITH GRANT OPTION;
GRANT ALL ON FUNCTION f() TO local;
ALTER DEFAULT PRIVILEGES FOR ROLE app IN SCHEMA s GRANT SELECT ON TABLES  TO clerk;`,
    (role) => role !== "local",
  )!;
  assertEquals(drop.split(";\n"), [
    "ALTER DEFAULT PRIVILEGES FOR ROLE app IN SCHEMA s REVOKE SELECT ON TABLES  FROM clerk CASCADE",
    'REVOKE ALL ON FUNCTION f() FROM "A TO b" CASCADE',
    "GRANT ALL ON FUNCTION f() TO PUBLIC",
  ]);
  assertEquals(roles, ["A TO b", "app", "clerk"]);
  assertEquals(grantsOf("GRANT ALL ON t TO local;", () => false), undefined);
});

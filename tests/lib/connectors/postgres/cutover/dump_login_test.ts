import { assertEquals, assertObjectMatch } from "@std/assert";
import { dumpEnvironment } from "../../../../../lib/connectors/postgres/cutover/dump_login.ts";
import { loginPlanOf } from "../../../../../lib/connectors/postgres/login/login_plan.ts";

Deno.test("dumpEnvironment() has the servers and the login, without the parameters of other clients", () => {
  const plan = loginPlanOf(
    "postgres://me:p%40ss@a:1,b/shop?role=the%20app&connection_limit=3",
  );
  assertObjectMatch(dumpEnvironment(plan, {}), {
    ...{ PGHOST: "a,b", PGPORT: "1,5432", PGDATABASE: "shop" },
    ...{ PGUSER: "me", PGPASSWORD: "p@ss", PGOPTIONS: "-c role=the\\ app" },
  });
});

Deno.test("dumpEnvironment() asks for the security that the stage has", () => {
  for (const mode of ["disable", "allow", "prefer", "require", "verify-full"]) {
    const plan = loginPlanOf(`postgres://a/shop?sslmode=${mode}`);
    assertEquals(dumpEnvironment(plan, {}).PGSSLMODE, mode);
  }
  assertObjectMatch(
    dumpEnvironment(loginPlanOf("postgres://a/shop", {}), { ca: "/ca" }),
    { PGSSLMODE: "verify-full", PGSSLROOTCERT: "/ca" },
  );
});

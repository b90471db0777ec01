import { assertEquals } from "@std/assert";
import { loginPlanOf } from "../../../../../lib/connectors/postgres/login/login_plan.ts";
import { withVariables } from "../../../../../lib/connectors/postgres/login/variables.ts";

const variables = {
  PGHOST: "/run/pg",
  PGPORT: "5433",
  PGUSER: "bob",
  PGDATABASE: "a b",
  PGPASSWORD: "a&b%20",
  PGSSLMODE: "verify-full",
  PGDATESTYLE: "German",
};

const exists = (path: string) => path !== "none";

function loginAt(url: string): string {
  const { host, port, user, password, dbname, sslmode } =
    loginPlanOf(withVariables(url, variables, exists).url).known;
  return [host, port, user, password, dbname, sslmode].join();
}

Deno.test("the PG variables fill in what a URL lacks", () => {
  const logins = {
    "postgres://": "/run/pg,5433,bob,a&b%20,a b,verify-full",
    "postgres://ada:x?y@db/shop": "db,5433,ada,x?y,shop,verify-full",
    "postgresql+psycopg2://db:1?ssl=false": "db,1,bob,a&b%20,a b,disable",
    "jdbc:postgresql://db/shop?user=ada&password=x@y&ApplicationName=a":
      "db,5433,ada,x@y,shop,verify-full",
  };
  assertEquals(Object.keys(logins).map(loginAt), Object.values(logins));
});

Deno.test("a password stays in its variable, and a service counts only without a host", () => {
  assertEquals(
    withVariables("postgres://${env:DB}/shop", {
      DB: "db:1",
      PGPORT: "2",
      PGPASSWORD: "x",
      PGSERVICE: "s",
    }, exists).url,
    "postgres://${env:DB}/shop?password=${env:PGPASSWORD}",
  );
  assertEquals(
    withVariables("postgres://", { PGSERVICE: "s" }, exists).url,
    "postgres://?service=s",
  );
});

Deno.test("a missing file of TLS is left out, unless the server must be verified", () => {
  const added = (more: Record<string, string>) =>
    withVariables("postgres://", {
      PGSSLROOTCERT: "none",
      PGSSLCERT: "none",
      PGSSLKEY: "k",
      PGSSLCRL: "none",
      ...more,
    }, exists).url.slice("postgres://?".length);
  assertEquals(added({}), "");
  assertEquals(
    added({ PGSSLMODE: "verify-ca" }),
    "sslmode=verify-ca&sslrootcert=none",
  );
  assertEquals(
    added({ PGSSLROOTCERT: "ca", PGSSLCERT: "c" }),
    "sslrootcert=ca&sslcert=c&sslkey=k",
  );
});

import { assertEquals, assertThrows } from "@std/assert";
import {
  addressOf,
  loginPlanOf,
} from "../../../../../lib/connectors/postgres/login/login_plan.ts";
import { UrlFault } from "../../../../../lib/connectors/shared/login/url_fault.ts";

const planOf = (rest: string, tls?: { ca?: string }) =>
  loginPlanOf(`postgres://${rest}`, tls);

Deno.test("loginPlanOf() names each server and file, for the grants", () => {
  const { servers, files } = planOf(
    "a,[::1]:7,%2Frun?sslrootcert=/ca&passfile=/p",
  );
  assertEquals(servers.map(addressOf), [
    "a:5432",
    "[::1]:7",
    "/run/.s.PGSQL.5432",
  ]);
  assertEquals(files, ["/ca", "/p"]);
  assertEquals(planOf("a?hostaddr=127.0.0.2").servers.map(addressOf), [
    "127.0.0.2:5432",
  ]);
  assertEquals(planOf("a?sslrootcert=system").files, []);
});

Deno.test("loginPlanOf() checks the name unless the stage has an authority of its own", () => {
  const security = (query: string, tls?: { ca?: string }) => {
    const { attempts, verifies } = planOf(`a?${query}`, tls);
    return `${attempts} ${verifies}`;
  };
  assertEquals(security(""), "true,false nothing");
  assertEquals(security("sslrootcert=system"), "true name");
  assertEquals(security("sslaccept=strict"), "true name");
  assertEquals(security("sslmode=verify-ca"), "true name");
  assertEquals(security("sslmode=verify-ca", { ca: "pem" }), "true authority");
  assertEquals(security("sslmode=disable", { ca: "pem" }), "true name");
});

Deno.test("loginPlanOf() refuses parameters that contradict each other", () => {
  for (
    const rest of [
      "a?sslrootcert=system&sslmode=require",
      "a?sslcert=c",
      "a,b?port=1,2,3",
      "a:0",
      "a%20b",
    ]
  ) {
    assertThrows(() => planOf(rest), UrlFault);
  }
});

Deno.test("a URL without a host names the local server of each system", () => {
  const servers = (["unix", "macos", "windows"] as const).map((system) =>
    loginPlanOf("postgres:///shop", undefined, system).servers[0]!
  );
  assertEquals(servers.map(({ path, host }) => path ?? host), [
    "/var/run/postgresql/.s.PGSQL.5432",
    "/tmp/.s.PGSQL.5432",
    "localhost",
  ]);
});

import { assertEquals } from "@std/assert";
import { loginPlanOf as mysqlPlanOf } from "../../../../../lib/connectors/mysql/login_plan.ts";
import {
  loginPlanOf,
  planAtPublicAddress,
} from "../../../../../lib/connectors/postgres/login/login_plan.ts";
import { isPublicAddress } from "../../../../../lib/connectors/shared/login/public_address.ts";

Deno.test("isPublicAddress() is false only for this machine and for private networks", () => {
  const inner =
    "127.0.0.1 10.1.2.3 172.31.0.1 192.168.0.1 100.64.0.1 169.254.0.9 ::1 fd00::1 fe80::1 ::ffff:10.0.0.1";
  const outer =
    "203.0.113.7 172.32.0.1 100.128.0.1 2001:db8::1 ::ffff:192.0.2.1";
  assertEquals([undefined, ...inner.split(" ")].filter(isPublicAddress), []);
  assertEquals(outer.split(" ").filter((each) => !isPublicAddress(each)), []);
});

Deno.test("a public address needs verified TLS, unless the URL states a mode", () => {
  for (
    const [query, attempts, verifies] of [
      ["", [true], "name"],
      ["sslrootcert=ca.pem", [true], "authority"],
      ["sslmode=require", [true], "nothing"],
      ["sslmode=prefer", [true, false], "nothing"],
      ["sslmode=disable", [false], "nothing"],
    ]
  ) {
    const plan = planAtPublicAddress(loginPlanOf(`postgres://db/a?${query}`));
    assertEquals([plan.attempts, plan.verifies], [attempts, verifies], query);
  }
  for (
    const [query, mode] of [
      ["", "verify_identity"],
      ["ssl-ca=ca.pem", "verify_ca"],
      ["ssl-mode=REQUIRED", "required"],
      ["ssl-mode=PREFERRED", "preferred"],
      ["ssl-mode=DISABLED", "disabled"],
    ]
  ) assertEquals(mysqlPlanOf(`mysql://db/a?${query}`).publicMode, mode, query);
});

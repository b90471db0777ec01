import { assertEquals, assertObjectMatch, assertThrows } from "@std/assert";
import {
  addressOf,
  loginPlanOf,
} from "../../../../lib/connectors/mysql/login_plan.ts";
import { UrlFault } from "../../../../lib/connectors/shared/login/url_fault.ts";

Deno.test("loginPlanOf() reads the login and the address", () => {
  const cases = {
    "mysql://db": { user: "root", port: 3306, database: undefined },
    "mariadb://a%40b:p#?@%w@db:1/s%20": { user: "a@b", password: "p#?@%w" },
    "mysql+pymysql://u:p@db/shop?charset=utf8mb4": { database: "shop" },
    "mysql2://u:p@db/shop?reconnect=true": { host: "db" },
    "jdbc:mysql://db:7?user=a@b&password=c@d": { port: 7, password: "c@d" },
    "mysql://localhost/s?socket=/run/s": { path: "/run/s", mode: "disabled" },
    "mysql://db?connect_timeout=2": { timeoutMs: 2_000 },
    "mysql://db?connectTimeout=20": { timeoutMs: 20 },
    "mysql://db?connection_limit=3": { poolSize: 3 },
    "mysql://db?sslcert=ca.pem": { files: { ca: "ca.pem" } },
  };
  for (const [url, plan] of Object.entries(cases)) {
    assertObjectMatch(loginPlanOf(url), plan, url);
  }
  assertEquals(addressOf(loginPlanOf("mysql://[::1]:7/s")), "[::1]:7");
});

Deno.test("loginPlanOf() knows how each client asks for TLS", () => {
  const cases = {
    disabled: ["ssl-mode=DISABLED", "useSSL=false", "tls=false"],
    preferred: ["", "sslMode=PREFERRED"],
    required: [
      ...["ssl-mode=REQUIRED", "sslmode=require", "tls=skip-verify"],
      "sslaccept=accept_invalid_certs&sslcert=ca.pem",
      'ssl={"rejectUnauthorized":false}',
      "useSSL=true&verifyServerCertificate=false",
    ],
    verify_ca: ["ssl_ca=ca.pem", "ssl-mode=REQUIRED&ssl-ca=ca.pem"],
    verify_identity: [
      ...["sslaccept=strict", "ssl-mode=VERIFY_IDENTITY", "ssl=true"],
      "ssl=%7B%22rejectUnauthorized%22%3A%20true%7D",
      "ssl_verify_identity=true&ssl_verify_cert=true",
    ],
  };
  for (const [mode, queries] of Object.entries(cases)) {
    for (const query of queries) {
      assertEquals(loginPlanOf(`mysql://db/s?${query}`).mode, mode, query);
    }
  }
  assertEquals(loginPlanOf("mysql://db?ssl=0", {}).mode, "verify_identity");
});

Deno.test("loginPlanOf() refuses what it does not know, and shows no password", () => {
  for (
    const [url, words] of [
      ["postgres://db", "must be a URL"],
      ["mysql://a,b/s", "one host"],
      ["mysql://db:70000", "one host"],
      ["mysql://u:se/cret@db/s", "%2F"],
      ["mysql://u:1/cret@db", "%2F"],
      ["mysql://u:1/?cret@db", "a parameter"],
      ["mysql://db?ssl-mode=cret", 'value of "ssl-mode"'],
      ["mysql://db?charset=latin1", 'value of "charset"'],
      ["mysql://db?serverTimezone=CET", 'value of "serverTimezone"'],
      ["mysql://db?sql_mode=ANSI", 'parameter "sql_mode"'],
      ["mysql://db?ssl-key=k", "both"],
    ] as const
  ) {
    const { message } = assertThrows(() => loginPlanOf(url), UrlFault, words);
    assertEquals(message.includes("cret"), false, url);
  }
});

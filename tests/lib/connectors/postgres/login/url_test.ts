import { assertEquals, assertThrows } from "@std/assert";
import { parametersOf } from "../../../../../lib/connectors/postgres/login/url.ts";
import { UrlFault } from "../../../../../lib/connectors/shared/login/url_fault.ts";

Deno.test("parametersOf() splits a URL as libpq does", () => {
  const cases = {
    "postgres://": {},
    "postgresql://u:p%2Fw@[::1]:5,b/d%20b": {
      user: "u",
      password: "p/w",
      host: "::1,b",
      port: "5,",
      dbname: "d b",
    },
    "postgres://u:a@b:c?d#e%@h": {
      user: "u",
      password: "a@b:c?d#e%",
      host: "h",
    },
    "postgres://u@h?user=a@b&password=1+1": {
      user: "a@b",
      host: "h",
      password: "1+1",
    },
    "postgres://%2Frun/db?dbname=other": { host: "/run", dbname: "other" },
    "postgres://h?options=-c+a%3Db&DateStyle=ISO,+DMY": {
      host: "h",
      options: "-c a=b",
      DateStyle: "ISO, DMY",
    },
  };
  for (const [url, expected] of Object.entries(cases)) {
    assertEquals(Object.fromEntries(parametersOf(url)), expected, url);
  }
});

Deno.test("parametersOf() refuses what is no URL", () => {
  for (
    const url of ["host=a", "postgres://u:se/cret@h", "postgres://h/a%00b"]
  ) {
    assertThrows(() => parametersOf(url), UrlFault);
  }
});

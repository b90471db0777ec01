import { assertEquals, assertThrows } from "@std/assert";
import { sorted } from "../../../../../lib/connectors/postgres/login/parameters.ts";
import { UrlFault } from "../../../../../lib/connectors/shared/login/url_fault.ts";

const of = (query: string) => sorted(new Map(new URLSearchParams(query)));

Deno.test("sorted() keeps the parameters of clients from the server", () => {
  assertEquals(of("ssl=no-verify&supa=x&prepare=false&work_mem=1&sslcert="), {
    known: { sslmode: "require" },
    settings: { work_mem: "1" },
  });
  assertEquals(of("sslmode=require&ssl=true").known.sslmode, "require");
});

Deno.test("sorted() lets ssl=true verify the server", () => {
  assertEquals(of("ssl=true").known.sslmode, "verify-full");
});

Deno.test("sorted() refuses a parameter that the connector cannot follow", () => {
  const queries = [
    ...["gssencmode=require", "sslcrl=a", "service=a", "requirepeer=a"],
    ...["sslmode=verify", "replication=database", "sslcertmode=require"],
    ...["require_auth=md5,!none", "target_session_attrs=master", "host=@a"],
  ];
  for (const query of queries) {
    assertThrows(() => of(query), UrlFault, query.split("=")[0]);
  }
});

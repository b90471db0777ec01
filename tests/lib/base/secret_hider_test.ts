import { assertEquals } from "@std/assert";
import { quote } from "../../../lib/base/errors.ts";
import { secretHider } from "../../../lib/base/secret_hider.ts";

Deno.test("secretHider() finds a secret in each of its spellings", () => {
  const long = "t.k+n/".repeat(20);
  const hide = secretHider(
    new Map([["<url>", "postgres://u:pa55@db/x"], ["<long>", long], [
      "<none>",
      "",
    ]]),
  );
  assertEquals(
    [
      "at postgres://u:pa55@db/x",
      "bad pa55",
      quote(long),
      encodeURIComponent(long),
      "plain",
    ].map(hide),
    ["at <url>", "bad <url>", '"<long>"', "<long>", "plain"],
  );
});

Deno.test("secretHider() hides the password of a URL as the server gets it", () => {
  for (const secret of ["redis://me:p%40ss@127.0.0.1", "p%40ss"]) {
    const hide = secretHider(
      new Map([["${env:A}", secret], ["${env:B}", "5%"]]),
    );
    assertEquals(
      hide("unknown command AUTH p@ss"),
      "unknown command AUTH ${env:A}",
    );
  }
});

Deno.test("secretHider() does not hide a default", () => {
  const hide = secretHider([["${env:A:-db}", "db"], ["${env:B:-db}", "s3"]]);
  assertEquals(hide("db s3"), "db ${env:B:-db}");
});

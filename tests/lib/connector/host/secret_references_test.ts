import { assertEquals } from "@std/assert";
import { quote } from "../../../../lib/base/errors.ts";
import {
  referencesIn,
  secretHider,
  withSecrets,
} from "../../../../lib/connector/host/secret_references.ts";

Deno.test("withSecrets() keeps a secret inside of its text, and does not resolve it again", () => {
  const json = '{"a":["x ${env:A}"],"${env:KEY}":"${file:/b}"}';
  assertEquals(referencesIn(json).map(({ kind, name }) => [kind, name]), [[
    "env",
    "A",
  ], ["file", "/b"]]);
  const secrets = new Map([["${env:A}", '"],$& ${file:/b}'], [
    "${file:/b}",
    "b",
  ]]);
  assertEquals(withSecrets(json, secrets), {
    a: ['x "],$& ${file:/b}'],
    "${env:KEY}": "b",
  });
});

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

Deno.test("only a variable has a default, and a default is not hidden", () => {
  const json = '["${env:A:-http://a:-b}", "${env:B:-}", "${file:c:-d}"]';
  assertEquals(
    referencesIn(json).map(({ name, fallback }) => [name, fallback]),
    [["A", "http://a:-b"], ["B", ""], ["c:-d", undefined]],
  );
  const hide = secretHider([["${env:A:-db}", "db"], ["${env:B:-db}", "s3"]]);
  assertEquals(hide("db s3"), "db ${env:B:-db}");
});

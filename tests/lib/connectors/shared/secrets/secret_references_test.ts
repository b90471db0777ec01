import { assertEquals } from "@std/assert";
import {
  referencesIn,
  withSecrets,
} from "../../../../../lib/connectors/shared/secrets/secret_references.ts";

Deno.test("withSecrets() keeps a secret inside of its text, and does not resolve it again", () => {
  const json = '{"a":["x ${env:A}"],"${env:KEY}":"${file:/b}"}';
  assertEquals(referencesIn(json).map(({ kind, name }) => [kind, name]), [
    ["env", "A"],
    ["file", "/b"],
  ]);
  const secrets = new Map([
    ["${env:A}", '"],$& ${file:/b}'],
    ["${file:/b}", "b"],
  ]);
  assertEquals(withSecrets(json, secrets), {
    a: ['x "],$& ${file:/b}'],
    "${env:KEY}": "b",
  });
});

Deno.test("only a variable has a default", () => {
  const json = '["${env:A:-http://a:-b}", "${env:B:-}", "${file:c:-d}"]';
  assertEquals(
    referencesIn(json).map(({ name, fallback }) => [name, fallback]),
    [["A", "http://a:-b"], ["B", ""], ["c:-d", undefined]],
  );
});

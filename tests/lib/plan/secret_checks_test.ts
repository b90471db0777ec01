import { assertEquals, assertMatch } from "@std/assert";
import {
  secretFaults,
  secretWarnings,
} from "../../../lib/plan/secret_checks.ts";
import { generated, logged, planFrom } from "../../fixtures/flow/plans.ts";

const read = (source: string, sink: string) =>
  secretWarnings(
    planFrom({ in: `connector: { ${source} }`, out: `connector: { ${sink} }` }),
  ).join();

Deno.test("a pipeline gets a warning for a password in a URL, which does not show it", () => {
  const warned = (login: string) =>
    read(
      "generate: {}",
      `postgres: { url: "postgres://${login}db:1/a", table: a }`,
    );
  const inQuery = (value: string) =>
    read(
      "generate: {}",
      `clickhouse: { url: "http://db:1/?password=${value}", table: a }`,
    );
  assertMatch(inQuery("lovelace"), /has a password/);
  assertEquals(inQuery("${env:P}"), "");
  for (const login of ["ada:lovelace@", ":lovelace@", "${env:U}:lovelace@"]) {
    assertMatch(warned(login), /^(?!.*lovelace).*has a password/);
  }
  for (const login of ["", "ada@", "ada:${env:P}@", "${file:/a}@"]) {
    assertEquals(warned(login), "");
  }
});

Deno.test("a function's secret needs a reference, and a reference in its config gets a warning", () => {
  const plan = planFrom({
    in: generated,
    keep:
      'function: { code: "(r) => r", secrets: { a: plain, b: "${env:B}" } }, config: { c: "${env:C}" }',
    out: logged,
  });
  assertEquals(secretFaults(plan).map(({ field }) => field), [
    'stages[1].function.secrets["a"]',
  ]);
  assertMatch(secretWarnings(plan).join(), /config "c" as text.*"secrets"/);
});

import { assertEquals } from "@std/assert";
import { lateStep } from "../../../../../lib/connectors/postgres/cutover/late_objects.ts";
import { differenceOf } from "../../../../../lib/connectors/postgres/cutover/steps.ts";

Deno.test("differenceOf() hides the value of a setting that can be a secret", () => {
  const values = {
    '"app.settings.jwt_secret"': "<the source's value>",
    '"app.Api_Key"': "<the source's value>",
    '"app.region"': "'a TO b'",
    password_encryption: "'a TO b'",
  };
  for (const [name, value] of Object.entries(values)) {
    const start = `ALTER DATABASE shop SET ${name} TO`;
    const key = `setting ${name} of the database`;
    const step = lateStep(key, [`${start} 'a TO b'`], []);
    assertEquals(differenceOf(step).statement, `${start} ${value};`);
  }
});

import { assertEquals } from "@std/assert";
import { flag, group, required, url } from "../../../lib/connector/option.ts";
import { Faults } from "../../../lib/records/pipeline/faults.ts";

Deno.test("options report all faults at once, without the password of a URL", () => {
  const faults = new Faults();
  url("postgres").read("pg://shop:se/s@me@db/a", "a", faults);
  const options = group({ on: required(flag, "On.") }, () => "has a conflict");
  options.read({ on: true }, "b", faults);
  options.read({}, "c", faults);
  assertEquals(
    faults.list().map(({ field, description }) => `${field} ${description}`),
    [
      'a must be a URL that begins with postgres://, found "pg://shop:…@db/a"',
      "b has a conflict",
      "c.on is missing: it must be true or false",
    ],
  );
});

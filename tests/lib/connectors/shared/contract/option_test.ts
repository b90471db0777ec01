import { assertEquals } from "@std/assert";
import {
  duration,
  flag,
  group,
  optional,
  required,
  secret,
  text,
  url,
} from "../../../../../lib/connectors/shared/contract/option.ts";
import { Faults } from "../../../../../lib/core/topology/faults.ts";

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

Deno.test("options read a default like a value of a file, and show no secret in a fault", () => {
  const faults = new Faults();
  const options = group({
    poll: optional(duration(1, 60_000), "Poll.", { default: "10s" }),
    end: optional(duration(1, 60_000), "End.", { readAs: Infinity }),
    pin: secret(optional(text(), "PIN.")),
  });
  assertEquals(options.read({ poll: null }, "a", faults), {
    poll: 10_000,
    end: Infinity,
    pin: undefined,
  });
  options.read({ pin: 1234 }, "a", faults);
  assertEquals(faults.list(), [{
    field: "a.pin",
    description: "must be a text that is not empty",
  }]);
});

import { assertEquals } from "@std/assert";
import {
  duration,
  group,
  integer,
  list,
  required,
  text,
} from "../../../../../lib/connectors/shared/contract/option.ts";
import {
  withAssumedNumbers,
  withNumbers,
} from "../../../../../lib/connectors/shared/secrets/number_references.ts";

const { type } = group({
  name: required(text(), ""),
  codes: required(list(integer(400, 599)), ""),
  poll: required(duration(10, 1_000), ""),
});
const name = "${env:A}";

Deno.test("withNumbers() puts values into numbers and times, and leaves texts alone", () => {
  const codes = [name, "${env:B}", "${file:c}", "404"];
  const secrets = new Map([
    [name, "500"],
    ["${env:B}", "5x"],
    ["${file:c}", name],
  ]);
  assertEquals(withNumbers({ name, codes, poll: `${name}ms` }, type, secrets), {
    name,
    codes: [500, "5x", "", "404"],
    poll: "500ms",
  });
});

Deno.test("withAssumedNumbers() takes the default, or else the lowest valid value", () => {
  const codes = [name, "${env:A:-503}", "${env:A:-x}"];
  assertEquals(withAssumedNumbers({ codes, poll: name, other: [name] }, type), {
    codes: [400, 503, "x"],
    poll: "10ms",
    other: [name],
  });
});

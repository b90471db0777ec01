import { assertEquals } from "@std/assert";
import {
  advised,
  guess,
  set,
  withoutSecrets,
} from "../../../lib/base/problem.ts";

Deno.test("advised() words alternatives for a pipeline file", () => {
  assertEquals(
    advised("It is unclear", [
      set("Set", "types", { "*": "auto", a: { nulls: ["null", "NA"] } }),
      set("or", "columns"),
      { ...set("Else set", "skip_lines", 2), of_source: true },
    ]),
    'It is unclear. Set types: { "*": auto, a: { nulls: ["null", NA] } } or "columns". Else set skip_lines: 2 on the source',
  );
});

Deno.test("withoutSecrets() hides the text, and drops a value that has a secret", () => {
  const advice = [set("Set", "types", { hunter2: "text" }), set("or", "a", 1)];
  const hidden = withoutSecrets(
    { ...guess(...advice), text: "No hunter2" },
    (text) => text.replaceAll("hunter2", "${env:A}"),
  );
  assertEquals(
    advised(hidden.text!, hidden.advice),
    'No ${env:A}. Set "types" or a: 1',
  );
});

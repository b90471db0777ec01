import { assertEquals } from "@std/assert";
import {
  advised,
  guess,
  ofSource,
  withoutSecrets,
} from "../../../lib/base/problem.ts";

Deno.test("advised() words alternatives for a pipeline file", () => {
  assertEquals(
    advised("It is unclear", [
      ofSource("Set", "types", { "*": "auto", a: { nulls: ["null", "NA"] } }),
      ofSource("or", "columns"),
      ofSource("Else set", "skip_lines", 2),
    ]),
    'It is unclear. Set types: { "*": auto, a: { nulls: ["null", NA] } } or "columns". Else set skip_lines: 2',
  );
});

Deno.test("withoutSecrets() hides the text, and drops a value that has a secret", () => {
  const advice = [
    ofSource("Set", "types", { hunter2: "text" }),
    ofSource("or", "a", 1),
  ];
  const hidden = withoutSecrets(
    { ...guess(...advice), text: "No hunter2", found: "hunter2" },
    (text) => text.replaceAll("hunter2", "${env:A}"),
  );
  assertEquals(
    advised(hidden.text!, hidden.advice),
    'No ${env:A}. Set "types" or a: 1',
  );
  assertEquals(JSON.stringify(hidden).includes("hunter2"), false);
});

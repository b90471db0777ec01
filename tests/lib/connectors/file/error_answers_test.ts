import { assertEquals } from "@std/assert";
import {
  errorFields,
  fitsTarget,
} from "../../../../lib/connectors/file/error_answers.ts";

Deno.test("an error in JSON may replace only a target that has its fields", () => {
  const verdicts = (json: string, columns?: string[]) =>
    [false, true].map((replaces) =>
      fitsTarget(errorFields(json)!, columns, replaces)
    );
  const down = '{"status":"error","message":"No disk"}';
  assertEquals(verdicts(down, ["*"]), [true, true]);
  assertEquals(verdicts(down, ["status"]), [true, true]);
  assertEquals(verdicts(down, ["status", "message", "uptime"]), [true, true]);
  assertEquals(verdicts(down, ["id", "status"]), [true, false]);
  assertEquals(verdicts(down, ["id", "area"]), [false, false]);
  assertEquals(verdicts(down), [true, false]);
});

Deno.test("errorFields() knows the signs that a sink knows", () => {
  const answers = [
    '{"jsonrpc":"2.0","id":1,"error":{"code":1}}',
    '{"errors":{"key":"expired"}}',
    '{"id":1,"error":"x"}',
    '{"error_code":"0","message":"done"}',
  ];
  assertEquals(answers.map(errorFields), [
    ["error"],
    ["errors"],
    undefined,
    undefined,
  ]);
});

import { assertEquals } from "@std/assert";
import { Code, ConveyorError, messageOf } from "../../../../lib/base/errors.ts";
import { set } from "../../../../lib/base/problem.ts";
import {
  copyError,
  inFlags,
} from "../../../../lib/command/copy/flag_advice.ts";

Deno.test("inFlags() gives an option the flag of its stage", () => {
  const flagAt = (stage: string, option: string, value?: unknown, more = {}) =>
    inFlags("A", {
      stage,
      advice: [{ ...set("Set", option, value), ...more }],
    });
  assertEquals([
    flagAt("read", "skip_lines", 2),
    flagAt("read", "types", { "it's": "text" }),
    flagAt("write", "columns"),
    flagAt("write", "types", undefined, { of_source: true }),
    flagAt("write", "dead_letter.max_records"),
  ], [
    "A. Set --skip-lines 2",
    `A. Set --types '{ "it'\\''s": text }'`,
    "A. Set --write 'columns: …'",
    "A. Set --types …",
    'A. Set "dead_letter.max_records" in the pipeline of --print',
  ]);
});

Deno.test("copyError() calls the stages by their arguments, and leaves the descriptions alone", () => {
  const details = [
    { field: "stages[0].connector.file.path", description: 'is "stages[1]"' },
    { field: "stages[1]", description: "is wrong" },
  ];
  const error = new ConveyorError(Code.InvalidArgument, "", { details });
  assertEquals(
    messageOf(copyError(error, false)),
    'Cannot copy:\n  FROM: path is "stages[1]"\n  TO: is wrong',
  );
});

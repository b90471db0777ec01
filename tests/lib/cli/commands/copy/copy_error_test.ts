import { assertEquals } from "@std/assert";
import {
  Code,
  ConveyorError,
  messageOf,
} from "../../../../../lib/base/errors.ts";
import { copyError } from "../../../../../lib/cli/commands/copy/copy_error.ts";

Deno.test("copyError() calls the stages by their arguments, and leaves the descriptions alone", () => {
  const details = [
    { field: "stages[0].connector.file.path", description: 'is "stages[1]"' },
    { field: "stages[1]", description: "is wrong" },
  ];
  const error = new ConveyorError(Code.InvalidArgument, "", { details });
  assertEquals(
    messageOf(copyError(error)),
    'Cannot copy:\n  FROM: path is "stages[1]"\n  TO: is wrong',
  );
});

import { assertEquals, assertThrows } from "@std/assert";
import { Code } from "../../../../../../lib/base/errors.ts";
import { requireTypes } from "../../../../../../lib/connectors/shared/formats/cells/given_types.ts";

Deno.test("requireTypes() refuses only an option without any rule", () => {
  requireTypes(undefined);
  requireTypes(new Map([["n", { type: undefined }]]));
  const error = assertThrows(
    () => requireTypes(new Map()),
    Error,
    "types: auto",
  );
  assertEquals(error.code, Code.FailedPrecondition);
});

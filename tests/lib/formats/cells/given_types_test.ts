import { assertThrows } from "@std/assert";
import { requireTypes } from "../../../../lib/formats/cells/given_types.ts";

Deno.test("requireTypes() refuses only an option without any rule", () => {
  requireTypes(undefined);
  requireTypes(new Map([["n", { type: undefined }]]));
  assertThrows(() => requireTypes(new Map()), Error, "types: auto");
});

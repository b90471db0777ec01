import { assertEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { isRefusedToken } from "../../../lib/net/refused_token.ts";

Deno.test("a refused token needs both the status and the trailer", () => {
  const metadata = { "conveyor-refused-token": ["wrong"] };
  const errors = [
    new ConveyorError(Code.Unauthenticated, "no", { metadata }),
    new ConveyorError(Code.Unauthenticated, "no"),
    new ConveyorError(Code.InvalidArgument, "no", { metadata }),
    new Error("no"),
  ];
  assertEquals(errors.map(isRefusedToken), [true, false, false, false]);
});

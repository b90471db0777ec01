import { assertEquals, assertThrows } from "@std/assert";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import {
  requireFileReader,
  requireOperator,
  requireViewer,
} from "../../../../lib/router/dashboard/required_rights.ts";

Deno.test("each refusal of a right has the command that logs in", () => {
  const loginCommand = "conveyor dashboard --router http://127.0.0.1:7";
  for (const hasTokens of [false, true]) {
    for (
      const [require, mayRead, code] of [
        [requireViewer, false, Code.Unauthenticated],
        [requireOperator, false, Code.Unauthenticated],
        [requireFileReader, true, Code.PermissionDenied],
        [requireOperator, true, Code.PermissionDenied],
      ] as const
    ) {
      const session = { loginCommand, hasTokens, mayRead } as never;
      const error = assertThrows(
        () => require(session),
        ConveyorError,
        loginCommand,
      );
      assertEquals(
        [error.code, error.message.includes("role")],
        [code, hasTokens],
      );
    }
  }
});

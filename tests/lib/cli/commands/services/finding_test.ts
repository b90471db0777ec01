import { assertEquals } from "@std/assert";
import { failedCall } from "../../../../../lib/cli/commands/services/finding.ts";
import {
  Code,
  ConveyorError,
  UnansweredError,
} from "../../../../../lib/base/errors.ts";

Deno.test("failedCall() excuses only a failure that the sample or the load can cause", () => {
  const verdict = (code: Code, message = "") =>
    failedCall("results", new ConveyorError(code, message), "Try.").verdict;
  for (const code of [Code.Unknown, Code.Internal, Code.ResourceExhausted]) {
    assertEquals(verdict(code), "unchecked");
  }
  for (
    const code of [
      Code.Unavailable,
      Code.DeadlineExceeded,
      Code.PermissionDenied,
    ]
  ) {
    assertEquals(verdict(code), "wrong");
  }
  assertEquals(
    verdict(Code.Internal, "Failed to serialize response!"),
    "wrong",
  );
  const page = new UnansweredError("proxy", Code.Unknown, "HTTP status 500");
  assertEquals(failedCall("results", page, "Try.").verdict, "wrong");
});

Deno.test("failedCall() names the status as gRPC does", () => {
  const error = new ConveyorError(
    Code.InvalidArgument,
    'Cannot call "/a/B": no',
    { problem: { text: "no" } },
  );
  assertEquals(
    failedCall("acks", error).message,
    "The call failed with INVALID_ARGUMENT: no.",
  );
});

import { assert, assertEquals, assertThrows } from "@std/assert";
import {
  codeName,
  unreadableAnswer,
} from "../../../../lib/core/flow/failure.ts";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import { InvariantViolation } from "../../../../lib/base/invariant.ts";
import { WireError } from "../../../../proto/wire.ts";

Deno.test("codeName() returns the names of gRPC", () => {
  assertEquals(codeName(Code.InvalidArgument), "INVALID_ARGUMENT");
  assertEquals(codeName(Code.Canceled), "CANCELLED");
});

Deno.test("unreadableAnswer() describes malformed bytes, and returns errors of the service", () => {
  const { code, message } = unreadableAnswer(new WireError("group", 3));
  assertEquals(code, Code.Internal);
  assert(message.startsWith("Cannot read the answer of the service"), message);
  const said = new ConveyorError(Code.Unknown, "Cannot write batch: full");
  assertEquals(unreadableAnswer(said), said);
});

Deno.test("unreadableAnswer() throws errors of the router itself", () => {
  const bug = new InvariantViolation("record 7 is settled twice");
  assertThrows(() => unreadableAnswer(bug), InvariantViolation, bug.message);
});

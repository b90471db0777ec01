import { assertEquals } from "@std/assert";
import { exitCodeOf } from "../../../../lib/cli/process/run_server.ts";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import { StorageError } from "../../../../lib/core/cluster/store/storage_error.ts";

Deno.test("exitCodeOf() distinguishes invalid arguments, temporary failures, and failures that need an operator", () => {
  const error = (code: Code) => new ConveyorError(code, "Cannot start: test");
  assertEquals(exitCodeOf(error(Code.InvalidArgument)), 64);
  assertEquals(exitCodeOf(error(Code.Unavailable)), 69);
  assertEquals(exitCodeOf(error(Code.AlreadyExists)), 78);
  assertEquals(exitCodeOf(error(Code.FailedPrecondition)), 78);
  assertEquals(exitCodeOf(error(Code.DataLoss)), 78);
  assertEquals(exitCodeOf(error(Code.PermissionDenied)), 77);
  assertEquals(exitCodeOf(error(Code.Internal)), 1);
  assertEquals(exitCodeOf(new StorageError("locked", "in use")), 78);
  assertEquals(exitCodeOf(new TypeError("a bug")), 1);
});

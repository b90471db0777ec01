import { assertEquals } from "@std/assert";
import { bindError } from "../../../lib/base/bind_error.ts";
import { Code } from "../../../lib/base/errors.ts";

Deno.test("bindError() contains the reason, the address and the name of its option", () => {
  const cases: [cause: string, reason: string][] = [
    [
      "[listen EADDRINUSE: address already in use a:1]",
      "the address is in use",
    ],
    ["Address already in use (os error 98)", "the address is in use"],
    [
      "[listen EINVAL: invalid argument a:1]",
      "this machine does not have the address",
    ],
    [
      "Cannot assign requested address (os error 99)",
      "this machine does not have the address",
    ],
    [
      "[listen EACCES: permission denied a:1]",
      "permission denied; ports below 1024 need a privilege",
    ],
    [
      "Name resolution failed for target dns:a:1",
      "the host name cannot be resolved",
    ],
    [
      "No address added out of total 1 resolved errors: [listen ENOENT: no such file or directory /x/y]",
      "the folder does not exist",
    ],
    ["(os error 10048)", "the address is in use"],
    ["(os error 10049)", "this machine does not have the address"],
    ["something else", "something else"],
  ];
  for (const [cause, reason] of cases) {
    const error = bindError("grpcAddr", "a:1", new Error(cause));
    assertEquals(
      error.message,
      `Cannot listen on "a:1" ("grpcAddr"): ${reason}`,
    );
    assertEquals(
      [error.code, error.details[0]?.field],
      [Code.Unavailable, "grpcAddr"],
    );
  }
});

import { assertEquals, assertStrictEquals } from "@std/assert";
import {
  asConveyorError,
  Code,
  ConveyorError,
  invalidArgument,
  quote,
} from "../../../lib/base/errors.ts";

Deno.test("Code has the numbers of gRPC", () => {
  const numbers = Object.values(Code).filter((code) =>
    typeof code === "number"
  );
  assertEquals(numbers, Array.from({ length: 16 }, (_, i) => i + 1));
  assertEquals(
    [Code.InvalidArgument, Code.Unavailable, Code.Unauthenticated],
    [3, 14, 16],
  );
});

Deno.test("invalidArgument() names the field, the rule and the value", () => {
  const error = invalidArgument("port", "must be under 65536", 70_000);
  assertEquals(error.code, Code.InvalidArgument);
  assertEquals(
    error.message,
    'Cannot accept "port": must be under 65536, found 70000',
  );
  assertEquals(error.details, [{
    field: "port",
    description: "must be under 65536, found 70000",
  }]);
});

Deno.test("asConveyorError() keeps a ConveyorError, and wraps any other value as the cause", () => {
  const known = new ConveyorError(Code.Aborted, "Cannot continue");
  assertStrictEquals(asConveyorError(known), known);
  const cause = new TypeError("x is undefined");
  const wrapped = asConveyorError(cause);
  assertEquals(
    [wrapped.code, wrapped.message],
    [Code.Internal, "x is undefined"],
  );
  assertStrictEquals(wrapped.cause, cause);
  assertEquals(asConveyorError("text").message, "text");
});

Deno.test("quote() formats any value briefly", () => {
  assertEquals(
    ["a", "x".repeat(90), new Uint8Array(3), null, undefined, 5n, [1, 2], {}]
      .map(quote),
    [
      '"a"',
      `"${"x".repeat(80)}…"`,
      "3 bytes",
      "null",
      "undefined",
      "5",
      "an array of 2",
      "an object",
    ],
  );
});

Deno.test("instanceof accepts a ConveyorError of another copy, and keeps subclasses apart", async () => {
  const other = await import(
    `${import.meta.resolve("../../../lib/base/errors.ts")}?copy`
  );
  class Special extends ConveyorError {}
  const values = [
    new other.ConveyorError(Code.Aborted, ""),
    new Special(Code.Aborted, ""),
    new Error(),
    null,
    "text",
  ];
  assertEquals(other.ConveyorError === ConveyorError, false);
  assertEquals(
    values.filter((it) => it instanceof ConveyorError),
    values.slice(0, 2),
  );
  assertEquals(values.filter((it) => it instanceof Special), [values[1]]);
});

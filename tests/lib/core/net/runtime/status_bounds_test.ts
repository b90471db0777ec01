import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import {
  boundedStatus,
  statusBytesMax,
} from "../../../../../lib/core/net/runtime/status_bounds.ts";
import { encodeStatusDetails } from "../../../../../proto/status_details.ts";

/** The size of a status as it is sent. */
function sentBytes({ message, details }: ReturnType<typeof boundedStatus>) {
  const trailer = details.length === 0
    ? ""
    : encodeStatusDetails(Code.InvalidArgument, message, {
      violations: details,
      retryDelayMs: 1_500,
    }).toBase64();
  return encodeURI(message).length + trailer.length;
}

function violations(count: number, length = 90) {
  return Array.from({ length: count }, (_, at) => ({
    field: `stages[${at}].id`,
    description: "x".repeat(length),
  }));
}

Deno.test("boundedStatus() returns a normal error unchanged", () => {
  const usual = { message: "Cannot accept it", details: violations(3) };
  assertEquals(boundedStatus(usual), usual);
});

Deno.test("boundedStatus() shortens every error to its maximum size, and counts omitted details", () => {
  const texts = [
    "short",
    "a".repeat(100_000),
    "é %".repeat(3_000),
    "😀".repeat(9_000),
  ];
  for (const message of texts) {
    for (
      const [count, length] of [
        [0, 0],
        [1, 50_000],
        [40, 90],
        [101, 5],
        [40, 9_000],
      ]
    ) {
      const details = violations(count!, length);
      const bounded = boundedStatus({ message, details });
      const bytes = sentBytes(bounded);
      assert(
        bytes <= statusBytesMax,
        `${bytes} bytes of ${message.length}, ${count}, ${length}`,
      );
      const [cut, left] =
        /… and (\d+) more characters$/.exec(bounded.message) ?? [];
      if (cut === undefined) assertEquals(bounded.message, message);
      else {
        assertEquals(
          bounded.message.length - cut.length + Number(left),
          message.length,
        );
      }
      const [, more] =
        /^and (\d+) more$/.exec(bounded.details.at(-1)?.description ?? "") ??
          [];
      const included = bounded.details.length - (more === undefined ? 0 : 1);
      assertEquals(included + Number(more ?? 0), count);
    }
  }
});

Deno.test("boundedStatus() returns a valid status whatever the text contains", () => {
  const { message } = boundedStatus({
    message: "half \ud83d a pair",
    details: [],
  });
  assertEquals(encodeURI(message), "half%20%EF%BF%BD%20a%20pair");
});

import { assertEquals, assertThrows } from "@std/assert";
import { StreamError } from "../../../../../../lib/core/net/http2/protocol/codes.ts";
import {
  fieldsOf,
  requestHeaders,
  responseHeaders,
  trailerHeaders,
} from "../../../../../../lib/core/net/http2/protocol/header_fields.ts";

const request = [":method", "POST", ":path", "/", ":scheme", "http"];

Deno.test("fieldsOf() puts pseudo-headers first, and each value of a list into its own field", () => {
  assertEquals(
    fieldsOf({
      Te: "trailers",
      "grpc-status": 0,
      none: undefined,
      many: ["1", "2"],
      ":path": "/",
    }),
    [
      ":path",
      "/",
      "te",
      "trailers",
      "grpc-status",
      "0",
      "many",
      "1",
      "many",
      "2",
    ],
  );
});

Deno.test("received headers are grouped by name, and the status is a number", () => {
  assertEquals(
    {
      ...requestHeaders([
        ...request,
        "a",
        "1",
        "a",
        "2",
        "cookie",
        "x",
        "cookie",
        "y",
      ]),
    },
    {
      ":method": "POST",
      ":path": "/",
      ":scheme": "http",
      a: "1, 2",
      cookie: "x; y",
    },
  );
  assertEquals({ ...responseHeaders([":status", "200"]) }, { ":status": 200 });
  assertEquals({ ...trailerHeaders(["__proto__", "1"]) }.constructor, Object);
});

Deno.test("malformed headers are refused", () => {
  const refused: readonly (readonly string[])[] = [
    [":method", "POST", ":path", "/"],
    [":method", "POST", ":path", "", ":scheme", "http"],
    [...request, ":path", "/"],
    [...request, ":status", "200"],
    [...request, ":unknown", "1"],
    ["a", "1", ...request],
    [...request, "Upper", "1"],
    [...request, "with space", "1"],
    [...request, "", "1"],
    [...request, "a", "1\r\nb: 2"],
    [...request, "connection", "close"],
    [...request, "te", "gzip"],
  ];
  for (const fields of refused) {
    assertThrows(() => requestHeaders(fields), StreamError, "forbids");
  }
  assertThrows(() => responseHeaders(["a", "1"]), StreamError, "status");
  assertThrows(() => trailerHeaders([":status", "200"]), StreamError);
});

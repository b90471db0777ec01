import { assert, assertEquals } from "@std/assert";
import {
  Code,
  ConveyorError,
  type NoAnswer,
  UnansweredError,
} from "../../../../../lib/base/errors.ts";
import { grpc } from "../../../../../lib/core/net/runtime/grpc.ts";
import {
  errorFromStatus,
  metadataToGrpc,
  statusFromError,
} from "../../../../../lib/core/net/runtime/status.ts";

function failed(code: number, details: string): ConveyorError {
  return errorFromStatus("/s/M", {
    code,
    details,
    metadata: new grpc.Metadata(),
  });
}

Deno.test("errorFromStatus() turns a lost connection and a reset into UNAVAILABLE, and keeps other INTERNAL errors", () => {
  const lost = failed(
    13,
    "Received RST_STREAM with code 0 (Call ended without gRPC status)",
  );
  assertEquals(
    [lost.code, lost.message],
    [Code.Unavailable, 'Cannot call "/s/M": the connection was lost'],
  );
  for (
    const text of [
      "Received RST_STREAM with code 2 triggered by internal client error: write EPIPE",
      "Received RST_STREAM with code 2 triggered by internal client error: This socket has been ended by the other party",
      "Received RST_STREAM with code 2 triggered by internal client error: Session closed with error code 2",
      "Failed to start HTTP/2 stream with error New streams cannot be created after receiving a GOAWAY",
      "Failed to start HTTP/2 stream with error The session has been destroyed",
    ]
  ) assertEquals(failed(13, text).code, Code.Unavailable, text);
  for (
    const text of [
      "Received RST_STREAM with code 2",
      "Received RST_STREAM with code 2 triggered by internal client error: Protocol error",
    ]
  ) assertEquals(failed(13, text).code, Code.Unavailable, text);
  assertEquals(failed(13, "bug").code, Code.Internal);
});

Deno.test("errorFromStatus() says why there is no connection", () => {
  const refused = failed(
    14,
    "No connection established. Last error: Error: connect ECONNREFUSED 127.0.0.1:9. Resolution note: ",
  );
  assertEquals(
    [refused.code, refused.message],
    [
      Code.Unavailable,
      'Cannot call "/s/M": no connection: connect ECONNREFUSED 127.0.0.1:9',
    ],
  );
});

Deno.test("errorFromStatus() turns an undefined code into UNKNOWN", () => {
  assertEquals(failed(99, "odd").code, Code.Unknown);
  assert(failed(5, "").message.includes("no reason given"));
});

Deno.test("statusFromError() includes everything that errorFromStatus() reads", () => {
  const error = new ConveyorError(Code.OutOfRange, "Cannot read on", {
    details: [{ field: "offset", description: "must be under 5, found 7" }],
    metadata: { hint: ["a", "b"], "trace-bin": [new Uint8Array([0, 255])] },
  });
  const { code, details, metadata } = statusFromError(error);
  const again = errorFromStatus("/s/M", {
    code: code!,
    details: details!,
    metadata: metadata!,
  });
  assertEquals([again.code, again.details], [error.code, error.details]);
  assertEquals(
    [again.metadata.hint, again.metadata["trace-bin"]],
    [
      ["a", "b"],
      [
        new Uint8Array([0, 255]),
      ],
    ],
  );
});

Deno.test("statusFromError() hides errors other than ConveyorError", () => {
  for (const thrown of [new Error("secret"), "secret", undefined]) {
    assertEquals(statusFromError(thrown), {
      code: 13,
      details: "Internal error",
    });
  }
});

Deno.test("errorFromStatus() ignores malformed details", () => {
  const metadata = metadataToGrpc({
    "grpc-status-details-bin": new Uint8Array([255, 255]),
  });
  const error = errorFromStatus("/s/M", { code: 3, details: "bad", metadata });
  assertEquals([error.code, error.details], [Code.InvalidArgument, []]);
});

Deno.test("statusFromError() omits metadata that would change the status", () => {
  const error = new ConveyorError(Code.NotFound, "Cannot find it", {
    metadata: {
      "grpc-status": ["0"],
      "content-type": ["text/html"],
      hint: ["look there"],
    },
  });
  const { code, metadata } = statusFromError(error);
  assertEquals(code as number, Code.NotFound);
  assertEquals(metadata?.getMap(), { hint: "look there" });
});

Deno.test("errorFromStatus() classifies calls without an answer, such as unsent or refused ones", () => {
  const page = (0x68746d6c).toString();
  const cases: readonly (readonly [
    number,
    string,
    Code,
    NoAnswer | undefined,
  ])[] = [
    [
      14,
      "No connection established. Last error: x. Resolution note: ",
      14,
      "unsent",
    ],
    [14, "Name resolution failed for target dns:nowhere", 14, "unsent"],
    [14, "Stream refused by server", 14, "refused"],
    [
      13,
      "Failed to start HTTP/2 stream with error New streams cannot be created after receiving a GOAWAY",
      14,
      "refused",
    ],
    [4, "Deadline exceeded after 5s,Waiting for LB pick", 4, "unsent"],
    [4, "Deadline exceeded after 5s,remote_addr=127.0.0.1:9", 4, undefined],
    [14, "Connection dropped", 14, "lost"],
    [14, "read ECONNRESET", 14, "lost"],
    [
      13,
      "Received RST_STREAM with code 0 (Call ended without gRPC status)",
      14,
      "lost",
    ],
    [14, "Received HTTP status code 502", 14, "proxy"],
    [2, "Received HTTP status code 413", 2, "proxy"],
    [8, `Received message larger than max (${page} vs 4194304)`, 14, "proxy"],
    [
      8,
      "Received message larger than max (70000000 vs 67108864)",
      8,
      undefined,
    ],
    [14, "the database is away", 14, undefined],
    [3, "no such customer", 3, undefined],
  ];
  for (const [status, text, code, reason] of cases) {
    const error = failed(status, text);
    assertEquals(error.code, code, text);
    assertEquals(
      error instanceof UnansweredError ? error.reason : undefined,
      reason,
      text,
    );
  }
});

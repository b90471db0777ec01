import { assertEquals, assertStrictEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import { asOversized } from "../../../../../lib/core/net/runtime/oversized.ts";

/** The size of the request, and the largest message that this side accepts. */
const sizes = [5, 67_108_864];
const call = 'Cannot call "/conveyor.sink.SinkService/WriteBatch": ';

Deno.test("asOversized() recognises the message size errors of each gRPC implementation", () => {
  const wordings = [
    "Received message larger than max (70000000 vs 67108864)",
    "Received message that decompresses to a size larger than 67108864",
    "CLIENT: Received message larger than max (5 vs. 4)",
    "grpc: received message larger than max (5 vs. 4)",
    "gRPC message exceeds maximum size 4: 5",
    "Received message exceeds the maximum configured message size.",
    "it must be at most 67108864 bytes when encoded, found 70000000",
  ];
  for (const wording of wordings) {
    const error = new ConveyorError(Code.ResourceExhausted, call + wording);
    const blaming = asOversized(error, sizes) as ConveyorError;
    assertEquals(blaming.code, Code.OutOfRange, wording);
    assertEquals(blaming.message.startsWith(call + wording), true, wording);
    assertStrictEquals(blaming.cause, error);
  }
});

Deno.test("asOversized() returns every other error unchanged", () => {
  const errors = [
    new ConveyorError(Code.ResourceExhausted, `${call}the queue is full`),
    new ConveyorError(Code.Internal, `${call}Sent message larger than max`),
    // The service forwards an error of its own backend.
    new ConveyorError(
      Code.ResourceExhausted,
      `${call}grpc: received message larger than max (7 vs. 6)`,
    ),
    new Error("Received message larger than max"),
  ];
  for (const error of errors) {
    assertStrictEquals(asOversized(error, sizes), error);
  }
});

Deno.test("asOversized() names the service's option only if the service has refused the request", () => {
  const namesOption = (wording: string) => {
    const error = new ConveyorError(Code.ResourceExhausted, call + wording);
    return `${asOversized(error, sizes)}`.includes(
      "max_receive_message_length",
    );
  };
  assertEquals(
    [
      "SERVER: Received message larger than max (5 vs. 4)",
      "gRPC message exceeds maximum size 4: 5",
      "Received message larger than max (70000000 vs 67108864)",
    ].map(namesOption),
    [true, true, false],
  );
});

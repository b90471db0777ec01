import { assertEquals } from "@std/assert";
import { StreamState } from "../../../../../../lib/core/net/http2/protocol/stream_state.ts";
import {
  grpcMessage,
  HeardEnd,
  HeardStream,
} from "../../../../../fixtures/net/http2_ends.ts";

function taken(type: string, length?: string): HeardStream {
  const state = new StreamState(1, 0);
  const heard = new HeardStream(new HeardEnd(true).connection, state);
  state.expect({ "content-type": type, "content-length": length });
  const message = grpcMessage(10);
  state.take(message, 0, 7);
  state.take(message, 7, 15);
  return heard;
}

Deno.test("StreamState assembles gRPC messages, and passes on other content as it arrives", () => {
  assertEquals(taken("application/grpc+proto").events, ["data 15"]);
  assertEquals(taken("text/html").events, ["data 7", "data 8"]);
});

Deno.test("StreamState compares the received bytes with content-length", () => {
  assertEquals(taken("text/html").state.isComplete, true);
  assertEquals(taken("text/html", "15").state.isComplete, true);
  assertEquals(taken("text/html", "16").state.isComplete, false);
});

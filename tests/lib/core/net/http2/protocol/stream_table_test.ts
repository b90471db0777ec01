import { assertEquals } from "@std/assert";
import { StreamState } from "../../../../../../lib/core/net/http2/protocol/stream_state.ts";
import {
  closedStreamsRemembered,
  StreamTable,
} from "../../../../../../lib/core/net/http2/protocol/stream_table.ts";

Deno.test("StreamTable remembers how recent streams ended", () => {
  const streams = new StreamTable(true);
  streams.lastPeerId = 9_999;
  streams.open.set(1, new StreamState(1, 0));
  streams.close(1, true);
  streams.close(3, false);
  assertEquals(streams.open.size, 0);
  assertEquals(
    [1, 3, 5, 10_001, 2].map((id) => streams.closed(id)),
    ["ended by the peer", "reset", "unknown", "idle", "idle"],
  );
  for (let i = 0; i < closedStreamsRemembered; i++) {
    streams.close(101 + 2 * i, true);
  }
  assertEquals(streams.closed(1), "unknown");
});

Deno.test("StreamTable gives odd ids to clients and even ids to servers", () => {
  const client = new StreamTable(false);
  assertEquals([client.takeId(), client.takeId()], [1, 3]);
  assertEquals([client.closed(3), client.closed(5)], ["unknown", "idle"]);
  assertEquals(new StreamTable(true).takeId(), 2);
});

import { assertEquals } from "@std/assert";
import { parseAddress } from "../../../../lib/core/net/address.ts";
import { quickPings } from "../../../../lib/core/net/channel_options.ts";
import { resolveConnectOptions } from "../../../../lib/core/net/resolved_options.ts";

async function pingsOf(options: object): Promise<unknown[]> {
  const address = parseAddress("http://127.0.0.1:1");
  const { channel } = await resolveConnectOptions(address, options);
  return [
    channel["grpc.keepalive_time_ms"],
    channel["grpc.keepalive_timeout_ms"],
  ];
}

Deno.test("resolveConnectOptions() keeps to the ping rate that gRPC servers allow", async () => {
  assertEquals(await pingsOf({}), [300_000, 20_000]);
  assertEquals(await pingsOf(quickPings), [30_000, 10_000]);
});

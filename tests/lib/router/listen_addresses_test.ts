import { assertEquals } from "@std/assert";
import { listenAddresses } from "../../../lib/router/listen_addresses.ts";

Deno.test("the other ports follow the host of the first, and the Raft port stays where it is advertised", () => {
  for (
    const [grpcAddr, ownUrl, raft, http] of [
      ["10.0.0.1:1", "https://a:2", "10.0.0.1", "10.0.0.1"],
      ["[::1]:1", "", "[::1]", "[::1]"],
      ["unix:/a", "", "127.0.0.1", "127.0.0.1"],
      ["127.0.0.1:1", "https://a:2", "0.0.0.0", "127.0.0.1"],
      ["127.0.0.1:1", "https://127.0.0.2:2", "127.0.0.2", "127.0.0.1"],
    ]
  ) {
    assertEquals(
      listenAddresses({ grpcAddr }, ownUrl, { tokens: "on", tls: "on" }),
      { grpcAddr, raftAddr: `${raft}:50052`, httpAddr: `${http}:9464` },
    );
  }
});

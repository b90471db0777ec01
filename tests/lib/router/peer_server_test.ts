import { assertEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { PeerServer } from "../../../lib/router/peer_server.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";

/** A server that fails at these attempts to listen, and a log of its calls. */
function peerServer(...failures: boolean[]) {
  const listened: string[] = [];
  const failed: Error[] = [];
  const server = {
    listen: (address: string) => {
      if (failures.shift()) {
        return Promise.reject(new ConveyorError(Code.Unavailable, "in use"));
      }
      listened.push(address);
      return Promise.resolve(address);
    },
  };
  const granted = { query: () => true };
  const peers = new PeerServer(
    server,
    "a:1",
    (error) => failed.push(error),
    granted,
  );
  return { peers, listened, failed, server };
}

Deno.test("PeerServer listens at the start only if there are other nodes", async () => {
  const alone = peerServer();
  assertEquals(await alone.peers.start(false), undefined);
  assertEquals(alone.listened, []);
  alone.peers.peersFound();
  assertEquals(await alone.peers.listen(), "a:1");
  assertEquals(alone.listened, ["a:1"]);

  const known = peerServer();
  known.peers.peersFound();
  assertEquals(known.listened, []);
  assertEquals(await known.peers.start(false), "a:1");
  assertEquals(await peerServer().peers.start(true), "a:1");
});

Deno.test("PeerServer retries for the next joining node, and stops a node that others cannot reach", async () => {
  const { peers, failed } = peerServer(true, false);
  await peers.start(false);
  await rejection(peers.listen(), Code.Unavailable);
  assertEquals(await peers.listen(), "a:1");
  assertEquals(failed, []);
  const lost = peerServer(true);
  await lost.peers.start(false);
  lost.peers.peersFound();
  await lost.peers.listen().catch(() => {});
  assertEquals(lost.failed.length, 1);
});

Deno.test("PeerServer names the missing permission, and does not prompt for it", async () => {
  const { server, listened } = peerServer();
  const peers = new PeerServer(server, "a:1", () => {}, {
    query: () => false,
  });
  const error = await rejection(peers.listen(), Code.PermissionDenied);
  assertEquals(error.message.includes("--allow-net=a"), true, error.message);
  assertEquals(listened, []);
});

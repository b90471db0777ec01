/**
 * Two nodes over real sockets in one process. The dialling node is declared last, so that it closes first:
 * otherwise grpc-js leaves a timer when it finds the server closed.
 */
import { assert, assertEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import { configureLog } from "../../../../../lib/base/log.ts";
import type { Message } from "../../../../../lib/core/cluster/raft/types.ts";
import {
  append,
  heartbeat,
} from "../../../../fixtures/consensus/raft_messages.ts";
import { RaftPeer } from "../../../../fixtures/consensus/raft_peer.ts";

const appends = (messages: readonly Message[]): readonly number[] =>
  messages.filter(({ type }) => type === "MsgApp").map(({ index }) => index);

Deno.test("GrpcTransport delivers messages in both directions, in order", async () => {
  await using two = await RaftPeer.start(2);
  await using one = await RaftPeer.start(1);
  one.transport.setPeers(new Map([[2, two.url]]));
  two.transport.setPeers(new Map([[1, one.url]]));
  const count = 5_000;
  for (let i = 1; i <= count; i++) {
    one.transport.send([append(1, 2, i, 2, 100)]);
    if (i % 100 === 0) two.transport.send([heartbeat(2, 1, i)]);
    if (i % 1_000 === 0) await two.until(() => two.received.length === i);
  }
  await one.until(() => one.received.length === count / 100);
  assertEquals(
    appends(two.received),
    Array.from({ length: count }, (_, at) => at + 1),
  );
  assertEquals(two.received[0], append(1, 2, 1, 2, 100));
  assertEquals(one.received.at(-1), heartbeat(2, 1, count));
  assertEquals(one.events, []);
  await Promise.all([one.transport.close(), two.transport.close()]);
});

Deno.test("GrpcTransport keeps messages that are sent before the first connection is open", async () => {
  await using two = await RaftPeer.start(2);
  await using one = await RaftPeer.start(1);
  one.transport.setPeers(new Map([[2, two.url]]));
  one.transport.send([heartbeat(1, 2, 1)]);
  await two.until(() => two.received.length === 1);
  assertEquals(two.admitted.map(({ nodeId, stream }) => [nodeId, stream]), [
    [1, 1],
  ]);
});

Deno.test("setPeers() closes streams to removed peers, and reconnects to peers with a new address", async () => {
  await using two = await RaftPeer.start(2);
  await using moved = await RaftPeer.start(2);
  await using one = await RaftPeer.start(1);
  one.transport.setPeers(new Map([[2, two.url]]));
  one.transport.send([heartbeat(1, 2, 1)]);
  await two.until(() => two.received.length === 1);

  one.transport.setPeers(new Map([[2, moved.url]]));
  one.transport.send([heartbeat(1, 2, 2)]);
  await moved.until(() => moved.received.length === 1);

  one.transport.setPeers(new Map());
  one.transport.send([heartbeat(1, 2, 3)]);
  assertEquals(moved.received.length + two.received.length, 2);
  assertEquals(one.events, []);
});

Deno.test("GrpcTransport leaves no timer if it closes during a dial", async () => {
  using silent = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const one = await RaftPeer.start(1);
  one.transport.setPeers(
    new Map([[2, `http://127.0.0.1:${silent.addr.port}`]]),
  );
  const dial = await silent.accept();
  const closing = one[Symbol.asyncDispose]();
  dial.close();
  await closing;
});

Deno.test("GrpcTransport reports why a peer refuses it, and retries until it is admitted", async () => {
  let member = false;
  const warnings: string[] = [];
  configureLog({ level: "WARN", write: (line) => warnings.push(line) });
  using _ = { [Symbol.dispose]: () => configureLog() };
  await using two = await RaftPeer.start(2, {
    admit: ({ nodeId }) => {
      if (member) return;
      throw new ConveyorError(
        Code.NotFound,
        `Cannot admit node ${nodeId}: it is not a member`,
      );
    },
  });
  await using one = await RaftPeer.start(1);
  one.transport.setPeers(new Map([[2, two.url]]));
  await one.until(() => one.count("refused") === 2);
  const [refused] = one.events.filter(({ kind }) => kind === "refused");
  assert(refused?.kind === "refused");
  assertEquals(refused.node, 2);
  assertEquals(refused.error.code, Code.NotFound);
  assert(refused.error.message.includes("it is not a member"));
  // A peer that has just joined learns of this node a moment later.
  assertEquals(warnings.filter((line) => line.includes("this node")), []);
  member = true;
  await two.until(() => two.admitted.length === 1);
});

Deno.test("GrpcTransport is refused by a node of another cluster", async () => {
  await using two = await RaftPeer.start(2);
  await using one = await RaftPeer.start(1, { clusterId: "other" });
  one.transport.setPeers(new Map([[2, two.url]]));
  one.transport.send([heartbeat(1, 2, 1)]);
  await one.until(() => one.count("refused") > 0);
  const refused = one.events.find(({ kind }) => kind === "refused");
  assert(refused?.kind === "refused");
  assertEquals(refused.error.code, Code.PermissionDenied);
  const reason =
    'Cannot admit node 1: it belongs to cluster "other", this node to "test"';
  assert(refused.error.message.endsWith(reason), refused.error.message);
  assertEquals(two.received, []);
  assertEquals(two.admitted, []);
});

Deno.test("GrpcTransport sends nothing if another node answers than the dialled one", async () => {
  await using three = await RaftPeer.start(3);
  await using one = await RaftPeer.start(1);
  one.transport.setPeers(new Map([[2, three.url]]));
  one.transport.send([heartbeat(1, 2, 1)]);
  await one.until(() => one.count("unreachable") > 0);
  assertEquals(one.count("refused"), 0);
  assertEquals(three.received, []);
});

Deno.test("GrpcTransport uses TLS with a client certificate", async () => {
  const pem = (name: string): string =>
    Deno.readTextFileSync(
      new URL(`../../../../fixtures/net/tls/${name}`, import.meta.url),
    );
  await using two = await RaftPeer.start(2, {
    server: {
      tls: {
        cert: pem("server.pem"),
        key: pem("server.key"),
        clientCa: pem("ca.pem"),
      },
    },
  });
  const tls = {
    ca: pem("ca.pem"),
    cert: pem("client.pem"),
    key: pem("client.key"),
    serverName: "conveyor.test",
  };
  await using one = await RaftPeer.start(1, { transport: { tls } });
  const url = two.url.replace("http:", "https:");
  one.transport.setPeers(new Map([[2, url]]));
  one.transport.send([heartbeat(1, 2, 1)]);
  await two.until(() => two.received.length === 1);
  assertEquals(one.events, []);
});

Deno.test("send() reports a full queue once per turn, and loses nothing else", async () => {
  await using two = await RaftPeer.start(2);
  await using one = await RaftPeer.start(1);
  one.transport.setPeers(new Map([[2, two.url]]));
  const megabyte = (index: number): Message =>
    append(1, 2, index, 1, 1_000_000);
  for (let i = 1; i <= 50; i++) one.transport.send([megabyte(i)]);
  await one.until(() => one.events.length > 0);
  assertEquals(one.events, [{ kind: "unreachable", node: 2, broken: false }]);
  await two.until(() => two.received.length > 0);
  one.transport.send([heartbeat(1, 2, 7)]);
  await two.until(() =>
    two.received.at(-1)?.type === "MsgApp" &&
    two.received.some(({ type }) => type === "MsgHeartbeat")
  );
});

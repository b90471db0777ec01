/**
 * Snapshots from one node to another over real sockets. No leak checks, for the reason in
 * grpc_transport_faults_test.ts.
 */
import { assert, assertEquals } from "@std/assert";
import { systemClock } from "../../../../../lib/base/clock.ts";
import { snapshotAttempts } from "../../../../../lib/core/cluster/consensus/snapshot_sender.ts";
import { snapshotOf } from "../../../../fixtures/consensus/outgoing_snapshot.ts";
import { heartbeat } from "../../../../fixtures/consensus/raft_messages.ts";
import {
  type PeerEvent,
  RaftPeer,
} from "../../../../fixtures/consensus/raft_peer.ts";
import { TcpProxy } from "../../../../fixtures/net/tcp_proxy.ts";

const unchecked = { sanitizeOps: false, sanitizeResources: false };
const done = (ok: boolean): PeerEvent => ({
  kind: "snapshotDone",
  node: 2,
  ok,
});

Deno.test(
  "sendSnapshot() transfers a snapshot, and reports it once on both sides",
  unchecked,
  async () => {
    await using one = await RaftPeer.start(1);
    await using two = await RaftPeer.start(2);
    one.transport.setPeers(new Map([[2, two.url]]));
    const { message, manifest, chunks, begun } = snapshotOf(3_000_001);
    one.transport.sendSnapshot(message, manifest, chunks);
    await one.until(() => one.events.length > 0);
    assertEquals(one.events, [done(true)]);
    assertEquals(two.events, [{ kind: "snapshot", message, manifest }]);
    assertEquals(begun, [0]);
  },
);

Deno.test(
  "sendSnapshot() continues at the position of the peer after each cut",
  unchecked,
  async () => {
    await using one = await RaftPeer.start(1);
    await using two = await RaftPeer.start(2);
    await using proxy = new TcpProxy(Number(new URL(two.url).port));
    one.transport.setPeers(new Map([[2, proxy.url]]));
    const megabytes = 32;
    const snapshot = snapshotOf(megabytes * 1024 * 1024);
    const { message, manifest, chunks, begun } = snapshot;
    proxy.cutAfterBytes = 5 * 1024 * 1024;
    one.transport.sendSnapshot(message, manifest, chunks);
    await one.until(() => one.count("snapshotDone") > 0);
    assertEquals(one.events.filter(({ kind }) => kind === "snapshotDone"), [
      done(true),
    ]);
    assertEquals(two.events, [{ kind: "snapshot", message, manifest }]);
    assert(begun.length >= 6, `begun at ${begun}`);
    // Each attempt made progress, so only bytes in flight were sent twice.
    for (let i = 1; i < begun.length; i++) {
      assert(begun[i]! >= begun[i - 1]! + 8, `begun at ${begun}`);
    }
  },
);

Deno.test(
  "sendSnapshot() detects a half-open connection, and continues over another",
  unchecked,
  async () => {
    await using one = await RaftPeer.start(1, {
      transport: { peerDeadMs: 500, snapshotBytesPerSecond: 4_000_000 },
    });
    await using two = await RaftPeer.start(2);
    await using proxy = new TcpProxy(Number(new URL(two.url).port));
    one.transport.setPeers(new Map([[2, proxy.url]]));
    const { message, manifest, chunks } = snapshotOf(2_000_000);
    one.transport.sendSnapshot(message, manifest, chunks);
    await two.until(() => two.admitted.some(({ stream }) => stream > 1));
    // The first attempt can never finish over this connection.
    proxy.freeze();
    await one.until(() => one.count("snapshotDone") > 0);
    assertEquals(one.events.at(-1), done(true));
    assertEquals(two.events, [{ kind: "snapshot", message, manifest }]);
  },
);

Deno.test(
  "sendSnapshot() keeps to its rate limit, and does not delay heartbeats",
  unchecked,
  async () => {
    await using one = await RaftPeer.start(1, {
      transport: { snapshotBytesPerSecond: 4_000_000 },
    });
    await using two = await RaftPeer.start(2);
    one.transport.setPeers(new Map([[2, two.url]]));
    const { message, manifest, chunks } = snapshotOf(2_000_000);
    const startedMs = systemClock.monotonicMs();
    one.transport.sendSnapshot(message, manifest, chunks);
    one.transport.send([heartbeat(1, 2, 1)]);
    await two.until(() => two.received.length === 1);
    assertEquals(two.events, []);
    await one.until(() => one.events.length > 0);
    assertEquals(one.events, [done(true)]);
    // All but the last chunk had to wait.
    assert(systemClock.monotonicMs() - startedMs > 400);
  },
);

Deno.test(
  "sendSnapshot() reports a failure if the peer is gone for good",
  unchecked,
  async () => {
    await using one = await RaftPeer.start(1);
    one.transport.setPeers(new Map([[2, "http://127.0.0.1:1"]]));
    const { message, manifest, chunks, begun } = snapshotOf(1_000);
    one.transport.sendSnapshot(message, manifest, chunks);
    await one.until(() => one.count("snapshotDone") > 0);
    assertEquals(one.events.filter(({ kind }) => kind === "snapshotDone"), [
      done(false),
    ]);
    assertEquals(begun, []);
    one.transport.sendSnapshot(
      { ...message, to: 9 },
      manifest,
      chunks,
    );
    await one.until(() => one.count("snapshotDone") > 1);
    assert(
      one.events.some((each) =>
        each.kind === "snapshotDone" && each.node === 9
      ),
    );
  },
);

Deno.test(
  "sendSnapshot() fails at once if its own chunks cannot be read",
  unchecked,
  async () => {
    await using one = await RaftPeer.start(1);
    await using two = await RaftPeer.start(2);
    one.transport.setPeers(new Map([[2, two.url]]));
    const { message, manifest, data } = snapshotOf(1_000_000);
    let reads = 0;
    one.transport.sendSnapshot(message, manifest, async function* (from) {
      reads++;
      yield* data.slice(from, 2);
      await Promise.resolve();
      throw new Error("the disk is damaged");
    });
    await one.until(() => one.events.length > 0);
    assertEquals(one.events, [done(false)]);
    assertEquals(reads, 1);
    assertEquals(two.events, []);
  },
);

Deno.test(
  "a snapshot whose chunks do not match its manifest is dropped",
  unchecked,
  async () => {
    await using one = await RaftPeer.start(1);
    await using two = await RaftPeer.start(2);
    one.transport.setPeers(new Map([[2, two.url]]));
    const { message, manifest, data } = snapshotOf(1_000_000);
    const begun: number[] = [];
    one.transport.sendSnapshot(message, manifest, async function* (from) {
      begun.push(from);
      for (const chunk of data.slice(from)) {
        await Promise.resolve();
        yield chunk.map((byte) => byte ^ 1);
      }
    });
    await one.until(() => one.events.length > 0);
    assertEquals(one.events, [done(false)]);
    assertEquals(begun.length, snapshotAttempts);
    assertEquals(two.events, []);
  },
);

Deno.test(
  "a later snapshot replaces an unfinished one",
  unchecked,
  async () => {
    await using one = await RaftPeer.start(1, {
      transport: { snapshotBytesPerSecond: 1_000_000 },
    });
    await using two = await RaftPeer.start(2);
    one.transport.setPeers(new Map([[2, two.url]]));
    const slow = snapshotOf(8_000_000);
    one.transport.sendSnapshot(slow.message, slow.manifest, slow.chunks);
    await two.until(() => two.admitted.some(({ stream }) => stream > 1));
    const later = snapshotOf(100_000, 20);
    one.transport.sendSnapshot(later.message, later.manifest, later.chunks);
    await two.until(() => two.events.length > 0);
    await one.until(() => one.events.length > 0);
    assertEquals(one.events, [done(true)]);
    assertEquals(two.events, [{
      kind: "snapshot",
      message: later.message,
      manifest: later.manifest,
    }]);
  },
);

Deno.test(
  "a node accepts one snapshot at a time, from the leader with the higher term",
  unchecked,
  async () => {
    const rate = { transport: { snapshotBytesPerSecond: 1_000_000 } };
    await using one = await RaftPeer.start(1, rate);
    await using three = await RaftPeer.start(3, rate);
    await using two = await RaftPeer.start(2);
    one.transport.setPeers(new Map([[2, two.url]]));
    three.transport.setPeers(new Map([[2, two.url]]));
    const old = snapshotOf(8_000_000);
    one.transport.sendSnapshot(old.message, old.manifest, old.chunks);
    await two.until(() => two.admitted.some(({ stream }) => stream > 1));

    const same = snapshotOf(100_000, 20);
    const fromThree = { ...same.message, from: 3 };
    three.transport.sendSnapshot(fromThree, same.manifest, same.chunks);
    await three.until(() => three.events.length > 0);
    assertEquals(three.events, [done(false)]);

    const later = { ...fromThree, term: 4 };
    three.transport.sendSnapshot(later, same.manifest, same.chunks);
    await three.until(() => three.events.length > 1);
    assertEquals(three.events[1], done(true));
    assertEquals(two.events, [{
      kind: "snapshot",
      message: later,
      manifest: same.manifest,
    }]);
  },
);

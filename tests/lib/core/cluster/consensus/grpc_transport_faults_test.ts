/**
 * Failing nodes and networks. No leak checks in this file: when grpc-js gives up an attempt to connect, its
 * timers keep running. They do not keep the process alive.
 */
import { assert, assertEquals } from "@std/assert";
import { systemClock } from "../../../../../lib/base/clock.ts";
import {
  peerDialTimeoutMs,
  PeerLink,
  redialPolicy,
} from "../../../../../lib/core/cluster/consensus/peer_link.ts";
import {
  append,
  heartbeat,
} from "../../../../fixtures/consensus/raft_messages.ts";
import { RaftPeer } from "../../../../fixtures/consensus/raft_peer.ts";
import { TcpProxy } from "../../../../fixtures/net/tcp_proxy.ts";
import { until } from "../../../../fixtures/time/until.ts";

const unchecked = { sanitizeOps: false, sanitizeResources: false };

const portOf = (url: string): number => Number(new URL(url).port);

/** Sends a heartbeat from 1 to 2 until it arrives, and repeats it after each reported loss. */
async function deliver(
  one: RaftPeer,
  two: RaftPeer,
  commit: number,
): Promise<void> {
  const arrived = (): boolean => two.received.at(-1)?.commit === commit;
  while (!arrived()) {
    const lost = one.count("unreachable");
    one.transport.send([heartbeat(1, 2, commit)]);
    await Promise.race([
      two.until(arrived),
      one.until(() => one.count("unreachable") > lost),
    ]);
  }
}

/** Opens a stream from node 1 to node 2 through a proxy. */
async function connected(
  proxy: TcpProxy,
  one: RaftPeer,
  two: RaftPeer,
): Promise<void> {
  one.transport.setPeers(new Map([[2, proxy.url]]));
  one.transport.send([heartbeat(1, 2, 1)]);
  await two.until(() => two.received.length === 1);
}

Deno.test(
  "a cut connection is reported at once and replaced",
  unchecked,
  async () => {
    await using one = await RaftPeer.start(1);
    await using two = await RaftPeer.start(2);
    await using proxy = new TcpProxy(portOf(two.url));
    await connected(proxy, one, two);
    for (let round = 2; round < 6; round++) {
      const count = one.events.length;
      proxy.cut();
      await one.until(() => one.events.length > count);
      assertEquals(one.events.at(-1), {
        kind: "unreachable",
        node: 2,
        broken: true,
      });
      await two.until(() => two.admitted.length === round);
      one.transport.send([heartbeat(1, 2, round)]);
      await two.until(() => two.received.at(-1)?.commit === round);
    }
    const streams = two.admitted.map(({ stream }) => stream);
    assertEquals(streams, streams.toSorted((a, b) => a - b));
  },
);

Deno.test(
  "messages to an unreachable peer are dropped and reported",
  unchecked,
  async () => {
    await using one = await RaftPeer.start(1);
    one.transport.setPeers(new Map([[2, "http://127.0.0.1:1"]]));
    one.transport.send([heartbeat(1, 2, 1)]);
    await one.until(() => one.count("unreachable") > 0);
    const count = one.events.length;
    one.transport.send([heartbeat(1, 2, 2), heartbeat(1, 2, 3)]);
    await one.until(() => one.events.length > count);
    assert(
      one.events.every((each) => each.kind === "unreachable" && each.broken),
    );
  },
);

Deno.test(
  "a half-open connection is detected within its time limit",
  unchecked,
  async () => {
    await using one = await RaftPeer.start(1, {
      transport: { peerDeadMs: 300 },
    });
    await using two = await RaftPeer.start(2);
    await using proxy = new TcpProxy(portOf(two.url));
    await connected(proxy, one, two);
    proxy.hold();
    const heldMs = systemClock.monotonicMs();
    await one.until(() => one.count("unreachable") > 0);
    const foundMs = systemClock.monotonicMs() - heldMs;
    assert(foundMs < 5_000, `after ${foundMs} ms`);
    proxy.release();
    await two.until(() => two.admitted.length > 1);
    one.transport.send([heartbeat(1, 2, 2)]);
    await two.until(() => two.received.at(-1)?.commit === 2);
  },
);

Deno.test(
  "delayed frames of an old stream are dropped once a new one has begun",
  unchecked,
  async () => {
    await using one = await RaftPeer.start(1, {
      transport: { peerDeadMs: 200 },
    });
    await using two = await RaftPeer.start(2);
    await using slow = new TcpProxy(portOf(two.url));
    await connected(slow, one, two);
    slow.hold();
    for (let i = 0; i < 50; i++) one.transport.send([append(1, 2, i, 1, 100)]);
    await one.until(() => one.count("unreachable") > 0);
    one.transport.setPeers(new Map([[2, two.url]]));
    await deliver(one, two, 2);
    slow.release();
    for (let commit = 3; commit < 20; commit++) {
      await deliver(one, two, commit);
    }
    assertEquals(two.received.filter(({ type }) => type === "MsgApp"), []);
  },
);

Deno.test(
  "a peer that makes contact is dialled at once, however long the backoff",
  unchecked,
  async () => {
    await using one = await RaftPeer.start(1);
    await using two = await RaftPeer.start(2);
    const { host } = new URL(two.url);
    await two[Symbol.asyncDispose]();
    const link = new PeerLink(
      { peer: 2, url: two.url, connect: {}, gate: one.gate },
      one,
      one.dialTime,
      { ...redialPolicy, initialBackoffMs: 1e9, maxBackoffMs: 1e9 },
    );
    one.gate.onAdmitted = () => link.connected();
    await one.until(() => one.count("unreachable") > 0);
    await using again = await RaftPeer.start(2, { address: host });
    again.transport.setPeers(new Map([[1, one.url]]));
    await again.until(() => again.admitted.some(({ stream }) => stream > 0));
    await link.close();
  },
);

Deno.test(
  "a peer that accepts connections but is silent gets no outdated message, and is dialled again on contact",
  unchecked,
  async () => {
    await using one = await RaftPeer.start(1);
    await using two = await RaftPeer.start(2);
    await using proxy = new TcpProxy(portOf(two.url));
    proxy.hold();
    one.transport.setPeers(new Map([[2, proxy.url]]));
    one.transport.send([heartbeat(1, 2, 1)]);
    // The first dial times out. The second one has more time, so it is late but still runs.
    for (const dials of [1, 2]) {
      await until(() => proxy.accepted === dials);
      const lost = one.count("unreachable");
      await one.dialTime.advance(peerDialTimeoutMs);
      await one.until(() => one.count("unreachable") > lost);
    }
    const { accepted } = proxy;
    two.transport.setPeers(new Map([[1, one.url]]));
    await until(() => proxy.accepted > accepted);
    // The peer has not answered at its address yet.
    assertEquals(one.admitted, []);
    proxy.release();
    await two.until(() => two.admitted.some(({ stream }) => stream > 0));
    one.transport.send([heartbeat(1, 2, 2)]);
    await two.until(() => two.received.length > 0);
    assertEquals(two.received, [heartbeat(1, 2, 2)]);
  },
);

Deno.test(
  "damaged bytes change nothing and end the stream",
  unchecked,
  async () => {
    await using one = await RaftPeer.start(1);
    await using two = await RaftPeer.start(2);
    await using proxy = new TcpProxy(portOf(two.url));
    await connected(proxy, one, two);
    const entry = new Uint8Array(5_000).fill(0xa5);
    let damaged = 0;
    proxy.tamper = (bytes) => {
      const at = bytes.indexOf(0xa5, 2_000);
      if (at < 0) return;
      bytes[at]! ^= 1;
      damaged++;
    };
    proxy.cut();
    await two.until(() => two.admitted.length === 2);
    one.transport.send([{
      ...append(1, 2, 1, 0, 0),
      entries: [{ term: 3, index: 2, type: "normal", data: entry }],
    }]);
    await two.until(() => two.admitted.length === 3);
    assert(damaged > 0);
    assertEquals(one.count("refused"), 0);
    assertEquals(two.received.length, 1);
  },
);

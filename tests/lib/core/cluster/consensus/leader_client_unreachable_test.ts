/**
 * Leaders that are gone. The reconnect timer of grpc-js outlives its channel, so this file has no leak
 * checks, like tests/lib/core/net/channel_reconnect_test.ts.
 */
import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { LeaderClient } from "../../../../../lib/core/cluster/consensus/leader_client.ts";
import type { Member } from "../../../../../lib/core/cluster/consensus/members.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";
import {
  offsetCommand,
  serveCluster,
} from "../../../../fixtures/consensus/cluster_server.ts";
import type { Served } from "../../../../fixtures/net/served.ts";
import { StateCluster } from "../../../../fixtures/state/state_cluster.ts";

const { signal } = new AbortController();
const quick = { reconnectBackoffMs: 50, connectTimeoutMs: 300 };
const unchecked = { sanitizeOps: false, sanitizeResources: false };

function member(id: number, { url }: { readonly url: string }): Member {
  return { id, address: url, removed: false };
}

Deno.test(
  "propose() dials the new address when the leader has changed",
  unchecked,
  async () => {
    await using cluster = await StateCluster.start(1);
    await using client = new LeaderClient(quick);
    const propose = (server: Served, offset: bigint): Promise<unknown> =>
      client.propose(
        member(1, server),
        crypto.getRandomValues(new Uint8Array(16)),
        offsetCommand(offset),
        signal,
      );
    {
      await using first = await serveCluster(cluster, 1);
      await propose(first, 1n);
    }
    await using second = await serveCluster(cluster, 1);
    await propose(second, 2n);
    const { state } = cluster.node(1).replicated;
    assertEquals(state.offsets.get("s", 0)?.offset, 2n);
  },
);

Deno.test(
  "propose() to an unreachable leader fails with UNAVAILABLE, and the next call dials again",
  unchecked,
  async () => {
    await using cluster = await StateCluster.start(1);
    await using client = new LeaderClient(quick);
    const gone = await serveCluster(cluster, 1);
    await gone[Symbol.asyncDispose]();
    for (const attempt of [1, 2]) {
      const error = await rejection(
        client.propose(
          member(attempt, gone),
          new Uint8Array(16),
          offsetCommand(1n),
          signal,
        ),
        Code.Unavailable,
      );
      assert(error.message.includes("127.0.0.1"), error.message);
    }
    const { host } = new URL(gone.url);
    await using back = await serveCluster(cluster, 1, host);
    await client.propose(
      member(2, back),
      new Uint8Array(16),
      offsetCommand(1n),
      signal,
    );
  },
);

import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { CommandBatcher } from "../../../../../lib/core/cluster/consensus/command_batcher.ts";
import {
  commitOffsets,
  type OffsetCommit,
  type OffsetOutcome,
} from "../../../../../lib/core/cluster/consensus/offset_changes.ts";
import type { ReplicatedState } from "../../../../../lib/core/cluster/consensus/replicated_state.ts";
import { idCharsMax } from "../../../../../lib/core/cluster/state/rules.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";
import { StateCluster } from "../../../../fixtures/state/state_cluster.ts";

const { signal } = new AbortController();

function offsetBatcher(
  replicated: ReplicatedState,
): CommandBatcher<OffsetCommit, OffsetOutcome> {
  return new CommandBatcher((commits) => commitOffsets(replicated, commits));
}

Deno.test("add() returns the outcome of each change, whatever else is in the command", async () => {
  await using cluster = await StateCluster.start(1);
  const { replicated } = cluster.node(1);
  const batcher = offsetBatcher(replicated);
  const commits: [string, number, bigint, OffsetOutcome][] = [
    ["a", 0, 5n, "committed"],
    ["b", 0, 7n, "committed"],
    ["a", 0, 4n, "lower"],
    ["a", 1, 2n ** 64n - 1n, "committed"],
    ["b", 0, 7n, "committed"],
    ["b", 0, 6n, "lower"],
    ["a", 0, 6n, "committed"],
  ];
  const outcomes = await Promise.all(
    commits.map(([sourceId, partition, offset]) =>
      batcher.add({ sourceId, partition, offset }, signal)
    ),
  );
  assertEquals(outcomes, commits.map(([, , , expected]) => expected));
  const { offsets } = replicated.state;
  assertEquals(offsets.get("a", 0)?.offset, 6n);
  assertEquals(offsets.get("a", 1)?.offset, 2n ** 64n - 1n);
  assertEquals(offsets.get("b", 0)?.offset, 7n);
});

Deno.test("add() combines many changes into few commands", async () => {
  await using cluster = await StateCluster.start(3);
  const { replicated } = cluster.node(await cluster.follower());
  let commands = 0;
  const batcher = new CommandBatcher((commits: readonly OffsetCommit[]) => {
    commands++;
    return commitOffsets(replicated, commits);
  });
  const commits = Array.from({ length: 5_000 }, (_, at) =>
    batcher.add({
      sourceId: `s${at % 10}`,
      partition: at % 7,
      offset: BigInt(at),
    }, new AbortController().signal));
  await Promise.all(commits);
  assert(commands <= 3, `${commands} commands`);
});

Deno.test("add() of an invalid change fails without the others", async () => {
  await using cluster = await StateCluster.start(1);
  const batcher = offsetBatcher(cluster.node(1).replicated);
  const commit = (sourceId: string): Promise<OffsetOutcome> =>
    batcher.add({ sourceId, partition: 0, offset: 1n }, signal);
  const first = commit("first");
  const refused = rejection(
    commit("x".repeat(idCharsMax + 1)),
    Code.InvalidArgument,
  );
  const others = ["a", "b"].map(commit);
  const all = await Promise.all([first, ...others]);
  assertEquals(new Set(all), new Set<OffsetOutcome>(["committed"]));
  const error = await refused;
  assertEquals(error.details[0]?.field, "source_id");
});

Deno.test("add() ends when its signal aborts", async () => {
  await using cluster = await StateCluster.start(3);
  const leader = await cluster.raft.leader();
  const batcher = offsetBatcher(cluster.node(leader).replicated);
  cluster.raft.isolate(leader);
  const end = new AbortController();
  const waiting = batcher.add(
    { sourceId: "a", partition: 0, offset: 1n },
    end.signal,
  );
  end.abort();
  await rejection(waiting, Code.Canceled);
});

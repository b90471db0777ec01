/**
 * Routers of two versions in one cluster. No command may be written that one of them would apply
 * differently. Each node has a machine that knows commands up to a level. Node 1 leads.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import { MemberLevels } from "../../../../../lib/core/cluster/consensus/command_level.ts";
import type { ConsensusOptions } from "../../../../../lib/core/cluster/consensus/settings.ts";
import { knownPeersMax } from "../../../../../lib/core/cluster/limits.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";
import { ListMachine } from "../../../../fixtures/consensus/list_machine.ts";
import {
  MetadataCluster,
  steadyLead,
  until,
} from "../../../../fixtures/consensus/metadata_cluster.ts";

const command = new TextEncoder().encode("new");
/** A kind of command that was added with level 1. */
const newKind = { levels: { full: 1, least: 1 } };
/** A command with an optional field that was added with level 1. */
const newField = { levels: { full: 1, least: 0 } };

type Cluster = MetadataCluster<string, ListMachine>;

/** Nodes that know commands up to these levels. Each has met the others. */
async function clusterOf(
  levels: readonly number[],
  consensus: ConsensusOptions = steadyLead,
): Promise<{ cluster: Cluster; levels: number[] }> {
  const known = [...levels];
  const cluster: Cluster = await MetadataCluster.start(
    levels.length,
    (id) => new ListMachine(known[id - 1]),
    consensus,
  );
  await cluster.leader();
  return { cluster, levels: known };
}

function isOpenAt(cluster: Cluster, id: number): boolean {
  return cluster.metadata(id).levels.levelOpen === 1;
}

/** Stops a node and restarts it with another version. */
async function update(
  { cluster, levels }: Awaited<ReturnType<typeof clusterOf>>,
  id: number,
  level: number,
): Promise<void> {
  await cluster.crash(id);
  levels[id - 1] = level;
  await cluster.boot(id);
}

Deno.test("a new kind of command is refused until every member knows it, and the error names the old members", async () => {
  const world = await clusterOf([1, 0, 0]);
  await using cluster = world.cluster;
  const leader = cluster.metadata(1);
  const refusal = async () =>
    (await rejection(
      leader.propose(command, newKind),
      Code.FailedPrecondition,
    )).message;
  assertMatch(await refusal(), /node 2, node 3 must be updated/);
  await update(world, 2, 1);
  while (!/ node 3 must be updated/.test(await refusal()));
  await update(world, 3, 1);
  await until(() => isOpenAt(cluster, 1));
  await leader.propose(command, newKind);
  await until(() => cluster.ids.every((id) => cluster.machine(id).list.length));
});

Deno.test("a new kind of command is also refused through a follower, and by a leader of level 0", async () => {
  for (const levels of [[1, 1, 0], [0, 1, 1]]) {
    const { cluster } = await clusterOf(levels);
    await using _ = cluster;
    await cluster.metadata(2).propose(command);
    const error = await rejection(
      cluster.metadata(2).propose(command, newKind),
      Code.FailedPrecondition,
    );
    assertMatch(error.message, /node [13] must be updated/);
  }
});

Deno.test("a new field is left out until every member knows it", async () => {
  const world = await clusterOf([1, 1, 0]);
  await using cluster = world.cluster;
  await cluster.metadata(2).propose(command, newField);
  await until(() => cluster.machine(3).list.length === 1);
  assertEquals(cluster.machine(1).applied.map(({ level }) => level), [0]);
  await update(world, 3, 1);
  await until(() => isOpenAt(cluster, 1));
  await cluster.metadata(2).propose(command, newField);
  assertEquals(cluster.machine(1).applied.map(({ level }) => level), [0, 1]);
});

Deno.test("the level of a member still counts while it is down, and under another leader", async () => {
  const { cluster } = await clusterOf([1, 1, 1]);
  await using _ = cluster;
  await cluster.metadata(1).propose(command);
  await until(() => isOpenAt(cluster, 2));
  await cluster.crash(3);
  await cluster.metadata(1).transferLeader(2, 5_000);
  await cluster.metadata(2).propose(command, newKind);
});

Deno.test("a member with an unknown level blocks new commands until the log contains one of them", async () => {
  for (const isWritten of [false, true]) {
    const { cluster } = await clusterOf([1, 1, 1], {});
    await using _ = cluster;
    if (isWritten) {
      await until(() => cluster.ids.every((id) => isOpenAt(cluster, id)));
      await cluster.metadata(1).propose(command, newKind);
    }
    for (const id of [1, 2, 3]) await cluster.crash(id);
    for (const id of [1, 2]) await cluster.boot(id);
    // Two nodes can split their votes for longer than a request waits.
    await cluster.leader();
    const proposed = cluster.metadata(1).propose(command, newKind);
    if (isWritten) await proposed;
    else {
      const error = await rejection(proposed, Code.FailedPrecondition);
      assertMatch(error.message, /node 3 must be started, or removed/);
    }
  }
});

Deno.test("a learner of level 0 also blocks new commands", async () => {
  const { cluster, levels } = await clusterOf([1]);
  await using _ = cluster;
  levels.push(0);
  await cluster.metadata(1).changeMembership(
    [{ type: "addLearner", nodeId: 2 }],
    "http://node-2:1",
  );
  await cluster.boot(2);
  await rejection(
    cluster.metadata(1).propose(command, newKind),
    Code.FailedPrecondition,
  );
});

Deno.test("a node of level 0 that joins after a new command stops with the reason", async () => {
  const world = await clusterOf([1, 1, 1]);
  await using cluster = world.cluster;
  await until(() => isOpenAt(cluster, 1));
  await cluster.crash(3);
  await cluster.metadata(1).propose(command, newKind);
  world.levels[2] = 0;
  await cluster.boot(3);
  const reason = await cluster.node(3).failed;
  assertMatch(reason.message, /node 3: its version is too old/);
});

Deno.test("a single router writes new commands at once, and a version of level 0 then refuses its log", async () => {
  const world = await clusterOf([1]);
  await using cluster = world.cluster;
  await cluster.metadata(1).propose(command, newKind);
  await cluster.crash(1);
  world.levels[0] = 0;
  await cluster.boot(1);
  const reason = await cluster.node(1).failed;
  assertMatch(reason.message, /a later version of the router wrote it/);
});

Deno.test("a silent member counts as having the floor, and each command is written at it", async () => {
  await using cluster = await MetadataCluster.start(
    3,
    () => new ListMachine(2, 1),
  );
  for (const id of [1, 2, 3]) await cluster.crash(id);
  for (const id of [1, 2]) await cluster.boot(id);
  await cluster.leader();
  for (const options of [{}, newField, newKind]) {
    await cluster.metadata(1).propose(command, options);
  }
  assertEquals(cluster.machine(1).applied.map(({ level }) => level), [1, 1, 1]);
  const { message } = await rejection(
    cluster.metadata(1).propose(command, { levels: { full: 2, least: 2 } }),
    Code.FailedPrecondition,
  );
  assertMatch(message, /node 3 must be started, or removed/);
});

Deno.test("MemberLevels forgets the member that it has not heard from for longest", () => {
  const levels = new MemberLevels(1, 2);
  for (let id = 2; id < knownPeersMax + 3; id++) levels.learn(id, 1);
  assertEquals([1, 2, 3].map((id) => levels.of(id)), [2, undefined, 1]);
  assertEquals([levels.common([1, 3]), levels.common([2, 3])], [1, 0]);
});

/** What only one router has. The state and the store are real, and the test chooses the members. */
import { assertEquals, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import type { Member } from "../../../../lib/core/cluster/consensus/members.ts";
import type { ReplicatedState } from "../../../../lib/core/cluster/consensus/replicated_state.ts";
import { hostedStages } from "../../../../lib/pipelines/plan/hosted_stages.ts";
import { storedPlan } from "../../../../lib/pipelines/plan/stored_plan.ts";
import { openGaps } from "../../../../lib/router/hosting/stages/open_gaps.ts";
import type { ConnectorHost } from "../../../../lib/router/hosting/stages/remote_driver.ts";
import { ReplicatedGaps } from "../../../../lib/router/hosting/stages/replicated_gaps.ts";
import { LetterCounts } from "../../../../lib/router/dead_letters/letter_counts.ts";
import { LetterUsage } from "../../../../lib/core/dead_letters/letter_usage.ts";
import { keptBy } from "../../../../lib/router/members/kept.ts";
import type { PlacedStage } from "../../../../lib/router/hosting/placement/stage_places.ts";
import { WrittenFiles } from "../../../../lib/router/hosting/placement/written_files.ts";
import { StageType } from "../../../../proto/messages/router.ts";
import { configCodec } from "../../../../proto/shared_codecs.ts";
import { StateCluster } from "../../../fixtures/state/state_cluster.ts";

const identity = { clusterId: "c", nodeId: 2 };

function file(path: string): { name: string; options: string } {
  return { name: "file", options: JSON.stringify({ path }) };
}

/** Router 2 of three. */
async function start() {
  const cluster = await StateCluster.start(1);
  const real = cluster.node(1).replicated, { state } = real;
  const members: Member[] = [1, 2, 3]
    .map((id) => ({ id, address: `${id}`, removed: false }));
  /** A late write times out, and is committed before the next one. */
  const writes = { areLate: false, late: async () => {} };
  const replicated = {
    state,
    metadata: {
      members,
      role: { role: "follower" },
      isRemoved: (id: number) => members[id - 1]?.removed,
    },
    upToDate: () => real.upToDate(),
    async change(...[action, command]: Parameters<ReplicatedState["change"]>) {
      await writes.late();
      writes.late = async () => {};
      if (!writes.areLate) return await real.change(action, command);
      writes.late = async () => void await real.change(action, command);
      throw new ConveyorError(Code.DeadlineExceeded, "no answer");
    },
    timeoutMs: (ms: number) => ms,
  } as unknown as ReplicatedState;
  const host = { nodeId: 2, peers: { live: [] } } as unknown as ConnectorHost;
  const written = new WrittenFiles(replicated, "c", host);
  const usage = new LetterUsage();
  /** Each call is a start of the router, on a store that opens with `stamp`. */
  const countsFrom = (firstStamp: string, stamp = firstStamp, nodeId = 2) =>
    new LetterCounts({
      identity: { ...identity, nodeId },
      replicated,
      written,
      gaps: new ReplicatedGaps(replicated),
      letters: {
        storeId: "s",
        firstStamp,
        stamp,
        usage,
        get count() {
          return usage.of().count;
        },
      },
    });
  return {
    members,
    writes,
    usage,
    counts: countsFrom("01"),
    countsFrom,
    written,
    kept: (id: number) => keptBy({ replicated, store: { identity } }, id),
    gaps: () => openGaps(state).map(({ gaps }) => gaps.latest[0]!.what),
    /** Resolves with the sink and the connector for dead letters. */
    async create(id: string, home: number[], routers: number[] = []) {
      const config = configCodec.encode({
        id,
        deadLetter: { connector: file("failed/a.jsonl") },
        stages: [
          {
            id: "in",
            stageType: StageType.Source,
            serviceSelector: { serviceName: "s" },
          },
          {
            id: "out",
            stageType: StageType.Sink,
            connector: file("out/a.jsonl"),
            routers,
          },
        ],
        edges: [{ fromStage: "in", toStage: "out" }],
      });
      const homes = { stages: [{ stageId: "out", nodeIds: home }] };
      await real.change("", {
        createPipeline: { pipelineId: id, config, homes },
      });
      return hostedStages(storedPlan(state.pipelines.get(id)!))
        .map((stage) => ({ stage }) as PlacedStage);
    },
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  };
}

Deno.test("keptBy() knows an announced dead letter, also if an older report is committed late", async () => {
  await using router = await start();
  const { usage, counts, writes, kept } = router;
  assertEquals(kept(2), undefined);
  usage.add("orders", 1);
  await counts.announce(new Set(["orders"]));
  assertEquals([kept(2), kept(3)], ["1 dead letter of orders", undefined]);

  usage.remove("orders", 1);
  writes.areLate = true;
  await assertRejects(() => counts.report());
  writes.areLate = false;
  usage.add("orders", 1);
  await counts.announce(new Set(["orders"]));
  await writes.late();
  assertEquals(kept(2), "1 dead letter of orders");

  for (const id of "abcd") usage.add(id, 1);
  await counts.report();
  assertEquals(
    kept(2),
    "1 dead letter of orders, 1 dead letter of a, 1 dead letter of b, and 2 more",
  );
});

Deno.test("keptBy() names files for the last router of their home, and for a named router and its successor", async () => {
  await using router = await start();
  const { members, kept, create } = router;
  await create("shared", [1, 2]);
  await create("named", [], [3]);
  const of = (id: string) => `the files of stage out of pipeline ${id}`;
  assertEquals([1, 2, 3].map(kept), [undefined, undefined, of("named")]);
  for (const at of [0, 2]) members[at] = { ...members[at]!, removed: true };
  members.push({ id: 4, address: "3", removed: false });
  assertEquals([2, 4].map(kept), [of("shared"), of("named")]);
});

Deno.test("written files keep their router, and only they are a gap after its removal", async () => {
  await using router = await start();
  const { members, written, writes, counts, kept, gaps } = router;
  await router.create("idle", [1, 2]);
  const [, letters] = await router.create("busy", [1]);
  writes.areLate = true;
  await assertRejects(() => written.beforeWrite(letters!)!);
  Object.assign(writes, { areLate: false, late: async () => {} });
  await written.beforeWrite(letters!);
  assertEquals(written.beforeWrite(letters!), undefined);
  assertEquals(kept(2), "the files of stage dead_letter of pipeline busy");
  await counts.reportRemoved();
  assertEquals(gaps(), []);
  members[1] = { ...members[1]!, removed: true };
  await counts.reportRemoved();
  assertEquals(gaps(), [
    'Router 2 was removed with the files that it wrote into "failed"',
  ]);
});

Deno.test("an older copy of the store is a gap, and a restart is none", async () => {
  await using router = await start();
  const { usage, countsFrom, gaps } = router;
  await router.create("orders", [1]);
  usage.add("orders", 1);
  await countsFrom("01", "05").report();
  const restarted = countsFrom("06", "09");
  await restarted.report();
  usage.add("orders", 1);
  await restarted.report();
  assertEquals(gaps(), []);
  await countsFrom("09").report();
  assertEquals(gaps(), [
    "Router 2 has only an older copy of the file with 2 dead letters",
  ]);
});

Deno.test("a removed router that returns closes its gap, but not with an older copy of the store", async () => {
  await using router = await start();
  const { members, usage, counts, countsFrom, gaps } = router;
  const gapsAfterRun = async (nodeId: number, stamp: string) => {
    const returned = countsFrom(stamp, stamp, nodeId);
    returned.start();
    await returned.close();
    return gaps();
  };
  await router.create("orders", [1]);
  usage.add("orders", 1);
  await countsFrom("01", "05").report();
  members[1] = { ...members[1]!, removed: true };
  await counts.reportRemoved();
  const lost = ["Router 2 was removed with 1 dead letter"];
  assertEquals(await gapsAfterRun(4, "05"), lost);
  assertEquals(await gapsAfterRun(4, "06"), lost);
  assertEquals(await gapsAfterRun(5, "06"), []);
});

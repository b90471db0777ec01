/** A source keeps its room beside stuck pipelines. Each test checks one rule. */
import { assert, assertEquals, assertMatch, assertThrows } from "@std/assert";
import { roomFindings } from "../../../../lib/router/problems/room_finder.ts";
import { ErrorPolicy } from "../../../../proto/messages/router.ts";
import { batches } from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import { Team, type TeamShape } from "../../../fixtures/flow/neighbourhood.ts";
import { order } from "../../../fixtures/flow/world_source.ts";
import { recordMessage } from "../../../fixtures/wire/record_messages.ts";

const mib = 1024 * 1024;
const plain: TeamShape = { recordBytes: 4_000, batchRecords: 4 };
const embeds = { recordBytes: 20, batchRecords: 50, outputBytes: [2_000] };

function worldOf(): FlowWorld {
  return new FlowWorld({ bufferBytesMax: mib, creditWindowRecords: 2_000 });
}

/** Their sinks go down one after the other. */
function stuck(world: FlowWorld, count: number, shape = plain): Team[] {
  return Array.from({ length: count }, (_, at) => {
    const team = new Team(world, `team${at}`, shape);
    team.outage = "refuses";
    team.flood();
    world.time.pass(100);
    return team;
  });
}

function findings({ flow }: FlowWorld, kind: string): string[] {
  return [...roomFindings(flow.crowding)].filter((it) => it.kind === kind)
    .map(({ pipeline, detail }) => `${pipeline}: ${detail}`);
}

Deno.test("a source has a floor of several small batches if stuck sources hold the total", () => {
  const world = worldOf();
  stuck(world, 12);
  assert(world.flow.inFlight.bytes > mib);
  const shop = new Team(world, "shop", { recordBytes: 100, batchRecords: 1 });
  for (let n = 0; n < 20; n++) assert(shop.send());
  world.time.pass(100);
  shop.assertDelivered();
});

Deno.test("the outputs of a stuck pipeline stay within the share of its source", () => {
  const world = worldOf();
  stuck(world, 40, embeds);
  const { bytes } = world.flow.inFlight;
  assert(bytes < 1.75 * mib, `${bytes} bytes`);
});

Deno.test("an outage of an hour takes no more room than one of a minute", () => {
  const world = worldOf();
  stuck(world, 1, embeds);
  world.time.pass(60_000);
  const { bytes } = world.flow.inFlight;
  world.time.pass(3_600_000);
  assert(world.flow.inFlight.bytes < 1.05 * bytes);
  assert(bytes < 0.8 * mib, `${bytes} bytes`);
});

Deno.test("a transform that comes back before a dead sink makes only the outputs that have room", () => {
  const world = worldOf();
  // With a stated policy, the stage repeats its whole call.
  const stage = { onError: ErrorPolicy.Block };
  const team = new Team(world, "team", { ...embeds, stage });
  team.outage = "refuses";
  team.areTransformsDown = true;
  team.send();
  stuck(world, 8);
  const before = world.flow.inFlight.bytes;
  team.areTransformsDown = false;
  world.time.pass(30_000);
  const made = world.flow.inFlight.bytes - before;
  assert(made > 0 && made < mib / 64, `${made} bytes`);
  team.outage = undefined;
  world.time.pass(60_000);
  team.assertDelivered();
});

Deno.test("a bad record whose output exceeds the room becomes a dead letter", () => {
  const world = worldOf();
  stuck(world, 8);
  const shape = { recordBytes: 20, batchRecords: 10, outputBytes: [30_000] };
  const shop = new Team(world, "shop", shape);
  shop.bad.add(3);
  shop.send();
  world.time.pass(120_000);
  assertEquals([shop.stored.size, world.deadSequences], [9, [3]]);
});

Deno.test("a queue takes only a part of a small total", () => {
  const world = worldOf();
  const stage = { parallelism: 1, ...batches(10, 0) };
  const team = new Team(world, "team", { ...embeds, stage });
  team.outage = "refuses";
  for (let n = 0; n < 10; n++) team.send();
  world.time.pass(1_000);
  const { bytes } = world.flow.inFlight;
  assert(bytes < 0.4 * mib, `${bytes} bytes`);
});

Deno.test("first calls that begin together share the room for their outputs", () => {
  const world = worldOf();
  const teams = Array.from(
    { length: 40 },
    (_, at) => new Team(world, `team${at}`, embeds),
  );
  for (const team of teams) {
    team.outage = "refuses";
    team.send();
  }
  world.time.pass(2_000);
  const { bytes } = world.flow.inFlight;
  assert(bytes < 1.75 * mib, `${bytes} bytes`);
});

Deno.test("a source whose batches fill its share still makes outputs, in calls of many records", () => {
  const world = worldOf();
  const shape = { recordBytes: 1_000, batchRecords: 10, outputBytes: [1_000] };
  const shop = new Team(world, "shop", shape);
  while (shop.send());
  for (let n = 0; n < 100; n++, world.time.pass(1)) while (shop.send());
  const calls = world.callsOf("shop-0");
  assert(shop.stored.size > 50 * calls.length, `${calls.length} calls`);
});

Deno.test("a large record of the past stops no small one of an idle source", () => {
  const world = worldOf();
  const shop = new Team(world, "shop", { recordBytes: 100, batchRecords: 1 });
  shop.send(mib / 2);
  world.time.pass(100);
  stuck(world, 8);
  assert(shop.send());
  world.time.pass(100);
  shop.assertDelivered();
});

Deno.test("a large record that waits names the holders of the room, until it has room", () => {
  const world = worldOf(), teams = stuck(world, 8);
  const shop = new Team(world, "shop", { recordBytes: 100, batchRecords: 1 });
  shop.send(mib / 2);
  world.time.pass(5_000);
  assertEquals(findings(world, "source_starved"), [
    "shop: held by team0, team1, team2, team3, team4 and 3 more",
  ]);
  for (const team of teams) team.outage = undefined;
  world.time.pass(10_000);
  shop.assertDelivered();
  assertEquals(findings(world, "source_starved"), []);
});

Deno.test("a lower limit for each source leaves room for a large record, as the problem advises", () => {
  const world = new FlowWorld({
    bufferBytesMax: mib,
    sourceBytesMax: mib / 32,
  });
  stuck(world, 8);
  const shop = new Team(world, "shop", { recordBytes: 100, batchRecords: 1 });
  shop.send(mib / 2);
  world.time.pass(100);
  shop.assertDelivered();
});

Deno.test("a small batch may still wait if stuck sources have filled the room for waiting batches", () => {
  const world = worldOf();
  stuck(world, 8);
  // Only the memory limit of the process sets this bound.
  const { options } = world.flow.usedRuns[0]!.context;
  Object.assign(options, { waitingBytesMax: mib / 4 });
  const push = (sourceId: string, partition: number, bytes: number) => {
    const source = world.source(), payload = new Uint8Array(bytes);
    source.push([order(1, { sourceId, partition, payload })]);
    return source;
  };
  push("team0", 1, 0.3 * mib);
  assertThrows(() => push("team1", 1, 0.3 * mib), Error, "too many wait");
  const shop = new Team(world, "shop", plain);
  shop.send();
  const late = push("shop", 1, 10_000);
  assertEquals(late.session.waitingBatches.length, 1);
  world.time.pass(100);
  assertEquals([late.outcomes(), shop.stored.has("1/1")], [["Accepted"], true]);
});

Deno.test("a source stays starved if the server ends its waiting stream", () => {
  const world = worldOf();
  const teams = stuck(world, 8);
  new Team(world, "shop", plain);
  const source = world.source(), payload = new Uint8Array(0.6 * mib);
  source.push([order(1, { sourceId: "shop", payload })]);
  assertEquals(source.session.waitingBatches.length, 1);
  source.session.close();
  world.time.pass(5_000);
  assertMatch(findings(world, "source_starved").join(), /^shop: held by team/);
  for (const team of teams) team.outage = undefined;
  world.time.pass(45_000);
  assertEquals(findings(world, "source_starved"), []);
});

Deno.test("the room is reported as short before a healthy source has none", () => {
  const world = worldOf();
  const shop = new Team(world, "shop", plain);
  let isWarned = false;
  for (let count = 0; shop.send(); count++) {
    world.time.pass(100);
    if (shop.stored.size < shop.sent) break;
    isWarned = findings(world, "room_short").length > 0;
    assert(count > 20 || !isWarned, `a warning beside ${count} pipelines`);
    const team = new Team(world, `team${count}`, plain);
    team.outage = "hangs";
    team.flood();
  }
  assert(isWarned);
  assert(world.flow.inFlight.bytes < 2 * mib);
});

Deno.test("the replays of a stuck pipeline leave room for those of another", async () => {
  const world = worldOf();
  const [down, shop] = ["down", "shop"].map((id) => new Team(world, id, plain));
  down!.outage = "refuses";
  const replay = (pipelineId: string, n: number) =>
    world.flow.replayFirst([{
      letterId: `${pipelineId}${n}`,
      record: recordMessage.encode(order(n, { payload: new Uint8Array(9e3) })),
      lineage: 0,
      pipelineId,
      stageId: `${pipelineId}-sink`,
      attempts: 1,
      firstFailureMs: 0,
    }]);
  for (let n = 0; replay("down", n).length > 0; n++);
  const [outcome] = replay("shop", 1);
  world.time.pass(100);
  assertEquals([await outcome, shop!.stored.size], [{ kind: "settled" }, 1]);
});

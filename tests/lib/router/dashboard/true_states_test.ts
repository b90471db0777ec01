/** The states and rates that the page gets, for a real flow in virtual time. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import type { Reach } from "../../../../lib/core/net/access/reach.ts";
import { reachOf } from "../../../fixtures/net/team_tokens.ts";
import { WatchedFlow } from "../../../fixtures/routers/watched_flow.ts";

const readers = { archive: "orders", billing: "orders" };

async function pageOf(day: WatchedFlow, id: string, reach?: Reach) {
  const frame = await day.frame(`view=pipeline&pipeline=${id}`, reach);
  assert(frame.view.kind === "pipeline");
  return { ...frame, ...frame.view, open: frame.problems.open.rows };
}

for (const isPaused of [false, true]) {
  const holder = isPaused ? "a paused" : "another";
  Deno.test(`a pipeline says that ${holder} reader holds it up`, async () => {
    await using day = await WatchedFlow.start(readers);
    day.moods.set("billing", "down");
    day.push("orders", 3);
    if (isPaused) await day.setEnabled("billing", false);
    await day.pass(8_000);
    const { graph, open } = await pageOf(day, "archive");
    assertEquals([graph.severity, graph.activity], ["critical", "held up"]);
    assertEquals(open.map(({ kind }) => kind), ["source_held"]);
    assertStringIncludes(open[0]!.advice, '"conveyor problems billing"');

    const limited = await pageOf(day, "archive", reachOf("archive,orders"));
    assertEquals(limited.graph.activity, "held up");
    assertStringIncludes(limited.open[0]!.advice, "ask an operator");
    assert(!JSON.stringify(limited).includes("billing"));

    day.moods.clear();
    await day.pass(4_000);
    assertEquals((await pageOf(day, "archive")).open, []);
  });
}

Deno.test("two readers that are both stuck have one problem each", async () => {
  await using day = await WatchedFlow.start(readers);
  day.moods.set("archive", "down").set("billing", "down");
  day.push("orders", 3);
  await day.pass(20_000);
  const { rows } = (await day.frame("")).problems.open;
  assertEquals(rows.map(({ kind }) => kind), Array(2).fill("stage_waiting"));
});

Deno.test("a reader that waits for a silent sink of another is not idle", async () => {
  await using day = await WatchedFlow.start(readers);
  day.moods.set("billing", "hangs");
  day.push("orders", 3);
  await day.pass(24_000);
  const { graph, longWaitMs } = await pageOf(day, "archive");
  assertEquals(graph.activity, "waiting");
  assert(longWaitMs >= 20_000);
});

Deno.test("a registered service that gives no answer is in trouble", async () => {
  await using day = await WatchedFlow.start(readers);
  for (const name of Object.keys(readers)) await day.register(name);
  const healthOfSinks = async () => {
    const { view } = await day.frame("view=services");
    assert(view.kind === "services");
    return view.services.rows.filter(({ type }) => type === "sink")
      .map(({ name, health }) => `${name}: ${health}`);
  };
  day.moods.set("billing", "is silent");
  day.push("orders", 3);
  await day.pass(70_000);
  assertEquals(await healthOfSinks(), [
    "billing: in trouble",
    "archive: healthy",
  ]);
  await day.pass(40_000);
  assertEquals(day.written("billing"), 3);
  assertEquals(await healthOfSinks(), ["archive: healthy", "billing: healthy"]);
});

Deno.test("a paused pipeline counts the pushes that it rejects", async () => {
  await using day = await WatchedFlow.start({ archive: "orders" });
  await day.setEnabled("archive", false);
  day.push("orders", 3);
  await day.pass(10_000);
  const { graph, open } = await pageOf(day, "archive");
  assertEquals(graph.rejected, 30);
  assertEquals(open.map(({ kind }) => kind), ["pushed_while_paused"]);
  assertStringIncludes(open[0]!.advice, '"conveyor enable archive"');

  await day.setEnabled("archive", true);
  await day.pass(2_000);
  const after = await pageOf(day, "archive");
  assertEquals([after.graph.rejected, after.open], [0, []]);
  assertEquals(day.written("archive"), 3);
});

Deno.test("a source that no pipeline reads is a problem of its team", async () => {
  await using day = await WatchedFlow.start({ archive: "orders" });
  day.push("odrers", 3);
  await day.pass(10_000);
  const textsFor = async (reach?: Reach) =>
    (await day.frame("", reach)).problems.open.rows.map(({ text }) => text);
  const text = 'No pipeline reads source "odrers", so its records are rejected';
  assertEquals(await textsFor(), [text]);
  assertEquals(await textsFor(reachOf("o*")), [text]);
  assertEquals(await textsFor(reachOf("archive,orders")), []);

  for (let n = 0; n < 30; n++) day.push(`invented-${n}`, 1);
  await day.pass(10_000);
  assertEquals((await textsFor()).length, 10);
});

Deno.test("a resume reports no records", async () => {
  await using day = await WatchedFlow.start({ archive: "orders" });
  day.push("orders", 200);
  await day.pass(1_000);
  await day.setEnabled("archive", false);
  await day.pass(11_000);
  await day.setEnabled("archive", true);
  for (let survey = 0; survey < 5; survey++) {
    await day.pass(2_000);
    assertEquals((await pageOf(day, "archive")).graph.rate, 0);
  }
  const { trend, graph } = await pageOf(day, "archive");
  assertEquals(trend.points.map(({ rate }) => rate), [20, 0]);
  assertEquals(graph.written, 200);
});

Deno.test("the records of a source count once, also for a limited login", async () => {
  await using day = await WatchedFlow.start({ ...readers, visits: "clicks" });
  for (let second = 0; second < 10; second++) {
    day.push("orders", 20);
    day.push("clicks", 1);
    await day.pass(1_000);
  }
  const logins = [[undefined, 21], [reachOf("archive,billing"), 20]] as const;
  for (const [reach, rate] of logins) {
    const { view } = await day.frame("", reach);
    assert(view.kind === "overview");
    const { now, points } = view.trend;
    assertEquals([now.rate, points[0]!.rate], [rate, rate]);
  }
});

Deno.test("one record every 5 s flows at 0.2 a second", async () => {
  await using day = await WatchedFlow.start({ archive: "orders" });
  for (let second = 0; second < 60; second++) {
    if (second % 5 === 0) day.push("orders", 1);
    await day.pass(1_000);
    if (second < 12) continue;
    const { rate, activity } = (await pageOf(day, "archive")).graph;
    assertEquals([rate.toFixed(1), activity], ["0.2", "flowing"]);
  }
  await day.pass(12_000);
  assertEquals((await pageOf(day, "archive")).graph.activity, "idle");
});

/** Pushes this many records in each second. */
async function feed(day: WatchedFlow, perSecond: number, seconds: number) {
  for (let second = 0; second < seconds; second++) {
    day.push("orders", perSecond);
    await day.pass(1_000);
  }
}

async function figuresOf(day: WatchedFlow) {
  const { activity, rate, edges } = (await pageOf(day, "archive")).graph;
  return [activity, rate, edges[0]!.rate];
}

async function healthOf(day: WatchedFlow): Promise<Record<string, string>> {
  const { view } = await day.frame("view=services");
  assert(view.kind === "services");
  const sinks = view.services.rows.filter(({ type }) => type === "sink");
  return Object.fromEntries(sinks.map(({ id, health }) => [id, health]));
}

for (const mood of ["down", "hangs"] as const) {
  Deno.test(`a pipeline that takes records waits for its sink (${mood})`, async () => {
    await using day = await WatchedFlow.start({ archive: "orders" });
    day.moods.set("archive", mood);
    for (let survey = 0; survey < 8; survey++) {
      await feed(day, 8, 2);
      assertEquals(await figuresOf(day), ["waiting", 0, 0]);
    }
  });
}

Deno.test("a replay flows", async () => {
  await using day = await WatchedFlow.start({ archive: "orders" });
  day.moods.set("archive", "refuses");
  await feed(day, 50, 1);
  await day.pass(21_000);
  day.moods.clear();
  day.replay("archive");
  await day.pass(4_000);
  assertEquals(day.written("archive"), 50);
  assertEquals(await figuresOf(day), ["flowing", 5, 5]);
  await day.pass(12_000);
  assertEquals(await figuresOf(day), ["idle", 0, 0]);
});

Deno.test("the rate after a pause is that of the producer", async () => {
  await using day = await WatchedFlow.start({ archive: "orders" });
  await feed(day, 8, 20);
  await day.setEnabled("archive", false);
  await day.pass(40_000);
  await day.setEnabled("archive", true);
  await feed(day, 8, 10);
  assertEquals(await figuresOf(day), ["flowing", 8, 8]);
  assertEquals((await day.frame("")).rateWindowMs, 10_000);
  await day.pass(12_000);
  assertEquals(await figuresOf(day), ["idle", 0, 0]);
});

Deno.test("a search has the figures of the pipelines that it finds", async () => {
  await using day = await WatchedFlow.start({
    archive: "orders",
    visits: "clicks",
  });
  day.moods.set("archive", "down");
  await feed(day, 8, 2);
  const waitingIn = async (search: string) => {
    const { view } = await day.frame(search);
    assert(view.kind === "overview");
    return view.trend.now.waiting;
  };
  assertEquals(await waitingIn("find=visits"), 0);
  assertEquals(await waitingIn("find=archive"), 16);
});

Deno.test("a service that refuses each record is in trouble until one passes", async () => {
  await using day = await WatchedFlow.start({ archive: "orders" });
  await day.register("archive");
  day.moods.set("archive", "refuses");
  await feed(day, 1, 1);
  await day.pass(1_000);
  assertEquals(await healthOf(day), { "archive-1": "healthy" });
  await feed(day, 8, 4);
  assertEquals(await healthOf(day), { "archive-1": "in trouble" });
  const { stages } = (await pageOf(day, "archive")).graph;
  assertStringIncludes(stages[1]!.failure, "INVALID_ARGUMENT");

  await day.pass(62_000);
  assertEquals(await healthOf(day), { "archive-1": "unknown" });
  assertEquals((await pageOf(day, "archive")).graph.stages[1]!.failure, "");
  day.moods.clear();
  await feed(day, 1, 2);
  assertEquals(await healthOf(day), { "archive-1": "healthy" });
});

Deno.test("of two replicas, only the unavailable one is in trouble", async () => {
  await using day = await WatchedFlow.start({ archive: "orders" });
  await day.register("archive");
  await day.addReplica("archive");
  day.moods.set("archive-2", "down");
  for (let survey = 0; survey < 40; survey++) {
    await feed(day, 8, 2);
    assertEquals(await healthOf(day), {
      "archive-1": "healthy",
      "archive-2": "in trouble",
    });
  }
  day.moods.clear();
  await feed(day, 8, 60);
  assertEquals((await healthOf(day))["archive-2"], "healthy");
});

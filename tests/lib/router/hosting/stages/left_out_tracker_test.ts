/** When the problem of left-out data ends, over a real state in virtual time. */
import { assertEquals, assertMatch } from "@std/assert";
import { nextTurn } from "../../../../../lib/base/pause.ts";
import type { LeftOutData } from "../../../../../lib/base/problem.ts";
import { LeftOutTracker } from "../../../../../lib/router/hosting/stages/left_out_tracker.ts";
import { NotedMachine } from "../../../../fixtures/state/noted_machine.ts";

const stage = { pipelineId: "orders", stageId: "in" };
const dayMinutes = 24 * 60;

class Router {
  readonly leftOutTracker: LeftOutTracker;

  constructor(readonly cluster = new NotedMachine()) {
    this.leftOutTracker = new LeftOutTracker(cluster.clock, cluster.notes());
  }

  note(
    kind: LeftOutData["kind"],
    more: Partial<LeftOutData> = {},
  ): Promise<string[]> {
    this.leftOutTracker.note(this, stage, { kind, ...more }, more.part ?? kind);
    return this.openAfter(0);
  }

  pass(): Promise<string[]> {
    this.leftOutTracker.passed("orders/in");
    return this.openAfter(0);
  }

  async openAfter(minutes: number): Promise<string[]> {
    this.cluster.atMs += minutes * 60_000;
    Array.from(this.leftOutTracker.findings());
    await nextTurn();
    return Array.from(this.leftOutTracker.findings(), ({ detail }) => detail!);
  }
}

Deno.test("left-out data of a nightly run stays until a run is complete", async () => {
  const router = new Router();
  for (let night = 0; night < 3; night++) {
    await router.pass();
    await router.note("trimmed_entries");
    await router.pass();
    assertEquals(await router.openAfter(dayMinutes), ["trimmed_entries"]);
  }
  await router.pass();
  assertEquals(await router.openAfter(9), ["trimmed_entries"]);
  assertEquals(await router.openAfter(1), []);
});

Deno.test("another router knows lasting left-out data, and can end it", async () => {
  const first = new Router();
  await first.note("lost_buffer");
  await first.note("replaced_target", { part: "index" });
  for (const part of ["a", "b"]) {
    await first.note("new_query_columns", { part });
  }
  const next = new Router(first.cluster);
  await next.openAfter(dayMinutes);
  await next.pass();
  const { index } = first.cluster;
  assertEquals(await next.openAfter(dayMinutes), ["index", "a", "b"]);
  assertEquals(first.cluster.index, index);
  next.leftOutTracker.end(stage, "replaced_target");
  await next.note("new_query_columns", { part: "a", isOver: true });
  assertEquals(await first.openAfter(0), ["b"]);
  first.cluster.edit();
  assertEquals(await first.openAfter(0), []);
});

Deno.test("stored left-out data for the new columns of a query stays open until a reset", async () => {
  const kind = "new_query_columns";
  const cluster = new NotedMachine();
  const stored = { kind, part: "", detail: "columns=a", atMs: cluster.atMs };
  cluster.notes().set(stage, [stored]);
  await nextTurn();
  const router = new Router(cluster);
  assertEquals(await router.openAfter(dayMinutes), ["columns=a"]);
  assertEquals(await router.note(kind, { isOver: true }), []);
});

Deno.test("unpublished tables store nothing in the cluster", async () => {
  const router = new Router();
  const { index } = router.cluster;
  assertEquals(await router.note("unpublished_tables"), ["unpublished_tables"]);
  assertEquals(router.cluster.index, index);
});

Deno.test("the last notes of a disabled pipeline open no problem", async () => {
  const router = new Router();
  router.cluster.run({ setPipelineEnabled: { pipelineId: "orders" } });
  assertEquals(await router.note("vanished_column"), []);
});

Deno.test("the problem of an archive lasts while its source cannot look", async () => {
  const router = new Router();
  await router.note("unpublished_tables");
  assertEquals(await router.openAfter(dayMinutes), ["unpublished_tables"]);
  assertEquals(await router.note("unpublished_tables", { isOver: true }), []);
});

Deno.test("an advised reset names the source, and not its buffer", () => {
  const cluster = new NotedMachine(), suffixOf = () => ".to-buffer";
  const leftOutTracker = new LeftOutTracker(
    cluster.clock,
    cluster.notes(),
    suffixOf,
  );
  leftOutTracker.note(cluster, stage, { kind: "shared_group" }, "");
  const [{ nextStep }] = leftOutTracker.findings();
  assertMatch(nextStep, /reset PIPELINE\/STAGE\.to-buffer --to earliest/);
});

import { assert, assertEquals, assertThrows } from "@std/assert";
import {
  Budget,
  pauses,
  pressureLevel,
  SourceAccount,
} from "../../../../../lib/core/flow/acks/budget.ts";
import { boundsWithin } from "../../../../../lib/base/memory_bounds.ts";
import { resolveFlowOptions } from "../../../../../lib/core/flow/flow_options.ts";

const bounds = {
  recordsMax: 100,
  bytesMax: 1_000,
  recordBytesMax: 1_000,
  sourceRecordsMax: 30,
  sourceBytesMax: 400,
  reserveRecords: 0,
  reserveBytes: 0,
};

Deno.test("Budget returns the room of a source, and the used part of its limit", () => {
  const budget = new Budget(bounds);
  const account = new SourceAccount("a");
  assertEquals(
    [budget.recordRoom(account), budget.byteRoom(account)],
    [30, 400],
  );
  assertEquals(budget.fraction(account), 0);
  budget.addRecords(account, 15);
  budget.addBytes(account, 100);
  assertEquals(
    [budget.recordRoom(account), budget.byteRoom(account)],
    [15, 300],
  );
  assertEquals(budget.fraction(account), 0.5);
  budget.addBytes(account, 260);
  assertEquals(budget.fraction(account), 0.9);
});

Deno.test("Budget leaves room for new sources beside stuck ones", () => {
  const budget = new Budget({ ...bounds, sourceRecordsMax: 100 });
  const rooms: number[] = [];
  for (let n = 0; n < 5; n++) {
    const account = new SourceAccount(`${n}`);
    rooms.push(budget.recordRoom(account));
    budget.addRecords(account, budget.recordRoom(account));
  }
  assertEquals(rooms, [50, 25, 12, 6, 3]);
  assertEquals(budget.records <= bounds.recordsMax, true);
});

Deno.test("Budget counts the outputs of stages for their source, but not against its own limit", () => {
  const budget = new Budget(bounds);
  const account = new SourceAccount("a");
  budget.addOutputs(account, 50);
  assertEquals(budget.byteRoom(account), 400);
  budget.addOutputs(account, 750);
  assertEquals(budget.byteRoom(account), 0);
  assertEquals(budget.byteRoom(new SourceAccount("b")), 100);
  budget.removeOutputs(account, 800);
  assertEquals([budget.heldBytes, account.heldBytes], [0, 0]);
});

Deno.test("Budget throws if a count becomes negative", () => {
  const budget = new Budget(bounds);
  const account = new SourceAccount("a");
  budget.addRecords(account, 1);
  budget.removeRecords(account, 1);
  assertThrows(() => budget.removeRecords(account, 1));
  assertThrows(() => budget.removeBytes(account, 1));
  assertThrows(() => budget.removeOutputs(account, 1));
});

Deno.test("Budget lets a source with nothing in flight exceed its own limit, but not the total", () => {
  const budget = new Budget(bounds);
  const account = new SourceAccount("a");
  const fits = (bytes: number): boolean => budget.fits(account, bytes);
  assertEquals(
    [fits(400), fits(401), fits(1_000), fits(1_001)],
    [true, true, true, false],
  );
  budget.addOutputs(new SourceAccount("b"), 100);
  assertEquals([fits(900), fits(901)], [true, false]);
  budget.addRecords(account, 1);
  budget.addBytes(account, 10);
  assertEquals([fits(390), fits(391)], [true, false]);
  // A stage may still read the bytes of settled records.
  budget.removeRecords(account, 1);
  assertEquals([fits(390), fits(391)], [true, false]);
});

Deno.test("pressureLevel() rises at 60, 80, 90 and 95 %", () => {
  const levels = [0, 0.59, 0.6, 0.79, 0.8, 0.9, 0.94, 0.95, 1.5];
  assertEquals(
    levels.map((fraction) => pressureLevel(fraction, 0)) as number[],
    [0, 0, 1, 1, 2, 3, 3, 4, 4],
  );
});

Deno.test("pressureLevel() falls only some way below the start of a level", () => {
  assertEquals(pressureLevel(0.94, 4), 4 as number);
  assertEquals(pressureLevel(0.89, 4), 3 as number);
  assertEquals(pressureLevel(0.58, 1), 1 as number);
  assertEquals(pressureLevel(0.54, 1), 0 as number);
  assertEquals(pressureLevel(0.1, 4), 0 as number);
});

Deno.test("pauses() is true only for the highest level", () => {
  assertEquals([0, 1, 2, 3, 4].map((level) => pauses(level)), [
    false,
    false,
    false,
    false,
    true,
  ]);
});

Deno.test("Budget keeps a bounded reserve for the readers of durable buffers", () => {
  const budget = new Budget(bounds);
  const waiting = new SourceAccount("shop");
  budget.addRecords(waiting, 100);
  budget.addBytes(waiting, 1_000);
  const roomOf = (sourceId: string) => {
    const account = new SourceAccount(sourceId);
    return [budget.recordsNow(account), budget.fits(account, 250)];
  };
  assertEquals(roomOf("other"), [0, false]);
  assertEquals(roomOf("orders/shop.from-buffer"), [25, true]);
  const reader = new SourceAccount("orders/shop.from-buffer");
  budget.addRecords(reader, 25);
  budget.addBytes(reader, 250);
  assertEquals(roomOf("returns/shop.from-buffer"), [0, false]);
});

const mib = 2 ** 20;

/** A source sends full batches. At worst, small ones have nearly filled its floor, and a stage enlarges them all. */
function getStuck(budget: Budget, isWorst: boolean): void {
  const account = new SourceAccount("stuck");
  if (isWorst) budget.addBytes(account, Math.floor(budget.floorBytes * 0.98));
  while (budget.fits(account, mib)) budget.addBytes(account, mib);
  if (isWorst) {
    budget.addOutputs(account, Math.ceil(budget.outputRoom(account)));
  }
  budget.addRecords(account, Math.max(500, budget.recordRoom(account)));
}

Deno.test("Budget warns, and still has room, beside the stuck sources that the manual states", () => {
  const page = Deno.readTextFileSync("docs/reference/limits.md");
  const [row] = /^\| stuck sources.*/m.exec(page.replace(/ +/g, " "))!;
  const stated = row.match(/(?<=\| |limit, )\d+/g)!.map(Number);
  const limits = [256, 512, 1_024, Infinity];
  assertEquals(stated.length, limits.length);
  for (const [at, limit] of limits.entries()) {
    const { bounds } = resolveFlowOptions({}, boundsWithin(limit * mib));
    for (const isWorst of [false, true]) {
      const budget = new Budget(bounds);
      for (let n = 1; n < stated[at]!; n++) getStuck(budget, isWorst);
      assert(budget.isShort, `no warning under ${limit} MiB`);
      getStuck(budget, isWorst);
      const healthy = new SourceAccount("healthy");
      assert(budget.fits(healthy, mib), `no room under ${limit} MiB`);
      assert(budget.recordsNow(healthy) >= 2_000);
    }
  }
});

import { assertEquals, assertThrows } from "@std/assert";
import {
  Budget,
  pauses,
  pressureLevel,
  SourceAccount,
} from "../../../../../lib/records/flow/acks/budget.ts";

const bounds = {
  recordsMax: 100,
  bytesMax: 1_000,
  sourceRecordsMax: 30,
  sourceBytesMax: 400,
};

Deno.test("Budget returns the room of a source, and the used part of its limit", () => {
  const budget = new Budget(bounds);
  const account = new SourceAccount("a");
  assertEquals([budget.recordRoom(account), budget.byteRoom(account)], [
    30,
    400,
  ]);
  assertEquals(budget.fraction(account), 0);
  budget.addRecords(account, 15);
  budget.addBytes(account, 100);
  assertEquals([budget.recordRoom(account), budget.byteRoom(account)], [
    15,
    300,
  ]);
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

Deno.test("Budget counts the outputs of stages in the total bytes", () => {
  const budget = new Budget(bounds);
  budget.addDerived(800);
  assertEquals(budget.byteRoom(new SourceAccount("a")), 100);
  budget.removeDerived(800);
  assertEquals([budget.bytes, budget.derivedBytes], [0, 0]);
});

Deno.test("Budget throws if a count becomes negative", () => {
  const budget = new Budget(bounds);
  const account = new SourceAccount("a");
  budget.addRecords(account, 1);
  budget.removeRecords(account, 1);
  assertThrows(() => budget.removeRecords(account, 1));
  assertThrows(() => budget.removeBytes(account, 1));
  assertThrows(() => budget.removeDerived(1));
});

Deno.test("Budget lets a source with nothing in flight exceed its own limit, but not the total", () => {
  const budget = new Budget(bounds);
  const account = new SourceAccount("a");
  const fits = (bytes: number): boolean => budget.fits(account, bytes);
  assertEquals([fits(400), fits(401), fits(1_000), fits(1_001)], [
    true,
    true,
    true,
    false,
  ]);
  budget.addDerived(100);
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

/** After any damage of a buffer's file, each record arrives unchanged and in order, or a gap counts it. */
import { cpSync, existsSync } from "node:fs";
import { dirname } from "node:path";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { diskPageBytes } from "../../../lib/connectors/disk/limits.ts";
import { countedIn, flipByte } from "./files.ts";
import { DiskTrial, type Read } from "./trial.ts";

/** Small rows that share a page, and large ones with pages of their own. */
const counts = [3, 1, 40, 2, 15, 15, 15, 70, 1, 1, 30];
const recordBytes = 1_000;

/** Writes the records, and returns the cursor before them. */
async function fill(trial: DiskTrial): Promise<string | undefined> {
  const { cursor } = await trial.read();
  await trial.write(counts, recordBytes);
  return cursor;
}

function assertCounted({ written }: DiskTrial, read: Read, label = ""): void {
  const { numbers, gaps } = read;
  assertEquals(numbers, [...new Set(numbers)].sort((a, b) => a - b), label);
  assertEquals(numbers.length + countedIn(gaps), written, `${label}: ${gaps}`);
}

/** Tries each damage on a fresh copy. The buffer must take and deliver new records afterwards. Returns the losses. */
async function lossesOf(
  placesIn: (size: number) => readonly number[],
  damage: (file: string, at: number) => void,
): Promise<number[]> {
  using sound = new DiskTrial();
  const cursor = await fill(sound), losses = [];
  for (const at of placesIn(Deno.statSync(sound.paths.file).size)) {
    using trial = new DiskTrial();
    cpSync(sound.dataDir, trial.dataDir, { recursive: true });
    trial.written = sound.written;
    damage(trial.paths.file, at);
    await trial.write([2]);
    const read = await trial.read(cursor);
    assertCounted(trial, read, `at ${at}`);
    await trial.write([1]);
    const next = await trial.read(read.cursor);
    assertEquals([next.numbers, next.gaps], [[trial.written], []], `at ${at}`);
    losses.push(countedIn(read.gaps));
  }
  return losses;
}

/** These places in each page. With the argument "long", the first and the last 60 bytes. */
function inEachPage(...places: number[]): (size: number) => number[] {
  const offsets = Deno.args.includes("long")
    ? Array.from({ length: 120 }, (_, at) => at - 60)
    : places;
  return (size) =>
    Array.from({ length: size / diskPageBytes }).flatMap((_, page) =>
      offsets.map((at) =>
        page * diskPageBytes + (at + diskPageBytes) % diskPageBytes
      )
    );
}

Deno.test("a flipped byte loses only counted records", async () => {
  const places = inEachPage(0, 4, 9, 18, 36, 20_000, -3);
  const losses = await lossesOf(places, flipByte);
  assert(losses.some((lost) => counts.includes(lost)), `${losses}`);
});

Deno.test("a truncated file loses only counted records, and its first batches still arrive", async () => {
  const losses = await lossesOf(inEachPage(0), Deno.truncateSync);
  assert(Math.min(...losses) > 0 && losses.at(-1)! < losses[0]!, `${losses}`);
});

Deno.test("a damaged file goes when its records are settled", async () => {
  using trial = new DiskTrial();
  const cursor = await fill(trial), { file, damaged } = trial.paths;
  Deno.truncateSync(file, Deno.statSync(file).size - diskPageBytes);
  const read = await trial.read(cursor);
  assertMatch(read.gaps[0]!, /was damaged/);
  assert(existsSync(damaged));
  await trial.read(read.cursor);
  assert(!existsSync(damaged));
});

Deno.test("a lost folder is a gap with the count, also while the stages run", async () => {
  using trial = new DiskTrial();
  await using _running = await trial.writer();
  const cursor = await fill(trial), lost = trial.written;
  Deno.removeSync(dirname(trial.paths.file), { recursive: true });
  await trial.write([2]);
  const { numbers, gaps } = await trial.read(cursor);
  assertEquals(numbers, [lost + 1, lost + 2]);
  assertMatch(gaps.join(), new RegExp(`was missing.* lost ${lost} acked`));
});

Deno.test("a lost write-ahead log is a gap, although the cursor is before the loss", async () => {
  using trial = new DiskTrial();
  using killed = new DiskTrial();
  const cursor = await fill(trial);
  await using _running = await trial.writer();
  await trial.write([7]);
  cpSync(trial.dataDir, killed.dataDir, { recursive: true });
  Deno.removeSync(`${killed.paths.file}-wal`);
  const read = await killed.read(cursor);
  assertCounted(trial, read);
  assertEquals(countedIn(read.gaps), 7);
});

Deno.test("an older file with its older mark is a gap, and hides no new record", async () => {
  for (const added of [2, 20]) {
    using trial = new DiskTrial();
    using older = new DiskTrial();
    const settled = await trial.read(await fill(trial));
    await trial.read(settled.cursor);
    cpSync(trial.dataDir, older.dataDir, { recursive: true });
    await trial.write([5]);
    const { cursor } = await trial.read(settled.cursor);
    await older.write([added]);
    const { numbers, gaps } = await older.read(cursor);
    assertEquals(numbers.length, added);
    assertMatch(gaps.join(), /replaced by an older one/);
  }
});

Deno.test("the cursor of a backup is a gap on an empty disk, and none beside its file", async () => {
  using trial = new DiskTrial();
  using empty = new DiskTrial();
  const backup = await fill(trial);
  await trial.read((await trial.read(backup)).cursor);
  await trial.write([1]);
  const { numbers, gaps } = await trial.read(backup);
  assertEquals([numbers, gaps], [[trial.written], []]);
  assertMatch((await empty.read(backup)).gaps.join(), /was missing/);
});

/** Opens the reader of a source without a router. */
import { assertEquals, assertMatch } from "@std/assert";
import type { CursorRecord } from "../../lib/connector/kit/cursor_record.ts";
import type { StageContext } from "../../lib/connector/contract.ts";
import type { Reader, SourceDriver } from "../../lib/connector/contract.ts";
import { Reading, stageOf, textOf } from "./direct_stage.ts";

export async function openReader<T>(
  driver: SourceDriver<T>,
  options: T,
  stage: StageContext = stageOf(),
): Promise<Reader & AsyncDisposable> {
  const reader = await driver.open(options, stage) as Reader;
  return Object.assign(reader, {
    [Symbol.asyncDispose]: async () => await reader.close?.(),
  });
}

/** Reads the next `count` records after the record `last`. */
export async function readAfter(
  reader: Reader,
  last: CursorRecord | undefined,
  count: number,
  partition = 0,
): Promise<CursorRecord[]> {
  await using reading = new Reading(reader, last?.cursor, partition);
  return await reading.take(count);
}

/** Asserts that the read after `last` has one gap with these words, or none, and then these payloads. */
export async function assertRead(
  reader: Reader,
  last: CursorRecord | undefined,
  gap: RegExp | "no gap",
  payloads: readonly string[],
): Promise<CursorRecord[]> {
  await using reading = new Reading(reader, last?.cursor);
  const records = await reading.take(payloads.length);
  const gaps = reading.gaps.map(({ what }) => what);
  assertEquals(payloadsOf(records), payloads);
  if (gap !== "no gap") assertMatch(gaps.shift() ?? "no gap", gap);
  assertEquals(gaps, []);
  return records;
}

export function payloadsOf(records: readonly CursorRecord[]): string[] {
  return records.map(({ payload }) => textOf(payload));
}

/** The texts "0", "1", and so on. */
export function numbers(length: number): string[] {
  return Array.from({ length }, (_, n) => `${n}`);
}

/** A trial makes an input of a given size. It runs at its limit, and one step beyond it. */
import process from "node:process";
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { ownPeakOf } from "../../bench/process_usage.ts";
import { statedLimits } from "../../fixtures/manual/limits_page.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";

const cpuSecondsMax = 30;

export interface Trial {
  /** The name that the page has in braces. */
  readonly limit: string;
  readonly input: string;
  check(value: number): Promise<void>;
}

interface Sizes {
  /** The product counts so much more than the size of the input, for example for its framing. */
  readonly framing?: number;
  /** The step beyond the limit, if the product does not count exactly. @default 1 */
  readonly step?: number;
}

interface Refusal extends Sizes {
  /** @default the limit's value */
  readonly words?: string;
}

/** `take` must succeed at the limit, and throw beyond it. */
export function refused(
  limit: string,
  input: string,
  take: (size: number) => unknown,
  { words, framing = 0, step = 1 }: Refusal = {},
): Trial {
  const check = async (value: number): Promise<void> => {
    await take(value - framing);
    const refusal = await Promise.try(take, value - framing + step).then(
      () => "it has passed",
      ({ message }) => message.replace(/(?<=\d),(?=\d{3})/g, ""),
    );
    assertStringIncludes(refusal, words ?? `${value}`);
  };
  return { limit, input, check };
}

/** For a limit that cuts or forgets. `isWhole` must be true at the limit, and false beyond it. */
export function cut(
  limit: string,
  input: string,
  isWhole: (size: number) => boolean | Promise<boolean>,
  { framing = 0, step = 1 }: Sizes = {},
): Trial {
  const check = async (value: number): Promise<void> => {
    const size = value - framing;
    assertEquals(
      [await isWhole(size), await isWhole(size + step)],
      [true, false],
    );
  };
  return { limit, input, check };
}

/** `count` offers an input without an end, and returns how much of it was taken. */
export function reached(
  limit: string,
  input: string,
  count: () => number | Promise<number>,
): Trial {
  const check = async (value: number): Promise<void> =>
    assertEquals(await count(), value);
  return { limit, input, check };
}

/** The trial is a test in another job, because it needs that job's server, clock or router. */
export function elsewhere(limit: string, file: string, title: string): Trial {
  const check = async (): Promise<void> =>
    assertStringIncludes(await Deno.readTextFile(`tests/${file}.ts`), title);
  return { limit, input: `a test of ${file}`, check };
}

/** Each trial has a cap on its CPU time, and on the memory that it adds at its peak. */
export async function testTrials(
  trials: readonly Trial[],
  memoryMibMax: number,
  missing?: string,
): Promise<void> {
  const values = await statedLimits();
  for (const { limit, input, check } of trials) {
    testOrSkip(missing, `${limit} is the bound for ${input}`, async () => {
      const value = values.get(limit);
      assert(value !== undefined, "the page lacks the limit");
      await withinCaps(() => check(value), memoryMibMax);
    });
  }
}

export async function withinCaps(
  work: () => unknown,
  memoryMibMax: number,
): Promise<void> {
  // This resets the peak, so that the garbage of earlier trials does not count.
  Deno.writeTextFileSync("/proc/self/clear_refs", "5");
  const before = process.cpuUsage(), bytesBefore = ownPeakOf(Deno.pid);
  await work();
  const seconds = process.cpuUsage(before).user / 1e6;
  assert(seconds < cpuSecondsMax, `${seconds} s`);
  const mib = (ownPeakOf(Deno.pid) - bytesBefore) / 2 ** 20;
  assert(mib < memoryMibMax, `${mib} MiB`);
}

export function range(count: number): number[] {
  return Array.from({ length: count }, (_, n) => n);
}

export function letters(count: number): string {
  return "a".repeat(count);
}

export function nested(levels: number): string {
  return "[".repeat(levels) + "]".repeat(levels);
}

export async function served<T>(
  answer: Deno.ServeHandler,
  work: (url: string) => Promise<T>,
): Promise<T> {
  await using server = Deno.serve({
    hostname: "127.0.0.1",
    port: 0,
    onListen() {},
  }, answer);
  return await work(`http://127.0.0.1:${server.addr.port}`);
}

export async function inFolder<T>(
  work: (folder: string) => T | Promise<T>,
  options?: Deno.MakeTempOptions,
): Promise<T> {
  const folder = await Deno.makeTempDir(options);
  try {
    return await work(folder);
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

/** Adds up the statistics of dead letters, of several routers or calls. */
import { msOf } from "../lib/base/wire_time.ts";
import type { DeadLetterStats } from "../proto/messages/dead_letters.ts";
import type { Timestamp } from "../proto/messages/google.ts";

export function sumOfStats(all: readonly DeadLetterStats[]): DeadLetterStats {
  const kinds = new Map<string, DeadLetterStats["counts"][number]>();
  for (const each of all.flatMap(({ counts }) => counts)) {
    const key = JSON.stringify([each.pipelineId, each.stageId, each.errorCode]);
    const count = each.count + (kinds.get(key)?.count ?? 0n);
    kinds.set(key, { ...each, count });
  }
  const expiring = all.flatMap((each) => each.expiring ?? []);
  return {
    count: sumOf(all.map(({ count }) => count)),
    bytes: sumOf(all.map(({ bytes }) => bytes)),
    inUse: sumOf(all.map(({ inUse }) => inUse)),
    oldest: ascending(all.map(({ oldest }) => oldest))[0],
    newest: ascending(all.map(({ newest }) => newest)).at(-1),
    counts: [...kinds.values()].sort((a, b) => Number(b.count - a.count)),
    expiring: expiring.length === 0 ? undefined : {
      count: sumOf(expiring.map(({ count }) => count)),
      first: ascending(expiring.map(({ first }) => first))[0],
    },
  };
}

function sumOf(numbers: readonly bigint[]): bigint {
  return numbers.reduce((sum, each) => sum + each, 0n);
}

function ascending(times: readonly (Timestamp | undefined)[]): Timestamp[] {
  return times.filter((time) => time !== undefined)
    .sort((a, b) => msOf(a)! - msOf(b)!);
}

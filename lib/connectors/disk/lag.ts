/** Measures the records in a buffer's file that are not settled. */
import { statfsSync } from "node:fs";
import { keepClock } from "../shared/buffer/keep_clock.ts";
import { bufferedSource } from "../shared/buffer/messages.ts";
import type { StageContext } from "../shared/contract/contract.ts";
import type { Cursors, Distance, Lag } from "../shared/contract/lag.ts";
import { parseCursor, startOf } from "./cursor.ts";
import type { DiskOptions } from "./definition.ts";
import type { Head, Log } from "./head.ts";
import { Logs } from "./logs.ts";
import { fileIdOf, pathsOf } from "./paths.ts";
import { capacityOf } from "./room.ts";
import { Tables } from "./tables.ts";
import type { View } from "./view.ts";

/** The logs of a source that have one of the cursors, each with the offset of its first unsettled record. */
function* positions(
  head: Head,
  source: string,
  cursors: Cursors,
): Generator<{ index: number; log: Log; offset: number }> {
  for (const [index, log] of head.logs.entries()) {
    if (log.source !== source || !cursors.has(log.partition)) continue;
    const saved = parseCursor(cursors.get(log.partition));
    const { offset } = startOf(head, log, saved, undefined).cursor;
    yield { index, log, offset };
  }
}

export function distanceIn(
  { tables, head, logs, room }: Omit<View, "reclaim">,
  source: string,
  cursors: Cursors,
): Distance {
  const nowMs = keepClock.nowMs();
  let amount = 0;
  let end = 0;
  let oldestMs = nowMs;
  for (const { index, log, offset } of positions(head, source, cursors)) {
    amount += log.end - offset;
    end += log.end;
    const storedMs = tables.factsAt(index, offset)?.storedMs ?? nowMs;
    oldestMs = Math.min(oldestMs, storedMs);
  }
  const now = room();
  const buffer = logs.fill(now.usedBytes, capacityOf(now).bytes);
  return { amount, end, buffer, ageMs: Math.round(nowMs - oldestMs) };
}

/** It only reads the file. A paused buffer must delete nothing, because its file may lack a reset of its cursors. */
export function pausedLag(
  { max_bytes: bytesMax }: DiskOptions,
  stage: StageContext,
  cursors: Cursors,
): Lag | undefined {
  const { file } = pathsOf(stage);
  if (fileIdOf(file) === undefined) return undefined;
  const source = bufferedSource(stage.stageId);
  const { bsize, blocks, bavail } = statfsSync(file);
  const disk = { totalBytes: bsize * blocks, freeBytes: bsize * bavail };
  const tables = new Tables(file, true);
  try {
    const { amount, buffer, ageMs = 0 } = tables.transaction("deferred", () => {
      const head = tables.head();
      for (const { log, offset } of [...positions(head, source, cursors)]) {
        log.settled = offset;
      }
      const logs = new Logs(tables, head, 0, false);
      const room = () => ({ ...tables.sizes(), bytesMax, disk });
      return distanceIn({ tables, head, logs, room }, source, cursors);
    });
    return { amount, unit: "records", ageMs, ...buffer && { buffer } };
  } finally {
    tables.close();
  }
}

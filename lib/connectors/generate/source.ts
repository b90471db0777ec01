/** Makes records from a template at a steady rate. The cursor counts them. */
import { systemClock } from "../../base/clock.ts";
import { beatMs } from "../../base/limits.ts";
import { ownEntry } from "../../base/own_entry.ts";
import { pause } from "../../base/pause.ts";
import { systemRandom } from "../../base/random.ts";
import { onBeat, systemScheduler } from "../../base/scheduler.ts";
import {
  BatchBuilder,
  sharedFields,
} from "../../core/records/batch_builder.ts";
import { pullBatchRecords } from "../../core/limits.ts";
import type {
  ReadEvent,
  ReadStart,
  SourceDriver,
  StageName,
} from "../shared/contract/contract.ts";
import { filledIn } from "../shared/placeholders/template.ts";
import { ended } from "../shared/source/ended.ts";
import { sourceKey } from "../shared/source/source_key.ts";
import type { GenerateOptions, Placeholder } from "./definition.ts";

export const driver: SourceDriver<GenerateOptions> = {
  open: (options, stage) => ({
    read: (start) => generate(options, start, stage),
  }),
};

async function* generate(
  { rate, count, template, key, record_type: recordType }: GenerateOptions,
  { cursor, signal, until }: ReadStart,
  stage: StageName,
): AsyncGenerator<ReadEvent> {
  const keyStart = sourceKey(stage, "0/generate:");
  const fields = sharedFields({ recordType });
  let made = Number(/^generate:(\d+)$/.exec(cursor ?? "")?.[1] ?? 0);
  // Slow sources share their wake-ups, and so their messages and commits, if that keeps their rate even.
  const timers = (1_000 / rate) % beatMs === 0 ? onBeat() : systemScheduler;
  let dueMs = systemClock.monotonicMs();
  while (made < count && !signal.aborted) {
    // About a hundred batches a second keep the rate even.
    const length = Math.min(
      Math.ceil(rate / 100),
      pullBatchRecords,
      count - made,
    );
    const first = made + 1;
    const batch = new BatchBuilder();
    while (batch.count < length) {
      batch.idempotencyKey.raw(keyStart).decimal(++made);
      batch.key.text(filled(key, made));
      batch.payload.text(filled(template, made));
      batch.fields.raw(fields);
      batch.end();
    }
    yield {
      kind: "records",
      batch,
      cursorAfter: (i) => `generate:${first + i}`,
    };
    const nowMs = systemClock.monotonicMs();
    // After backpressure the source catches up by one second at most.
    dueMs = Math.max(dueMs, nowMs - 1_000) + length * 1_000 / rate;
    if (dueMs > nowMs && made < count) {
      await pause(dueMs - nowMs, signal, timers);
    }
  }
  if (made < count) return;
  if (until) yield { kind: "end" };
  else yield* ended('it has made "count" records', signal);
}

const values: Record<Placeholder, (n: number) => string> = {
  n: (n) => `${n}`,
  time: () => new Date(systemClock.nowMs()).toISOString(),
  uuid: () => crypto.randomUUID(),
  random: () => `${Math.floor(systemRandom() * 1_000)}`,
};

function filled(template: string, n: number): string {
  return filledIn(template, (name) => ownEntry(values, name)?.(n));
}

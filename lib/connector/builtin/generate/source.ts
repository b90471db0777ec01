/** Makes records from a template at a steady rate. The cursor counts them. */
import { systemClock } from "../../../base/clock.ts";
import { pause } from "../../../base/pause.ts";
import { systemRandom } from "../../../base/random.ts";
import { pullBatchRecords } from "../../../records/limits.ts";
import type { CursorRecord } from "../../kit/cursor_record.ts";
import type { ReadStart } from "../../contract.ts";
import type { SourceDriver } from "../../record_contract.ts";
import {
  type GenerateOptions,
  type Placeholder,
  placeholder,
} from "./definition.ts";

export const driver: SourceDriver<GenerateOptions> = {
  open: (options) => ({ read: (start) => generate(options, start) }),
};

async function* generate(
  { rate, count, template, key, record_type: recordType }: GenerateOptions,
  { cursor, signal }: ReadStart,
): AsyncGenerator<readonly CursorRecord[]> {
  let made = Number(/^generate:(\d+)$/.exec(cursor ?? "")?.[1] ?? 0);
  let dueMs = systemClock.monotonicMs();
  while (made < count && !signal.aborted) {
    // About a hundred batches a second keep the rate even.
    const length = Math.min(
      Math.ceil(rate / 100),
      pullBatchRecords,
      count - made,
    );
    yield Array.from({ length }, () => ({
      cursor: `generate:${++made}`,
      recordType,
      key: filled(key, made),
      payload: filled(template, made),
    }));
    const nowMs = systemClock.monotonicMs();
    // After backpressure the source catches up by one second at most.
    dueMs = Math.max(dueMs, nowMs - 1_000) + length * 1_000 / rate;
    if (dueMs > nowMs) await pause(dueMs - nowMs, signal);
  }
}

const encoder = new TextEncoder();
const values: Record<Placeholder, (n: number) => string> = {
  n: (n) => `${n}`,
  time: () => new Date(systemClock.nowMs()).toISOString(),
  uuid: () => crypto.randomUUID(),
  random: () => `${Math.floor(systemRandom() * 1_000)}`,
};

function filled(template: string, n: number): Uint8Array {
  return encoder.encode(
    template.replace(placeholder, (_, name: Placeholder) => values[name](n)),
  );
}

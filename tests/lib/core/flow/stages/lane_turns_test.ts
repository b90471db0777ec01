/** A source continues at its first unsettled record, so a stop repeats all work on later records. */
import { assert } from "@std/assert";
import { type Job, SlowRun } from "../../../../fixtures/flow/slow_services.ts";

const model = { recordMs: 200, workers: 16 }, quick = { ...model, recordMs: 5 };
const many = (row: number) => row, few = (row: number) => row % 100;
const jobs: Record<string, Job> = {
  "many keys": { rows: 4_000, models: [model], keyOf: many },
  "few keys": { rows: 3_000, models: [model], keyOf: few },
  "a sink": { rows: 3_000, models: [model], keyOf: few, kind: "sink" },
  "a slow replica": {
    rows: 3_000,
    models: [{ recordMs: 100 }, { recordMs: 100 }, { recordMs: 1_000 }],
    keyOf: few,
  },
  "a rate": { rows: 2_000, models: [quick], keyOf: few, stage: { rate: 10 } },
  "a rate and slow calls": {
    rows: 2_000,
    models: [model],
    keyOf: many,
    stage: { rate: 20 },
  },
  "a quota": {
    rows: 1_000,
    models: [{ ...quick, quota: { counts: "records", size: 5 } }],
    keyOf: few,
  },
};

/** The most rows that had arrived before an earlier one. */
function mostAhead(arrived: readonly number[]): number {
  const ahead = new Set<number>();
  let first = 1, most = 0;
  for (const row of arrived) {
    ahead.add(row);
    while (ahead.delete(first)) first++;
    most = Math.max(most, ahead.size);
  }
  return most;
}

for (const [name, job] of Object.entries(jobs)) {
  Deno.test(`With ${name}, only seconds of work overtake the oldest record`, () => {
    const { arrived, ms } = new SlowRun(job).finish();
    const aheadMs = mostAhead(arrived) * ms / job.rows;
    assert(aheadMs < 10_000, `${aheadMs} ms of work`);
  });
}

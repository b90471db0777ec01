import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import {
  batches,
  duration,
  givesUp,
  retries,
} from "../../../fixtures/flow/flow_pipelines.ts";
import {
  type Job,
  type Model,
  type Quota,
  SlowRun,
} from "../../../fixtures/flow/slow_services.ts";
import { seededRandom } from "../../../fixtures/seeded_random.ts";
import { testSeed } from "../../../fixtures/test_seed.ts";

const rowsTo = (count: number) =>
  Array.from({ length: count }, (_, at) => at + 1);
const sorted = (rows: readonly number[]) => rows.toSorted((a, b) => a - b);
const one = (rows: number, model: Model, more?: Partial<Job>): Job => ({
  rows,
  models: [model],
  ...more,
});
const beside = (rows: number, third: Model, more?: Partial<Job>): Job => ({
  rows,
  models: [{ recordMs: 100 }, { recordMs: 100 }, third],
  ...more,
});
const limited = (size: number, more?: Partial<Quota>): Model => ({
  recordMs: 1,
  quota: { counts: "records", size, ...more },
});
const hung: Model = { recordMs: 1, fault: "hangs" };
const keyed = { keyOf: (row: number) => row };

/** Each good row has arrived once, in the order of its key, and each bad one is a dead letter. */
function checkRows(
  { rows, keyOf, faultOf }: Job,
  run: SlowRun,
  about = "",
): void {
  const { good = [], bad = [] } = Object.groupBy(
    rowsTo(rows),
    (row) => faultOf?.(row) ? "bad" : "good",
  );
  assertEquals(sorted(run.world.deadSequences), bad, about);
  assertEquals(sorted(run.arrived), good, about);
  for (const same of Map.groupBy(run.arrived, (row) => keyOf?.(row)).values()) {
    assertEquals(same, sorted(same), about);
  }
}

const bars: Record<string, readonly [bar: number, job: Job]> = {
  "a slow model": [1.02, one(200, { recordMs: 200 })],
  "a slow sink": [1.02, one(200, { recordMs: 200 }, { kind: "sink" })],
  "a fixed time for each call": [
    1.1,
    one(3_000, { recordMs: 10, callMs: 200 }),
  ],
  "many workers": [1.02, one(1_200, { recordMs: 200, workers: 16 })],
  "records that take most of the timeout": [
    1.1,
    one(300, { recordMs: 20_000, workers: 16 }),
  ],
  "uneven times": [
    1.25,
    one(1_500, { recordMs: 200, workers: 16 }, { spread: 1 }),
  ],
  "more calls than workers": [
    1.02,
    one(600, { recordMs: 200 }, { stage: { parallelism: 16 } }),
  ],
  "a slow replica": [1.05, beside(660, { recordMs: 500 })],
  "a slow replica and keys": [1.1, beside(1_320, { recordMs: 500 }, keyed)],
  "a hung replica, before its timeout": [1.15, beside(200, hung)],
  "a hung replica and keys": [1.1, beside(1_500, hung, keyed)],
  "a quota of records": [1.05, one(155, limited(5))],
  "a quota that fills each minute": [
    1.05,
    one(3_000, limited(600, { ms: 60_000, isWindow: true })),
  ],
  "a quota that says UNAVAILABLE": [
    1.15,
    one(600, limited(5, { code: Code.Unavailable })),
  ],
  "a quota and many workers": [
    1.05,
    one(620, { ...limited(20), recordMs: 200, workers: 16 }),
  ],
  "a quota that allows only small bursts": [
    1.25,
    one(300, { ...limited(2, { ms: 200 }), recordMs: 1_000, workers: 16 }),
  ],
  "a limit of open calls": [
    1.05,
    one(600, {
      ...limited(4, { counts: "open calls" }),
      recordMs: 200,
      workers: 16,
    }),
  ],
  "light load, and then a burst": [
    1.05,
    one(600, { recordMs: 200, workers: 4 }, { lightRows: 20 }),
  ],
  "a proxy that cuts calls": [1.1, one(600, { recordMs: 50, proxyMs: 900 })],
};

for (const [name, [bar, job]] of Object.entries(bars)) {
  Deno.test(`A stage runs at the limit of a service with ${name}`, () => {
    const run = new SlowRun(job).finish(),
      { ms, leastMs, work, refusals } = run;
    checkRows(job, run);
    assert(ms <= bar * leastMs, `time ${ms / leastMs}`);
    assert(work <= 1.05 * job.rows, `work ${work}`);
    assert(refusals <= 0.3 * job.rows, `${refusals} refusals`);
  });
}

Deno.test("A service keeps up with an API whose answers are uneven, or take a minute", () => {
  const model: Model = { asks: "in turn", recordMs: 2_000, workers: 16 };
  const stage = {
    retry: { ...retries(3, 100).retry!, attemptTimeout: duration(300_000) },
  };
  const factorOf = (row: number) => row % 100 === 10 ? 30 : 1;
  for (
    const [bar, times] of [[1.2, { spread: 1 }], [1.25, { factorOf }]] as const
  ) {
    const job = one(1_500, model, { stage, ...times });
    const run = new SlowRun(job).finish();
    checkRows(job, run);
    assert(run.ms <= bar * run.leastMs, `time ${run.ms / run.leastMs}`);
  }
});

for (const asks of ["in turn", "at once"] as const) {
  Deno.test(`A service that asks an API ${asks} wastes little of its tokens a minute`, () => {
    const costOf = (row: number) => 20 + row ** 2 % 161;
    const api = limited(12_000, { ms: 60_000, costOf, hasRetryAfter: true });
    for (
      const [workers, recordMs] of [[1, 50], [16, 200], [16, 1_500]] as const
    ) {
      const job = one(
        600,
        { ...api, asks, workers, recordMs },
        { spread: 0.5 },
      );
      const run = new SlowRun(job).finish();
      checkRows(job, run);
      // The tokens of the first minute are there at the start.
      const time = run.ms / (run.leastMs - 60_000);
      assert(time <= 1.3, `time ${time} with ${workers} × ${recordMs} ms`);
    }
  });
}

Deno.test("Calls stay large under a quota of calls with Retry-After", () => {
  const api = limited(3, { counts: "calls", ms: 9_000, hasRetryAfter: true });
  const run = new SlowRun(one(3_000, { ...api, callMs: 100, workers: 4 }))
    .finish();
  assert(run.ms < 180_000, `${run.ms} ms`);
});

Deno.test("Refusals by chance do not make the pace slower and slower", () => {
  const model: Model = { recordMs: 20, refuses: [0.3, Code.ResourceExhausted] };
  const { ms } = new SlowRun(one(200, model, { stage: batches(1, 0) }))
    .finish();
  assert(ms < 60_000, `${ms} ms`);
});

const sizesOf = (job: Job) =>
  new SlowRun(job).finish().world.sequencesOf("enrich").map(({ length }) =>
    length
  );

Deno.test("A fast service soon has full batches, and a size that the user has set counts at once", () => {
  assertEquals(sizesOf(one(2_585, { recordMs: 0.001 })), [
    1,
    8,
    64,
    512,
    2_000,
  ]);
  assertEquals(
    sizesOf(one(100, { recordMs: 200 }, { stage: batches(50, 0) })),
    [50, 50],
  );
});

Deno.test("Calls grow if each of them is slow, or if a quota counts calls", () => {
  for (
    const model of [
      { recordMs: 1, callMs: 12_000 },
      limited(3, { counts: "calls", ms: 9_000 }),
    ]
  ) {
    assert(Math.max(...sizesOf(one(3_000, model))) > 500);
  }
});

Deno.test("Results wait for a hung call in a bounded window", () => {
  const faultOf = (row: number) =>
    row === 1 ? Code.DeadlineExceeded : undefined;
  const job = one(
    14_000,
    { recordMs: 1, workers: 4 },
    { faultOf, stage: givesUp },
  );
  const run = new SlowRun(job).finish();
  checkRows(job, run);
  // The queue of the sink, and the batch that it has just taken.
  assert(
    run.heldMax > 7_000 && run.heldMax <= 10_000 + 2_000,
    `${run.heldMax}`,
  );
});

Deno.test("Bad records become dead letters although all good ones have passed them", () => {
  const faultOf = (row: number) => row < 16 ? Code.InvalidArgument : undefined;
  for (const kind of ["transform", "lookup"] as const) {
    const job = one(16, { recordMs: 10, workers: 16 }, { kind, faultOf });
    checkRows(job, new SlowRun(job).finish());
  }
});

Deno.test("A rare token convicts no record", () => {
  const job = one(60, { ...limited(1, { ms: 40_000 }), callMs: 100 });
  checkRows(job, new SlowRun(job).finish());
});

Deno.test("A quota of tokens convicts no costly record", () => {
  const costOf = (row: number) => row % 20 === 7 ? 900 : 10;
  const quota = { ms: 60_000, costOf, message: "Rate limit reached" };
  for (
    const job of [
      one(50, limited(1_000, { ...quota, message: "busy" })),
      one(50, { ...limited(1_000, quota), workers: 4 }, keyed),
      one(50, limited(1_000, { ...quota, isWindow: true }), { kind: "sink" }),
    ]
  ) checkRows(job, new SlowRun(job).finish());
});

/** The seconds of the first 100 in which the stage shows trouble. */
function troubledSeconds(quota: Partial<Quota>): number[] {
  return troubledSecondsOf(one(25, limited(9, { isWindow: true, ...quota })));
}

function troubledSecondsOf(job: Job): number[] {
  const run = new SlowRun(job);
  const { time, flow } = run.world, seconds: number[] = [];
  for (const second of rowsTo(100)) {
    time.after(1_000 * second, () => {
      if (flow.report("orders")!.stages.get("enrich")!.trouble) {
        seconds.push(second);
      }
    });
  }
  run.finish();
  return seconds;
}

Deno.test("A quota is trouble only if it does not fill within a minute", () => {
  assertEquals(troubledSeconds({ ms: 60_000, message: "quota" }), []);
  assert(troubledSeconds({ ms: 60_000 }).length < 58);
  assert(troubledSeconds({ ms: 120_000, message: "quota" }).includes(80));
});

Deno.test("A failure is past once the service answers with its quota again", () => {
  const failures: Partial<Model>[] = [
    { fault: "down" },
    { refuses: [1, Code.Internal] },
  ];
  for (const failure of failures) {
    const model = limited(9, { isWindow: true, ms: 60_000, message: "quota" });
    const seconds = troubledSecondsOf(one(25, model, {
      changes: [
        [1_000, () => void Object.assign(model, failure)],
        [5_000, () => model.fault = model.refuses = undefined],
      ],
    }));
    assert(seconds.length > 0);
    assertEquals(seconds.filter((second) => second > 20), []);
  }
});

Deno.test("A quota does not end the trouble of a stage that has stood for over a minute", () => {
  const model = {
    ...limited(2, { isWindow: true, ms: 120_000, message: "quota" }),
    recordMs: 600,
  };
  const seconds = troubledSecondsOf(one(25, model, {
    stage: batches(1),
    changes: [
      [1_000, () => model.fault = "down"],
      [65_000, () => model.fault = undefined],
    ],
  }));
  const isLate = (second: number) => second > 20;
  assertEquals(seconds.filter(isLate), rowsTo(100).filter(isLate));
});

Deno.test("A fast service that is busy by chance stays fast", () => {
  const model: Model = {
    recordMs: 0.01,
    refuses: [0.3, Code.ResourceExhausted],
  };
  const { ms } = new SlowRun(one(2_000, model, { stage: batches(10, 0) }))
    .finish();
  assert(ms < 2_000, `${ms} ms`);
});

Deno.test("A size that the user has set counts again after an outage that cuts calls", () => {
  const model: Model = { recordMs: 20 };
  const sizes = sizesOf(one(600, model, {
    stage: batches(100, 0),
    changes: [
      [50, () => model.refuses = [1, Code.Unavailable, 600]],
      [4_000, () => model.refuses = undefined],
    ],
  }));
  assertEquals(sizes.slice(-4), [100, 100, 100, 100]);
});

Deno.test("Calls soon get smaller if a proxy begins to cut a size that has passed", () => {
  const model: Model = { recordMs: 20, callMs: 50 };
  const job = one(400, model, {
    changes: [[4_500, () => model.proxyMs = 720]],
  });
  const run = new SlowRun(job).finish();
  checkRows(job, run);
  assert(run.work < 2 * job.rows, `work ${run.work}`);
});

for (const fault of ["down", "hangs"] as const) {
  Deno.test(`A replica gets its share again after it has failed and was ${fault === "down" ? fault : "hung"}`, () => {
    const third: Model = { recordMs: 100 };
    const run = new SlowRun(beside(4_500, third, {
      changes: [
        [2_000, () => third.fault = fault],
        [9_000, () => third.fault = undefined],
      ],
    })).finish();
    const last = run.world.callsOf("enrich").slice(-30);
    assert(last.filter(({ instance }) => instance === "enrich-3").length >= 7);
  });
}

/** A job, the time that its troubles may cost, and the records that they may repeat. */
function drawJob(seed: number): { job: Job; lostMs: number; repeats: number } {
  const random = seededRandom(seed);
  const pick = <T>(...all: T[]): T => all[Math.floor(random() * all.length)]!;
  const kind = pick("transform", "transform", "lookup", "sink" as const) as
    & Job["kind"]
    & string;
  const rows = 400, workers = pick(1, 1, 4), recordMs = pick(20, 200, 1_000);
  const quota = (): Quota => ({
    counts: "records",
    size: pick(3, 10),
    ms: pick(1_000, 5_000),
  });
  const models = Array.from({ length: pick(1, 2, 3) }, (): Model => ({
    workers,
    recordMs: recordMs * pick(1, 1, 4),
    callMs: pick(0, 50),
    quota: pick(undefined, undefined, quota()),
  }));
  const keyedShare = kind === "sink" ? 2 : pick(0, 1, 2);
  const code = pick(Code.InvalidArgument, Code.OutOfRange);
  const bad = Array.from(
    { length: pick(0, 0, 3) },
    () => Math.ceil(random() * rows / 2),
  );
  let lostMs = bad.length * 15_000;
  const changes = Array.from({ length: pick(0, 1, 2) }, (_, n) => {
    const model = pick(...models),
      before = { fault: undefined, proxyMs: undefined, ...model };
    const trouble = pick<Partial<Model>>(
      { fault: "down" },
      { fault: "hangs" },
      { quota: quota() },
      { recordMs: 3 * model.recordMs },
      { proxyMs: 700 + model.recordMs },
    );
    const fromMs = 15_000 * n + 5_000 * random();
    lostMs += trouble.fault === "hangs" ? 150_000 : 30_000;
    return [
      [fromMs, () => void Object.assign(model, trouble)],
      [fromMs + 10_000 * random(), () => void Object.assign(model, before)],
    ] as const;
  }).flat();
  const job: Job = {
    ...{ rows, kind, models, changes, spread: pick(0, 0.3) },
    keyOf: (row) => row % 2 < keyedShare ? row % 200 : undefined,
    faultOf: (row) => bad.includes(row) ? code : undefined,
  };
  return {
    job,
    lostMs,
    repeats: changes.length * workers * (1 + 4_000 / recordMs),
  };
}

Deno.test("Slow replicas do not take the calls of a fast one that keeps to its quota", () => {
  const slow = { recordMs: 4_000, workers: 4 };
  const models = [slow, { ...limited(3), recordMs: 1_000, workers: 4 }, slow];
  const { ms, leastMs } = new SlowRun({
    rows: 400,
    models,
    kind: "sink",
    ...keyed,
  }).finish();
  assert(ms <= 1.4 * leastMs, `time ${ms / leastMs}`);
});

Deno.test("Drawn replicas, speeds, quotas, keys, bad records and failures keep order, bounds, work and time", () => {
  const seeds = Number(Deno.env.get("SEEDS") ?? 30);
  for (let seed = testSeed; seed < testSeed + seeds; seed++) {
    const { job, lostMs, repeats } = drawJob(seed), about = `SEED=${seed}`;
    const run = new SlowRun(job, seed), { leastMs } = run;
    const { ms, work, callsMax } = run.finish();
    checkRows(job, run, about);
    assert(callsMax <= job.models.length * job.models[0]!.workers!, about);
    assert(work <= 1.05 * job.rows + repeats, `${about}: work ${work}`);
    assert(
      ms <= 1.4 * leastMs + lostMs + 5_000,
      `${about}: ${ms} ms for ${leastMs}`,
    );
  }
});

/** Settled records leave the file of a buffer: at once, after `keep`, or for room. */
import { DatabaseSync } from "node:sqlite";
import { assert, assertEquals } from "@std/assert";
import { pause } from "../../../lib/base/pause.ts";
import { clockTrustMs } from "../../../lib/base/steady_clock.ts";
import { textOf } from "../../fixtures/drivers/direct_stage.ts";
import { skippedTime, wrongClock } from "../../fixtures/time/wrong_clock.ts";
import { until } from "../../fixtures/time/until.ts";
import { bytesIn } from "./files.ts";
import { payloadOf } from "./shop.ts";
import { DiskTrial } from "./trial.ts";

const mib = 1024 * 1024;

/** A read that starts at a cursor tells the file that the records before it are settled. */
async function settleAll(trial: DiskTrial): Promise<void> {
  await trial.read((await trial.read()).cursor);
}

function hasRecord({ paths }: DiskTrial, number: number): boolean {
  return bytesIn(paths.file).includes(textOf(payloadOf(number)));
}

Deno.test("settled bytes leave the file and its log, and the file shrinks", async () => {
  using trial = new DiskTrial();
  await using _running = await trial.writer();
  await trial.write([5]);
  await settleAll(trial);
  await until(() => !hasRecord(trial, 3));
  await trial.write(Array(12).fill(10), 100_000);
  await settleAll(trial);
  await trial.write([1]);
  await until(() => bytesIn(trial.paths.file).length < 2 * mib);
  assertEquals((await trial.read()).numbers, [trial.written]);
});

Deno.test("the bytes of a large write leave the log beside steady small ones", async () => {
  using trial = new DiskTrial({ max_bytes: 64 * mib });
  await using writer = await trial.writer();
  const large = (number: number) => ({ payload: payloadOf(number, 100_000) });
  await writer.write(Array.from({ length: 70 }, (_, i) => large(i + 1)));
  let isOver = false;
  const trickle = (async () => {
    while (!isOver) {
      await writer.write([{ payload: payloadOf(0) }]);
      await pause(20);
    }
  })();
  try {
    await settleAll(trial);
    await until(() => !hasRecord(trial, 68));
  } finally {
    isOver = true;
    await trickle;
  }
});

Deno.test("keep counts from the time at which a record is settled", async () => {
  using trial = new DiskTrial({ keep: "1s" });
  await using _running = await trial.writer();
  await trial.write([5]);
  const writtenMs = Date.now();
  await until(() => Date.now() > writtenMs + 1_500);
  const settledMs = Date.now();
  await settleAll(trial);
  await until(() => !hasRecord(trial, 3));
  assert(Date.now() - settledMs >= 1_000);
});

Deno.test("at max_bytes the oldest settled records go, and no unsettled one", async () => {
  using trial = new DiskTrial({ keep: "7d", max_bytes: 4 * mib });
  await using writer = await trial.writer();
  await trial.write(Array(30).fill(1), 100_000);
  await settleAll(trial);
  await trial.write(Array(20).fill(1), 100_000);
  const { numbers, gaps } = await trial.read();
  assert(numbers[0]! > 5 && numbers[0]! < 20, `${numbers}`);
  assertEquals([numbers.length, gaps], [51 - numbers[0]!, []]);

  // That read has gone back to the first kept record.
  const full = await writer.write([{ payload: payloadOf(0, mib) }])
    .catch(String);
  assert(full.includes('has reached "max_bytes"'), `${full}`);
  assertEquals((await trial.read()).numbers, numbers);
});

for (const days of [30, -30]) {
  Deno.test(`a clock that is wrong by ${days} days ends no keep, and dates no record in the future`, async () => {
    // Nothing expires just after the start of a process.
    using _later = skippedTime(clockTrustMs);
    using trial = new DiskTrial({ keep: "1h" });
    await using _running = await trial.writer();
    /** It also writes the time of the settlements, which can wait for the next write. */
    const expiredEnd = () =>
      trial.withFile((file) =>
        file.readSettled(({ logs }) => logs.expiredEnds()[0]!)
      );
    await trial.write([5]);
    await settleAll(trial);
    assertEquals(await expiredEnd(), 0);
    {
      using _clock = wrongClock(days * 24 * 3_600_000);
      await trial.write([5]);
      await settleAll(trial);
      assertEquals(await expiredEnd(), 0);
    }
    assertEquals(await expiredEnd(), 0);
    const { logs } = await trial.withFile((file) => file.read((it) => it.head));
    assert(logs[0]!.lastMs < Date.now() + 60_000);
  });
}

Deno.test("settled bytes leave the log when another program has ended its read", async () => {
  using trial = new DiskTrial();
  await using _running = await trial.writer();
  await trial.write([5]);
  {
    using other = new DatabaseSync(trial.paths.file);
    other.exec("begin; select count(*) from batches");
    await settleAll(trial);
    const { signal } = new AbortController();
    for (let round = 0; round < 3; round++) {
      await trial.withFile((file) => file.changed(signal));
    }
    assert(hasRecord(trial, 3));
  }
  await until(() => !hasRecord(trial, 3));
});

/** `offsets reset --to TIME` repeats the records from that time on, with their keys. Any other source refuses it. */
import { assertEquals, assertMatch, assertNotEquals } from "@std/assert";
import { passingTime } from "../../fixtures/time/passing_time.ts";
import { assertRows, rowsTo } from "./rows.ts";
import type { Origin, Plan } from "./subject.ts";
import type { Trial } from "./trial.ts";

export async function assertResetToTime(
  trial: Trial,
  open: (plan: Plan) => Promise<Origin>,
): Promise<void> {
  const { id, receiver, router, sourceStage } = trial, rows = rowsTo(8);
  const origin = await open({ rows: rows.length });
  const run = (time: string) =>
    router.ctl(
      "offsets",
      "reset",
      `${id}/${sourceStage}`,
      "--to",
      time,
      "--yes",
    );
  const reset = async (time: string): Promise<void> => {
    const { code, stderr } = await run(time);
    assertEquals(code, 0, stderr);
  };
  const arrive = async (from: number, to: number): Promise<void> => {
    await trial.until(() => receiver.rows.includes(rows[to - 1]!));
    assertRows(receiver.rows.splice(0), rows.slice(from, to));
  };
  await trial.apply(origin.options, {}, false);
  if (!origin.knowsTimes) {
    const { code, stderr } = await run("2020-01-31T08:00:00Z");
    assertNotEquals(code, 0);
    return assertMatch(
      stderr,
      /cannot go back|cannot find its records by time|has no times|without "keep" deletes/,
    );
  }
  await origin.put(rows.slice(0, 3));
  const time = await passingTime();
  await origin.put(rows.slice(3, 6));

  // The source has never run, and the router dies before it does.
  await reset(time);
  await router.restart();
  await router.ctl("enable", id);
  await arrive(3, 6);
  for (const beginning of ["1969-01-01T02:00:00+02:00", "earliest"]) {
    await reset(time);
    await arrive(3, 6);
    await reset(beginning);
    await arrive(0, 6);
  }

  await router.ctl("disable", id, "--drain");
  await origin.put(rows.slice(6, 7));
  await reset("2999-01-01T00:00:00Z");
  await origin.put(rows.slice(7));
  await router.ctl("enable", id);
  await arrive(7, 8);
  receiver.assertStableKeys();
}

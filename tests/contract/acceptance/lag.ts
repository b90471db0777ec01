/** The lag of a source equals the figure of its server: when it is caught up, and while it is held back. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { CheckpointClient } from "../../../clients/checkpoint_client.ts";
import { creditWindowRecords } from "../../../lib/core/limits.ts";
import type { SourceLag } from "../../../proto/messages/router.ts";
import { assertRows, rowsTo } from "./rows.ts";
import { needed, type Origin } from "./subject.ts";
import type { Trial } from "./trial.ts";

/** More rows than a source may have in flight. */
export const lagRows = 1.25 * creditWindowRecords;

export async function assertLag(trial: Trial, origin: Origin): Promise<void> {
  const { admin, receiver, id, sourceStage } = trial;
  const { unit, figure, knowsSettled, resumes } = needed(origin, "lag");
  const rows = rowsTo(lagRows);
  let lag: SourceLag | undefined;
  const reaches = (expected: () => Promise<number> | number) =>
    trial.until(async () => {
      const { status } = (await admin.getPipeline(id, { includeLag: true }))!;
      lag = status.lags[sourceStage];
      return lag?.unit === unit && Number(lag.amount) === await expected();
    }).catch(async (cause) => {
      const found = Deno.inspect(lag);
      throw new Error(`The lag is ${found}, not ${await expected()}`, {
        cause,
      });
    });

  receiver.limit = 3;
  await trial.apply(origin.options);
  await origin.put(rows.slice(0, 3));
  await trial.until(() => receiver.rows.length === 3);
  // The router's 0 can be a measurement from before these rows.
  if (knowsSettled) await trial.until(async () => await figure() === 0);
  await reaches(() => 0);
  const settled = knowsSettled ? 0 : await figure();
  const behind = async () => await figure() - settled;

  await origin.put(rows.slice(3, -5));
  await trial.until(() => receiver.held > 0);
  await reaches(behind);
  const before = lag!.amount;
  await origin.put(rows.slice(-5));
  await reaches(behind);
  assert(lag!.amount > before && before > 0n && lag!.ageMs > 0n);
  assert((await trial.stages())["out"]!.oldestMs > 0n);
  const labels = `pipeline="${id}",stage="${sourceStage}",unit="${unit}"`;
  assert((await admin.metrics())[`conveyor_source_lag{${labels}}`]! > before);

  receiver.limit = Infinity;
  await trial.until(() => receiver.rows.length >= rows.length);
  await reaches(() => 0);
  assertRows(receiver.rows, rows);
  assertEquals([lag!.ageMs, (await trial.stages())["out"]!.oldestMs], [0n, 0n]);
  await using checkpoints = await CheckpointClient.connect(trial.router.url);
  const words = async () =>
    (await checkpoints.cursorsInWords(`${id}/${sourceStage}`)).get(0) ?? "";
  const expected = await resumes(rows.length);
  await trial.until(async () => expected.test(await words()))
    .catch(async () => assertMatch(await words(), expected));
}

/** A gap is reported until an operator accepts it, also over a restart. With `stop`, the source waits. */
import { assertEquals, assertMatch } from "@std/assert";
import { assertRows, chunksOf, rowsTo } from "./rows.ts";
import { needed, type Origin } from "./subject.ts";
import type { Trial } from "./trial.ts";

export async function assertGapsReported(
  trial: Trial,
  origin: Origin,
): Promise<void> {
  const { id, admin, receiver, router } = trial;
  const [first, lost, second, lostToo, third] = chunksOf(rowsTo(10), 2);
  const arrival = (rows: readonly string[]) =>
    trial.until(() => receiver.rows.includes(rows.at(-1)!));
  const logs = (text: string) =>
    trial.until(() =>
      router.process.lines.some((line) =>
        line.includes(text) && line.includes(`${id}/`)
      )
    );
  const loseAndApply = async (rows: readonly string[], on_gap: string) => {
    await trial.until(async () => await trial.storedCursor() !== undefined);
    await admin.drainPipeline(id);
    // The read ends a moment after its last record is settled, and stores its cursor then.
    await trial.until(async () => (await admin.metrics()).conveyor_pulls === 0);
    assertEquals(await trial.gaps(), undefined);
    await needed(origin, "lose")(rows);
    await trial.apply({ ...origin.options, on_gap });
  };

  await trial.apply(origin.options);
  await origin.put(first!);
  await arrival(first!);

  await loseAndApply(lost!, "continue");
  await origin.put(second!);
  await arrival(second!);
  await logs("Gap found");
  const passed = await trial.gaps();
  assertEquals(passed?.waits, false);
  await router.restart("SIGTERM");
  await logs("Gap not accepted");
  assertEquals(await trial.gaps(), passed);
  assertMatch((await router.ctl("status", id)).stdout, /reads on.*gaps accept/);
  await admin.acceptGaps(id);

  await loseAndApply(lostToo!, "stop");
  await origin.put(third!);
  await trial.until(async () => (await trial.gaps())?.waits === true);
  const stopped = await trial.gaps();
  const cursor = await trial.storedCursor();
  await router.restart();
  await logs("Gap not accepted");
  assertEquals(await trial.gaps(), stopped);
  assertEquals(await trial.storedCursor(), cursor);
  assertRows([...new Set(receiver.rows)], [...first!, ...second!]);
  assertMatch((await router.ctl("gaps", "accept", id)).stdout, /accepted: /);
  // A source may report each lost file or object on its own.
  await trial.until(async () => {
    const again = (await trial.gaps())?.latest.map(({ what }) => what) ?? [];
    assertEquals(again.includes(stopped!.latest[0]!.what), false);
    if (again.length > 0) await admin.acceptGaps(id);
    return receiver.rows.includes(third!.at(-1)!);
  });
  assertRows([...new Set(receiver.rows)], [...first!, ...second!, ...third!]);
}

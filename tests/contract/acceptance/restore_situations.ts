/** The situations of a mirror whose router is restored from a snapshot, so that the target is ahead of it. */
import { assertEquals } from "@std/assert";
import { floorWarning } from "../../../lib/connectors/shared/mirror/backfill/floor.ts";
import { progressOf } from "../../../lib/connectors/shared/mirror/backfill/progress.ts";
import type { Mirror } from "./mirror.ts";

export const restoreSituations = {
  /** The source is idle, so only the router's count tells its copies apart. A function marks each copy. */
  async "restored router after copies"(mirror): Promise<void> {
    const { admin, id } = mirror.trial;
    const setName = async (name: string): Promise<void> => {
      await mirror.paused(() => {});
      await mirror.apply({ code: `if (after) after.name = "${name}"` });
    };
    const hasName = (name: string) =>
      mirror.has(mirror.table("items"), ["name"], Array(5).fill([name]));
    const restore = await copyAndSnapshot(mirror, "items");
    for (const name of ["first", "second", "third"]) {
      await setName(name);
      await admin.recopy(id);
      await hasName(name);
    }
    await restore();
    await resumed(mirror);
    await setName("last");
    // `verify` works with the targets that a test can damage.
    await (mirror.copies.damage ? mirror.verify("--repair") : admin.recopy(id));
    await hasName("last");
    assertEquals(warningsOf(mirror), 0);
  },

  /** The target is two gaps ahead, and the restored source passes only one. */
  async "restored router after gaps"(mirror): Promise<void> {
    const { trial, source } = mirror;
    const restore = await copyAndSnapshot(mirror, "items", "others");
    for (const id of [1, 2]) {
      await mirror.paused(async () => {
        await source.run(`delete from items where id = ${id}`);
        await source.loseLog();
      });
      await passGap(mirror);
    }
    await restore();
    await source.run(`delete from items where id = 3;
      update others set name = 'new'; insert into items values (1, 'back')`);
    await passGap(mirror);
    await mirror.equal("items", "others");
    assertEquals(warningsOf(mirror), 1);
    await trial.router.restart();
    await source.run("update items set name = 'last'");
    await mirror.equal("items");
  },

  /** The restored router has forgotten that the target has these migrations, and the changes behind them. */
  async "restored router after migrations"(mirror): Promise<void> {
    const { source } = mirror;
    const restore = await copyAndSnapshot(mirror, "items", "others");
    await source.run(`alter table others add column n int default 7;
      update others set n = 8 where id = 1`);
    for (
      const statements of [
        "update items set name = 'old' where id = 1",
        "alter table items rename column name to title; delete from items where id = 5",
        "alter table items add column name int default 7; delete from items where id = 4",
        "update items set name = 8 where id = 1; delete from items where id = 3",
      ]
    ) {
      await source.run(statements);
      await mirror.equal("items");
    }
    await settled(mirror);
    await restore();
    await resumed(mirror);
    await source.run("insert into items values (6, 'new', 9)");
    await mirror.equal("items", "others");
    assertEquals(warningsOf(mirror), 0);
  },
} satisfies { readonly [name: string]: (mirror: Mirror) => Promise<void> };

/** Returns a function that restores the router to the end of the first copy. */
async function copyAndSnapshot(
  mirror: Mirror,
  ...tables: readonly string[]
): Promise<() => Promise<void>> {
  await mirror.create(...tables);
  await mirror.apply();
  await mirror.equal(...tables);
  await settled(mirror);
  return await mirror.trial.router.snapshot();
}

/** A slot of PostgreSQL may have moved beyond the restored cursor, which is a gap. A binlog is only read again. */
async function resumed(mirror: Mirror): Promise<void> {
  const { trial, sourceConnector } = mirror;
  await trial.until(async () =>
    Boolean(
      (await trial.stages())["in"]?.recordsProcessed || await trial.gaps(),
    )
  );
  if (sourceConnector === "postgres" && await trial.gaps()) {
    await passGap(mirror);
  }
}

async function passGap(mirror: Mirror): Promise<void> {
  const { trial } = mirror;
  const offset = async () => progressOf(await trial.storedCursor())!.offset;
  await trial.until(async () => await trial.gaps() !== undefined);
  const before = await offset();
  await trial.admin.recopy(trial.id);
  await trial.until(async () => await offset() > before);
  await mirror.equal("items");
  await settled(mirror);
}

/** Waits until the stored cursor has no copy left. */
function settled({ trial }: Mirror): Promise<void> {
  return trial.until(async () => {
    const { tables = {}, queue, running } =
      progressOf(await trial.storedCursor()) ?? {};
    return Object.keys(tables).length > 0 && !running && queue!.length === 0;
  });
}

function warningsOf({ trial: { router } }: Mirror): number {
  return router.process.lines.filter((it) => it.includes(floorWarning)).length;
}

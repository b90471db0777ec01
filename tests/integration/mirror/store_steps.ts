/** What the tests of the mirrors in ClickHouse, OpenSearch and SQLite share: a driver, and steps with every type. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import type {
  SinkDriver,
  StageContext,
} from "../../../lib/connectors/shared/contract/contract.ts";
import type { Spec } from "../../../lib/connectors/shared/contract/definition.ts";
import type { MirrorInspector } from "../../../lib/connectors/shared/contract/inspection.ts";
import type { Record } from "../../../proto/messages/common.ts";
import { batchOf } from "../../fixtures/drivers/batches.ts";
import {
  type DirectSink,
  openSink,
  optionsOf,
  recordOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { progressOf } from "../../fixtures/routers/progress.ts";
import { until } from "../../fixtures/time/until.ts";
import { PostgresServer } from "../../fixtures/servers/postgres.ts";
import { createEveryType, insertEveryValue } from "./all_types.ts";
import { Changes } from "./changes.ts";
import type { StoreTarget } from "./stores.ts";
import { difference } from "./targets.ts";

export const stop = async (writing: Promise<unknown>): Promise<string> =>
  (await assertRejects(() => writing, Error)).message;

export async function trialOf<T>(spec: Spec<T>, target: StoreTarget) {
  const { driver } = await spec.loadMirror!() as { driver: SinkDriver<T> };
  const options = (more: object) =>
    optionsOf(spec, { ...Object.values(target.connector)[0], ...more });
  return {
    open: (id: string, more = {}) =>
      openSink(driver, options(more), stageOf(id)),
    openFor: (stage: StageContext, more = {}) =>
      openSink(driver, options(more), stage),
    check: (id: string, more = {}) =>
      driver.check!(options(more), stageOf(id), {
        database: "",
        tables: [{ schema: "public", name: id }],
        patterns: [],
        excluded: [],
        hasRun: false,
      }),
    /** The columns in which `verify` finds the target's row different. */
    differences: async (row: Partial<Record>) => {
      const inspector = await driver.inspect!(
        options({}),
        stageOf(),
        () => Promise.resolve(undefined),
      ) as MirrorInspector;
      const found = await inspector.compare(batchOf([recordOf(row, 0)]))
        .finally(() => inspector.close());
      return found.flatMap((it) =>
        it.kind === "different" ? it.columns : it.kind
      );
    },
    rows: async (name: string, columns = ["id", "email", "big"]) =>
      (await target.texts({ name, columns })).map((row) => row.join()).sort(),
  };
}

/** `swap` replaces the copy of the table "swapped" by one that has the last write. */
export async function assertNoticesSwap(
  open: (stage: StageContext) => Promise<DirectSink>,
  swap: () => Promise<void>,
): Promise<void> {
  const c = new Changes("swapped"), stage = stageOf("swapped");
  await using sink = await open(stage);
  const warnings = async () => {
    await sink.write([c.announce({ hasCopy: true })]);
    return stage.logged.filter((line) => line.includes("was replaced"));
  };
  // ClickHouse needs a new table for the second key.
  await sink.write([...c.start(), c.put({ id: 7 }), c.put({ id: "07" })]);
  assertEquals(await warnings(), []);
  await swap();
  assertMatch(`${await warnings()}`, /Run: conveyor verify swapped --repair/);
  assertEquals(stage.omitted, ["replaced_target"]);
}

/** `afterCopy` runs while the odd table has only ordinary values. */
export async function pipelineSteps(
  t: Deno.TestContext,
  target: StoreTarget,
  afterCopy?: () => Promise<void>,
) {
  await using source = await PostgresServer.start();
  await using router = await HostedRouter.start();
  const { sql, url } = source;
  const equal = async (): Promise<void> => {
    let differs: string | undefined;
    let trouble = "";
    await until(async () => {
      trouble = (await router.stage("shop", "copy"))?.trouble ?? "";
      differs = await difference(sql, target);
      return !differs || trouble.includes("FAILED_PRECONDITION");
    }, { progress: progressOf(router, "shop") }).catch(() => {});
    assertEquals(differs, undefined, trouble);
  };
  const odd = '"It\'s `a` \\ ""x"""';
  await createEveryType(sql);
  await sql.unsafe(`
    create table ${odd} (
      "a'b" text, "_id" timestamptz, "c.d\`\\" numeric(5,2), f4 real, f8 float8, at timestamptz, day date,
      n int, primary key ("a'b", "_id")
    );
    insert into ${odd} select repeat('''); \\', n), '2026-01-01'::date + n, n / 7.0, random(),
      random() * 10 ^ (n * 3 - 300), now() - n * interval '4.1 days', current_date + n, n
    from generate_series(0, 200) n`);

  await t.step("copies and follows every type and odd names", async () => {
    await insertEveryValue(sql);
    const postgres = { url, tables: ["public.*"], existing_rows: true };
    await router.apply(JSON.stringify({
      id: "shop",
      enabled: true,
      stages: [
        { id: "read", connector: { postgres } },
        { id: "copy", connector: target.connector },
      ],
      edges: ["read -> copy"],
    }));
    await equal();
    await afterCopy?.();
    await insertEveryValue(sql);
    await sql`update every_type set id = -id`;
    await equal();
  });

  await t.step("verify finds every type equal", async () => {
    const { code, stdout, stderr } = await router.ctl("verify", "shop");
    assertEquals(code, 0, stdout + stderr);
    assertMatch(stdout, /public\.every_type +[1-9]/);
  });

  await t.step("follows late extreme values and migrations", async () => {
    await sql.unsafe(`
      update ${odd} set at = 'infinity', day = '0001-01-01', "c.d\`\\" = 'NaN' where n = 1;
      delete from ${odd} where n > 190`);
    await equal();
    await sql.unsafe(
      `alter table ${odd} add r float8 default random(), alter f4 type float8, alter n type text using n || 'x'`,
    );
    await equal();
  });
}

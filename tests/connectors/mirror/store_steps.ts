/** The steps that the mirrors in ClickHouse, OpenSearch and SQLite all pass. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import type { SinkDriver } from "../../../lib/connector/contract.ts";
import type { Spec } from "../../../lib/connector/definition.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { PostgresServer } from "../servers/postgres.ts";
import { createEveryType, insertEveryValue } from "./all_types.ts";
import { Changes } from "./changes.ts";
import type { StoreTarget } from "./stores.ts";
import { difference } from "./targets.ts";

export const unchanged = ["big"];
const move = (c: Changes, from: number, id: number) =>
  c.put({ id }, { before: { id: from }, unchanged });
export const remove = (c: Changes, id: number) =>
  c.put({ id }, { op: "delete", before: { id }, after: null });
export const stop = async (writing: Promise<unknown>): Promise<string> =>
  (await assertRejects(() => writing, Error)).message;

export async function trialOf<T>(spec: Spec<T>, target: StoreTarget) {
  const { driver } = await spec.loadMirror!() as { driver: SinkDriver<T> };
  const options = (more: object) =>
    optionsOf(spec, { ...Object.values(target.connector)[0], ...more });
  return {
    open: (id: string, more = {}) =>
      openSink(driver, options(more), stageOf(id)),
    check: (id: string, names: string[], more = {}) =>
      driver.check!(options(more), stageOf(id), {
        database: "",
        tables: names.map((name) => ({ schema: "public", name })),
        patterns: [],
        excluded: [],
        hasRun: false,
      }),
    rows: async (name: string, columns = ["id", "email", "big"]) =>
      (await target.texts({ name, columns })).map((row) => row.join()).sort(),
  };
}

type Trial = Awaited<ReturnType<typeof trialOf>>;

export async function sharedSteps(
  t: Deno.TestContext,
  { open, check, rows }: Trial,
) {
  await t.step("a repeat from any record on ends the same", async () => {
    const c = new Changes("repeats");
    const records = [
      ...c.start(),
      ...[1, 2, 3].map((id) => c.copied({ id, big: `b${id}` })),
      c.end(),
      c.put({ id: 1, email: "a" }, { unchanged }),
      c.put({ id: 9, email: "never inserted" }, { unchanged }),
      move(c, 1, 4),
      move(c, 2, 1),
      c.put({ id: 2, big: "new" }),
      c.put({ id: 4, email: "d" }, { unchanged }),
      remove(c, 3),
    ];
    await using sink = await open("repeats");
    await sink.write(records.slice(0, 6));
    for (let from = 6; from >= 0; from -= 3) {
      await sink.write(records.slice(from));
      assertEquals(await rows("repeats"), ["1,,b2", "2,,new", "4,d,b1"]);
    }
    await using late = await open("repeats");
    for (const record of records) {
      await late.write([record]);
      assertEquals(await rows("repeats"), ["1,,b2", "2,,new", "4,d,b1"]);
    }
  });

  await t.step("a truncate and a copy remove only older rows", async () => {
    const c = new Changes("sweeps");
    await using sink = await open("sweeps");
    await sink.write([...c.start(), c.end(), c.put({ id: 1 })]);
    const old = [c.put({ id: 2 }), c.put({}, { op: "truncate" })];
    await sink.write([...old, ...[3, 4, 5].map((id) => c.put({ id }))]);
    await sink.write(old);
    assertEquals(await rows("sweeps", ["id"]), ["3", "4", "5"]);
    await sink.write([...c.start(), c.put({ id: 3 }), c.copied({ id: 4 })]);
    assertEquals(await rows("sweeps", ["id"]), ["3", "4", "5"]);
    await sink.write([c.end()]);
    assertEquals(await rows("sweeps", ["id"]), ["3", "4"]);
  });

  await t.step("a new origin wins with lower positions", async () => {
    const c = new Changes("origins"), next = new Changes("origins", "next");
    await using sink = await open("origins");
    for (let n = 0; n < 50; n++) c.announce();
    const rest = [1, 2, 3].map((id) => c.put({ id, email: "old" }));
    await sink.write([...c.start(), ...rest, remove(c, 3)]);
    assertMatch(
      await stop(sink.write([next.announce({ hasCopy: true })])),
      /has not got the rows that the source has copied/,
    );
    const start = next.start();
    const copied = [1, 3].map((id) => next.copied({ id, email: "new" }));
    await sink.write([...start, ...copied, next.end()]);
    assertEquals(await rows("origins"), ["1,new,", "3,new,"]);
  });

  await t.step("keeps a dropped column, and a function's field", async () => {
    const c = new Changes("columns");
    await using sink = await open("columns");
    await sink.write([...c.start(), c.copied({ id: 1, email: "a" }), c.end()]);
    c.table = { ...c.table, columns: [["id", "bigint"], ["n", "integer"]] };
    await sink.write([
      ...c.start(),
      c.copied({ id: 1, n: 7 }),
      c.copied({ id: 2 ** 40, n: 8, extra: "x" }),
      c.end(),
    ]);
    assertEquals(await rows("columns", ["id", "email", "n", "extra"]), [
      "1,a,7,",
      `${2 ** 40},,8,x`,
    ]);
    await using restarted = await open("columns");
    await restarted.write([
      c.put({ id: 1, n: 7 }),
      c.put({ id: 2 ** 40, n: 9 }),
    ]);
    assertEquals(await rows("columns", ["id", "email", "n", "extra"]), [
      "1,a,7,",
      `${2 ** 40},,9,`,
    ]);
  });

  await t.step("reads omitted values that exceed one answer", async () => {
    const c = new Changes("large"), ids = [1, 2, 3, 4, 5];
    await using sink = await open("large");
    const big = (id: number) => `${id}`.repeat(2_000_000);
    await sink.write([
      ...c.start(),
      ...ids.map((id) => c.put({ id, big: big(id) })),
    ]);
    await sink.write(ids.map((id) => move(c, id, id - 1)));
    const wanted = ids.map((id) => `${id - 1},,${big(id)}`);
    assertEquals((await rows("large")).join() === wanted.join(), true);
  });

  await t.step("apply refuses the copy of another mirror", async () => {
    assertEquals(await check("repeats", ["repeats", "new"]), []);
    assertMatch(
      await stop(check("other", ["repeats"], { replace_rows: true })),
      /stage repeats\/stage keeps the copy of "public.repeats" there/,
    );
  });
}

/** `prepare` makes the target of the table "foreign" with the row 9. */
export async function foreignStep(
  t: Deno.TestContext,
  { open, check, rows }: Trial,
  prepare: () => Promise<unknown>,
) {
  await t.step("takes over rows only with replace_rows", async () => {
    await prepare();
    const c = new Changes("foreign");
    const records = [...c.start(), c.copied({ id: 1 }), c.end()];
    await using careful = await open("foreign");
    assertMatch(await stop(check("foreign", ["foreign"])), /replace_rows/);
    assertMatch(await stop(careful.write(records)), /replace_rows/);
    assertEquals(await rows("foreign", ["id"]), ["9"]);
    await using sink = await open("foreign", { replace_rows: true });
    await sink.write(records);
    assertEquals(await rows("foreign", ["id"]), ["1"]);
  });
}

/**
 * `afterCopy` runs while the odd table has only ordinary values. `mendKey` is for a target that stops
 * when the key of the table `keys` gets another column.
 */
export async function pipelineSteps(
  t: Deno.TestContext,
  target: StoreTarget,
  afterCopy?: () => Promise<void>,
  mendKey?: () => Promise<unknown>,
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
    }).catch(() => {});
    assertEquals(differs, undefined, trouble);
  };
  const odd = '"It\'s `a` \\ ""x"""';
  await createEveryType(sql);
  await sql.unsafe(`
    create table keys (id int primary key, part int not null);
    insert into keys values (1, 1), (2, 1);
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

  await t.step("follows a key that gets another column", async () => {
    await sql.unsafe(`
      alter table keys drop constraint keys_pkey, add primary key (id, part);
      insert into keys values (1, 2); delete from keys where id = 2`);
    if (mendKey) {
      await until(async () =>
        /another key.*Rename or drop it/.test(
          (await router.stage("shop", "copy"))?.trouble ?? "",
        )
      );
      await mendKey();
    }
    await until(async () => !await difference(sql, target));
  });

  await t.step("stops at a restored table until recopy", async () => {
    await sql`create table kept as select generate_series(1, 3) id`;
    await sql`alter table kept add primary key (id)`;
    await until(async () => !await difference(sql, target));
    const restore = await target.backUp("kept");
    await sql`delete from kept where id = 1`;
    await equal();
    await router.ctl("drain", "shop");
    await router.restart("SIGTERM");
    await restore();
    await sql`insert into kept values (4)`;
    await router.ctl("enable", "shop");
    await until(async () =>
      /"public.kept".*has lost changes.*conveyor recopy shop/
        .test((await router.stage("shop", "copy"))?.trouble ?? "")
    );
    await router.ctl("recopy", "shop");
    await until(async () => !await difference(sql, target));
    assertEquals((await router.ctl("gaps", "-o", "json")).stdout, "[]\n");
  });
}

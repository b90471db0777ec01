/** PostgreSQL and SQLite show only whole transactions. The test makes the records, and so decides where batches end. */
import { assertEquals, assertRejects } from "@std/assert";
import { postgresSink } from "../../../lib/connectors/postgres/definition.ts";
import { driver as postgres } from "../../../lib/connectors/postgres/mirror/sink.ts";
import { sqliteSink } from "../../../lib/connectors/sqlite/definition.ts";
import { driver as sqlite } from "../../../lib/connectors/sqlite/mirror/store.ts";
import type { StageContext } from "../../../lib/connectors/shared/contract/contract.ts";
import { mirrorKeptPartBytes } from "../../../lib/connectors/shared/mirror/limits.ts";
import {
  type DirectSink,
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { SqliteFile } from "../sqlite/file.ts";
import { Changes } from "./changes.ts";
import { Memory } from "./memory.ts";

interface Subject {
  open(stage: StageContext): Promise<DirectSink>;
  query(text: string): Promise<readonly unknown[]>;
  readonly keptTable: string;
}

testOrSkip(postgresMissing, "whole transactions in PostgreSQL", async (t) => {
  await using server = await PostgresServer.start();
  const options = optionsOf(postgresSink, { url: server.url, mirror: true });
  const subject: Subject = {
    open: (stage) => openSink(postgres, options, stage),
    query: (text) => server.sql.unsafe(text).values(),
    keptTable: "conveyor.kept_changes",
  };
  await runSteps(t, subject);

  await t.step("the halves of a refused batch share a commit", async () => {
    await server
      .sql`create table swap (id int primary key, email text unique, big text)`;
    const { c, open, rows } = await begin(subject, "swap");
    await using sink = await open();
    await sink.write([
      c.put({ id: 1, email: "a" }),
      c.put({ id: 2, email: "b" }),
    ]);
    const swap = (x: string, y: string) => [
      c.put({ id: 1, email: "free" }),
      c.put({ id: 2, email: x }),
      c.put({ id: 1, email: y }),
    ];
    await sink.write(c.transaction(...swap("a", "b")));
    assertEquals(await rows(), "1,b 2,a");
    const refused = c.put({ id: 3, email: "a" });
    await assertRejects(() =>
      sink.write(c.transaction(...swap("b", "a"), refused))
    );
    assertEquals(await rows(), "1,b 2,a");
  });

  await t.step("a transaction can end in a table that waits", async () => {
    const { c, open, rows, puts } = await begin(subject, "going");
    const other = new Changes("waiting");
    await using sink = await open(true);
    other.skipTo(c);
    await sink.write([...other.start(), other.end()]);
    await server.sql`alter table waiting add check (id > 0)`;
    c.skipTo(other);
    await sink.write(c.transaction(...puts(1), other.put({ id: 0 })));
    assertEquals(await rows(), "1,");
  });

  await t.step("a deferred refusal lets only its table wait", async () => {
    const { c, open, rows, puts } = await begin(subject, "prompt");
    const other = new Changes("deferred");
    await using sink = await open(true);
    other.skipTo(c);
    await sink.write([...other.start(), other.end()]);
    await server.sql.unsafe(`
      create function refuse() returns trigger language plpgsql as $$ begin raise 'no'; end $$;
      create constraint trigger own after insert on deferred initially deferred
        for each row execute function refuse();
      alter table deferred enable always trigger own`);
    c.skipTo(other);
    const all = c.transaction(...puts(1), other.put({ id: 1 }), ...puts(2));
    await sink.write(all, 60_000, AbortSignal.timeout(20_000));
    assertEquals(await rows(), "1, 2,");
  });

  await t.step("a batch that was kept only in part is kept again", async () => {
    const { c, open, rows, puts } = await begin(subject, "half_kept");
    const big = "x".repeat(2 * mirrorKeptPartBytes);
    const all = c.transaction(c.put({ id: 1, email: "", big }), ...puts(2));
    const alter = (how: string) =>
      subject.query(`alter table ${subject.keptTable} ${how}`);
    await using failing = await open();
    await alter("add constraint one_part check (number = 0) not valid");
    await assertRejects(
      () => failing.write(all.slice(0, 1)),
      Error,
      "one_part",
    );
    await alter("drop constraint one_part");
    await using next = await open();
    for (const record of all) await next.write([record]);
    assertEquals(await rows(), "1, 2,");
  });

  await t.step("a router that was overtaken needs its lease", async () => {
    const { open, rows, puts } = await begin(subject, "frozen");
    await using frozen = await open();
    await using next = await open();
    await frozen.write(puts(1));
    await next.write(puts(2));
    const hasEnded = () => Promise.reject(new Error("the lease has ended"));
    await assertRejects(
      () => frozen.write(puts(3), undefined, undefined, hasEnded),
      Error,
      "the lease has ended",
    );
    assertEquals(await rows(), "1, 2,");
  });
});

Deno.test("whole transactions in SQLite", async (t) => {
  using file = new SqliteFile();
  const options = optionsOf(sqliteSink, {
    path: file.path,
    mirror: true,
    table: "{{table}}",
  });
  await runSteps(t, {
    open: (stage) => openSink(sqlite, options, stage),
    query: (text) => Promise.resolve(file.values(text)),
    keptTable: "_conveyor_kept_changes",
  });
});

/** Only a mirror that can ask its source for copies lets a table wait. */
const feed: NonNullable<StageContext["feed"]> = {
  typeRules: () => Promise.resolve(new Map()),
  isDirect: () => Promise.resolve(true),
  recopy: () => Promise.resolve([]),
};

/** Copies an empty table. Each sink of `open` stands for a router. */
async function begin(subject: Subject, name: string) {
  const c = new Changes(name), memory = new Memory();
  const stage = { ...stageOf(name), memory, gaps: memory };
  const open = (hasFeed = false) =>
    subject.open(hasFeed ? { ...stage, feed } : stage);
  await using sink = await open();
  await sink.write([...c.start(), c.end()]);
  const rows = async () =>
    (await subject.query(`select id, email from ${name} order by id`)).join(
      " ",
    );
  const puts = (...ids: number[]) => ids.map((id) => c.put({ id, email: "" }));
  return { c, memory, open, rows, puts };
}

async function runSteps(t: Deno.TestContext, subject: Subject): Promise<void> {
  await t.step(
    "a transaction waits for its end, also on another router",
    async () => {
      const { c, open, rows, puts } = await begin(subject, "moved");
      await using one = await open();
      await using other = await open();
      const first = c.transaction(...puts(1, 2)).slice(0, -1);
      const second = c.transaction(...puts(3, 4), c.remove(3), ...puts(5));
      await one.write(first.slice(0, 1));
      assertEquals(await rows(), "");
      await one.write([first[1]!, second[0]!]);
      assertEquals(await rows(), "1, 2,");
      await other.write([...first, ...second.slice(0, 3)]);
      assertEquals(await rows(), "1, 2,");
      await one.write(second.slice(3));
      assertEquals(await rows(), "1, 2, 4, 5,");
      const third = c.transaction(...puts(6, 7));
      await other.write(third.slice(0, 1));
      await one.write(third.slice(1));
      assertEquals(await rows(), "1, 2, 4, 5, 6, 7,");
    },
  );

  await t.step(
    "a failure leaves no part of a transaction, also behind a truncate or a large row",
    async () => {
      const { c, open, rows, puts } = await begin(subject, "failed");
      await using sink = await open();
      await sink.write(puts(1));
      const big = "x".repeat(2 * mirrorKeptPartBytes);
      const all = c.transaction(
        c.put({}, { op: "truncate" }),
        c.put({ id: 2, email: "", big }),
        ...puts(3, 4),
      );
      const malformed = { ...all[3], payload: new Uint8Array([0]) };
      const fail = (...records: typeof all) =>
        assertRejects(() => sink.write(records), Error, "Mend the function");
      await fail(...all.with(3, malformed));
      await sink.write(all.slice(0, 2));
      // A kept record would not pass the mended function.
      await fail(all[2]!, malformed);
      await fail(all[2]!, malformed, all[4]!);
      assertEquals(await rows(), "1,");
      await sink.write(all.slice(2));
      assertEquals(await rows(), "2, 3, 4,");
      assertEquals(
        `${await subject.query("select length(big) from failed where id = 2")}`,
        `${big.length}`,
      );
      assertEquals(
        `${await subject.query(`select max(size) from ${subject.keptTable}`)}`,
        "0",
      );
    },
  );

  await t.step(
    "a migration of another table does not cut a transaction",
    async () => {
      const { c, open, rows, puts } = await begin(subject, "uncut");
      const other = new Changes("migrated");
      const notice = (hasCopy: boolean) =>
        other.announce({
          hasCopy,
          details: other.table.columns.map(([id]) => ({ id })),
        });
      await using sink = await open();
      other.skipTo(c);
      await sink.write([notice(false), other.start()[1]!, other.end()]);
      c.skipTo(other);
      other.table = {
        ...other.table,
        columns: [...other.table.columns, ["more", "text"]],
      };
      const all = c.transaction(
        ...puts(1),
        notice(true),
        other.put({ id: 1, more: "m" }),
      );
      for (const record of all.slice(0, -1)) await sink.write([record]);
      assertEquals(await rows(), "");
      await sink.write(all.slice(-1));
      assertEquals(await rows(), "1,");
      assertEquals(`${await subject.query("select more from migrated")}`, "m");
    },
  );

  for (const [name, parts] of [["all", "0, 1"], ["first", "0"]] as const) {
    await t.step(
      `the loss of kept changes stops the mirror until a new copy: ${name}`,
      async () => {
        const id = `lost_${name}`;
        const { c, memory, open, rows, puts } = await begin(subject, id);
        const all = c.transaction(...puts(1, 2, 3));
        {
          await using sink = await open();
          for (const record of all.slice(0, 2)) await sink.write([record]);
        }
        await subject.query(
          `delete from ${subject.keptTable} where number in (${parts})`,
        );
        await using sink = await open();
        await assertRejects(
          () => sink.write(all.slice(2), 60_000, AbortSignal.timeout(20_000)),
          Error,
          `Run: conveyor recopy ${id}`,
        );
        memory.accept();
        await sink.write([
          ...all.slice(2),
          ...c.start(),
          c.copied({ id: 1, email: "" }),
          c.end(),
        ]);
        assertEquals(await rows(), "1,");
      },
    );
  }

  await t.step("a new origin leaves the kept changes out", async () => {
    const { c, open, rows, puts } = await begin(subject, "origins");
    const next = new Changes("origins", "second");
    await using sink = await open();
    await sink.write([c.transaction(...puts(1))[0]!, ...next.start()]);
    assertEquals(await rows(), "");
    await sink.write([next.copied({ id: 2, email: "" }), next.end()]);
    assertEquals(await rows(), "2,");
  });
}

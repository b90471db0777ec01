/** The PostgreSQL mirror with records that the test makes, for repeats and races that a source rarely shows. */
import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { postgresSink } from "../../../lib/connectors/postgres/definition.ts";
import { driver } from "../../../lib/connectors/postgres/mirror/sink.ts";
import { BatchView } from "../../../lib/core/records/batch_view.ts";
import { BlockBatch } from "../../../lib/core/records/blocks/block_batch.ts";
import type { CellForm } from "../../../lib/core/records/cell_json.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { Changes } from "./changes.ts";
import { MigratingTable } from "./migrating_table.ts";

testOrSkip(postgresMissing, "postgres mirror", async (t) => {
  await using server = await PostgresServer.start();
  const { sql, url } = server;
  const open = (name: string, more: object = {}) =>
    openSink(
      driver,
      optionsOf(postgresSink, { url, mirror: true, ...more }),
      stageOf(name),
    );
  const rows = async (table: string): Promise<string[]> =>
    (await sql.unsafe(`select t::text from ${table} t order by id`)).map((
      { t },
    ) => t);
  const stop = async (writing: Promise<unknown>): Promise<string> =>
    (await assertRejects(() => writing, Error)).message;
  const withEmails = (name: string) =>
    sql.unsafe(
      `create table ${name} (id int primary key, email text unique, big text)`,
    );

  await t.step(
    "skips what it has, also if another router wrote it",
    async () => {
      await withEmails("repeats");
      const c = new Changes("repeats");
      await using one = await open("repeats");
      await using other = await open("repeats");
      const first = [...c.start(), c.end(), c.put({ id: 1, email: "a" })];
      const second = [
        c.put({ id: 1, email: "b" }),
        c.put({ id: 2, email: "a" }),
      ];
      const third = [
        c.put({ id: 2, email: "c" }),
        c.put({ id: 1, email: "a" }),
      ];
      await one.write(first);
      await other.write([...first, ...second, ...first, ...third]);
      await one.write(second);
      assertEquals(await rows("repeats"), ["(1,a,)", "(2,c,)"]);
    },
  );

  await t.step(
    "a rename to a taken name costs a copy only if it may be a repeat",
    async () => {
      const options = optionsOf(postgresSink, { url, mirror: true });
      const table = new MigratingTable(
        "taken",
        (stage) => openSink(driver, options, stage),
      );
      const id = ["id", "integer"] as const;
      const email = ["email", "text"] as const,
        next = ["next", "text"] as const;
      table.take({ columns: { 1: id, 2: email, 3: next } });
      await table.copy([{ id: 1, email: "old", next: "new" }]);
      await table.migrate({ columns: { 1: id, 3: email } });
      assertEquals([...await sql`select email from taken`], [{ email: "new" }]);
      assertEquals(table.requests, 0);
      // The target has got the next migration from a router that was then restored.
      await sql`alter table taken rename email to next`;
      await sql`alter table taken add email text`;
      await table.migrate({ columns: { 1: id, 3: next, 4: email } });
      assertEquals(table.requests, 1);
    },
  );

  const lines = (from: number, count: number, ...cells: string[]) =>
    Array.from({ length: count }, (_, n) => [from + n, ...cells]);

  await t.step("stores the same for blocks as for their records", async () => {
    const random = seededRandom(1);
    const pick = (...all: string[]) => all[Math.floor(random() * all.length)]!;
    const types = {
      paid: "boolean",
      at: "timestamp with time zone",
      doc: "json",
    };
    const forms: CellForm[] = [
      "number",
      "text",
      "boolean",
      "timestamp",
      "json",
    ];
    const cells = lines(0, 600).map(([id]) => [
      id,
      pick("\\N", "", "NULL", '{é,"', "\\\\.", "a\\tb\\n\\v\\\\N"),
      pick("t", "f", "\\N"),
      pick("2026-01-31 10:00:00.5+00", "0044-03-15 00:00:00+00 BC", "infinity"),
      pick('"\\\\n"', ' {"a":\\t1} ', "1.50", "\\N"),
    ]);
    // Lines cannot go into a column of text, which gets the texts of records.
    for (const [n, own] of [{}, { paid: "text" }, { at: "text" }].entries()) {
      const stored = [];
      for (const way of ["records", "blocks"]) {
        const name = `${way}_${n}`, c = new Changes(name);
        const columns = c.table.columns.slice(0, 2);
        c.table = {
          ...c.table,
          columns: [...columns, ...Object.entries(types)],
        };
        await sql.unsafe(
          `create table ${name} (id int primary key, email text, ${
            Object.entries({ ...types, ...own }).map((it) => it.join(" "))
          })`,
        );
        await using sink = await open(name);
        // COPY meets this row in the second block.
        await sink.write([...c.start(), c.put({ id: 400 })]);
        for (const part of [cells.slice(0, 300), cells.slice(300)]) {
          const batch = BlockBatch.of(c.block(part, forms));
          await sink.write(
            way === "blocks" ? batch : new BatchView(batch.bytes),
          );
        }
        stored.push(await rows(name));
      }
      assertEquals(stored[1], stored[0]);
    }
    // Only the first row of a block has gone as a record.
    const parts =
      await sql`select count(*)::int from blocks_0 group by xmin::text order by min(id)`;
    assertEquals(parts.map(({ count }) => count), [1, 299, 1, 299]);
  });

  await t.step("a late router's lines bring no deleted row back", async () => {
    const c = new Changes("late_lines");
    await using late = await open("late_lines");
    await using next = await open("late_lines");
    await late.write(c.start());
    const chunk = BlockBatch.of(c.block(lines(0, 600, "a", "b")));
    await late.write(chunk.slice(0, 300));
    await next.write(chunk);
    await next.write(Array.from({ length: 299 }, (_, n) => c.remove(301 + n)));
    await late.write(chunk.slice(301, 600));
    assertEquals(await server.count("late_lines"), 301);
  });

  await t.step("a new copy in blocks keeps only its own rows", async () => {
    const c = new Changes("renewed");
    await using sink = await open("renewed");
    const write = (from: number) =>
      sink.write(BlockBatch.of(c.block(lines(from, 300, "a", "b"))));
    await sink.write([...c.start(), c.end()]);
    await sink.write([100, 400, 900].map((id) => c.put({ id })));
    await sink.write(c.start());
    // COPY does not meet this row, although its key is among the old ones.
    await sql`delete from renewed where id = 100`;
    await write(0);
    await write(300);
    await sink.write([c.end()]);
    assertEquals(await server.count("renewed"), 600);
  });

  await t.step("names the row of a block that the target refuses", async () => {
    await sql`create table fussy (id int primary key check (id <> 250), email text, big text)`;
    const c = new Changes("fussy");
    await using sink = await open("fussy");
    await sink.write(c.start());
    const chunk = BlockBatch.of(c.block(lines(0, 300, "a", "b")));
    assertStringIncludes(await stop(sink.write(chunk)), '{"id":250}');
    await sql`alter table fussy drop constraint fussy_id_check`;
    await sink.write(chunk);
    assertEquals(await server.count("fussy"), 300);
  });

  await t.step(
    "skips the repeats of a table that has become a partition",
    async () => {
      await sql`create table parts (id int primary key, email text, big text) partition by list (id)`;
      const part = new Changes("part_1");
      const parts = new Changes("parts", part.table.origin, 1_000n);
      const details = part.table.columns.map(([id]) => ({ id }));
      await using sink = await open("parts");
      await sink.write([
        part.announce({ details }),
        ...part.start(),
        part.end(),
      ]);
      const bound = "FOR VALUES IN (1)";
      const batch = [
        part.announce({ details, hasCopy: true }),
        part.put({ id: 1 }),
        parts.announce({
          details,
          partitioning: {
            by: { method: "list", columns: ["id"] },
            partitions: [{ id: "1", schema: "public", name: "part_1", bound }],
            missing: "drop",
          },
        }),
      ];
      await sink.write(batch);
      await sink.write([...batch, parts.put({ id: 1, email: "a" })]);
      assertEquals(await rows("part_1"), ["(1,a,)"]);
    },
  );

  await t.step(
    "the advice frees the table of a mirror that has ended",
    async () => {
      await withEmails("freed");
      await sql`create table freed_notes (id int references freed on delete cascade)`;
      const c = new Changes("freed");
      await using ended = await open("ended");
      await ended.write([...c.start(), c.copied({ id: 1 }), c.end()]);
      await sql`insert into freed_notes values (1)`;
      await using sink = await open("freed", { replace_rows: true });
      const copy = [...c.start(), c.copied({ id: 2 }), c.end()];
      await sql.unsafe(/delete from .*/.exec(await stop(sink.write(copy)))![0]);
      await sink.write(copy);
      assertEquals(
        [await rows("freed"), await rows("freed_notes")],
        [["(2,,)"], ["(1)"]],
      );
    },
  );

  await t.step(
    "applies a swap of unique values, and the parts of a split record",
    async () => {
      await withEmails("swaps");
      const c = new Changes("swaps");
      await using sink = await open("swaps");
      await sink.write([
        ...c.start(),
        c.put({ id: 1, email: "a" }),
        c.put({ id: 2, email: "b" }),
      ]);
      const swap = [[1, "x"], [2, "a"], [1, "b"]].map(([id, email]) =>
        c.put({ id, email })
      );
      await sink.write(swap);
      await sink.write([{ ...c.put({ id: 3 }), metadata: swap[2]!.metadata! }]);
      assertEquals(await rows("swaps"), ["(1,b,)", "(2,a,)", "(3,,)"]);
    },
  );

  await t.step(
    "copies over rows that changes have written, and a new copy removes old rows",
    async () => {
      await withEmails("again");
      let c = new Changes("again");
      await using sink = await open("again");
      const chunk = (from: number) =>
        Array.from({ length: 300 }, (_, n) => c.copied({ id: from + n }));
      await sink.write([
        ...c.start(),
        ...chunk(0),
        c.put({ id: 400, email: "a" }),
      ]);
      await sink.write([...chunk(300), c.end(), c.put({ id: 1, email: "a" })]);
      assertEquals(await server.count("again"), 600);
      c = new Changes("again", "second");
      const start = c.start();
      await sink.write([...start, c.put({ id: 700 })]);
      await sink.write([...start, c.copied({ id: 2, email: "a" }), c.end()]);
      assertEquals(await rows("again"), ["(2,a,)", "(700,,)"]);
    },
  );

  await t.step(
    "replaces a very large row, and keeps the values that only the target has",
    async () => {
      const c = new Changes("huge");
      await using sink = await open("huge");
      const put = (text: string) =>
        c.put({ id: 1, email: text, big: text.repeat(3e6) });
      const found = () =>
        sql`select to_jsonb(huge) - 'big' as row, length(big) from huge`
          .values();
      await sink.write([...c.start(), put("a")]);
      await sink.write([...c.start(), put("\n"), c.end()]);
      assertEquals([...await found()], [[{ id: 1, email: "\n" }, 3e6]]);
      await sql`alter table huge add own int; update huge set own = 1`.simple();
      await sink.write([put("b")]);
      assertEquals([...await found()], [[{ id: 1, email: "b", own: 1 }, 3e6]]);
    },
  );

  await t.step(
    "stops at a refused change, and goes on when the target is mended",
    async () => {
      await sql`create table picky (id int primary key, email varchar(3), big text not null)`;
      const c = new Changes("picky");
      c.table = {
        ...c.table,
        columns: [["id", "integer"], ["email", "character varying(3)"]],
      };
      await using sink = await open("picky");
      const batch = [
        ...c.start(),
        c.put({ id: 1, email: "a", big: "added" }),
        c.put({ id: 2, email: "b" }),
        c.put({ id: 3, email: "long" }),
        c.put({ id: 4, more: "added" }),
      ];
      const mend = async (said: string, statement?: string) => {
        const message = await stop(sink.write(batch));
        assertStringIncludes(message, said);
        await sql.unsafe(statement ?? /alter table .*/.exec(message)![0]);
      };
      await mend('table "public.picky" with the key {"id":2}: null value');
      assertEquals(await rows("picky"), ["(1,a,added)"]);
      await mend(
        '{"id":3}: value too long',
        "alter table picky alter email type text",
      );
      await mend('{"id":4}: the field "more" has no column');
      await sink.write(batch);
      assertEquals((await rows("picky")).slice(2), [
        "(3,long,,)",
        "(4,,,added)",
      ]);
    },
  );

  await t.step(
    "stops if the target lacks a copy or has lost changes",
    async () => {
      const c = new Changes("lost");
      await using sink = await open("lost");
      const startOver = "Run: conveyor recopy lost";
      for (const record of [c.announce({ hasCopy: true }), c.put({ id: 1 })]) {
        assertStringIncludes(await stop(sink.write([record])), startOver);
      }
      await sink.write([...c.start(), c.put({ id: 1 })]);
      await sql`update conveyor.mirrors set position = '', writes = 0 where mirror = 'lost/stage'`;
      assertStringIncludes(
        await stop(sink.write([c.put({ id: 2 })])),
        "has lost changes",
      );
      await using restarted = await open("lost");
      assertStringIncludes(
        await stop(restarted.write([c.put({ id: 2 })])),
        startOver,
      );
      await restarted.write([...c.start(), c.copied({ id: 3 }), c.end()]);
      assertEquals(await rows("lost"), ["(3,,)"]);

      // A new session finds the loss again between the two notices that start a copy.
      await sql`update conveyor.mirrors set position = '', writes = 0 where mirror = 'lost/stage'`;
      const [announced, begun] = c.start();
      await restarted.write([announced!]);
      await stop(restarted.write(["{}"]));
      await restarted.write([begun!, c.copied({ id: 4 }), c.end()]);
      assertEquals(await rows("lost"), ["(4,,)"]);
    },
  );

  await t.step("takes the table of a mirror that has ended", async () => {
    const c = new Changes("heirloom");
    await using ended = await open("ended");
    await ended.write([...c.start(), c.put({ id: 1 })]);
    await using heir = await open("heir", { replace_rows: true });
    const batch = [...c.start(), c.copied({ id: 2 }), c.end()];
    await sql.unsafe(/delete from .*/.exec(await stop(heir.write(batch)))![0]);
    await heir.write(batch);
    assertEquals(await rows("heirloom"), ["(2,,)"]);
  });

  await t.step("gives a table without a key the source's key", async () => {
    await sql`create table theirs as select 1 as id`;
    const c = new Changes("theirs");
    await using sink = await open("theirs", { replace_rows: true });
    await sink.write([...c.start(), c.copied({ id: 2 }), c.end()]);
    await sink.write([c.put({ id: 2, email: "a" })]);
    assertEquals(await rows("theirs"), ["(2,a,)"]);
  });

  await t.step(
    "shows the old rows while it builds a table again, also after a restart",
    async () => {
      const c = new Changes("rebuilt");
      await using first = await open("rebuilt");
      await first.write([...c.start(), c.put({ id: 1, email: "a" }), c.end()]);
      c.table = {
        ...c.table,
        columns: c.table.columns.with(0, ["id", "date"]),
      };
      const [one, two] = ["2024-01-01", "2024-01-02"];
      const begun = [c.announce(), c.put({ id: two }), ...c.start()];
      await first.write([...begun, c.copied({ id: one })]);
      await using second = await open("rebuilt");
      await second.write([...begun, c.put({ id: two, email: "b" })]);
      assertEquals(await rows("rebuilt"), ["(1,a,)"]);
      const end = c.end();
      await second.write([end]);
      await first.write([end]);
      assertEquals(await rows("rebuilt"), [`(${one},,)`, `(${two},b,)`]);
    },
  );

  await t.step(
    "lets a migration outlive the timeout of its batch",
    async () => {
      await sql.unsafe(
        `create table slow (id int primary key, email text, big text);
      create function waits(bigint) returns boolean language sql
        as 'select pg_advisory_xact_lock_shared(1) is not null';
      alter table slow add check (waits(id))`,
      );
      const c = new Changes("slow");
      await using sink = await open("slow");
      await sink.write([...c.start(), c.put({ id: 1 })]);
      using holder = await sql.reserve();
      await holder`select pg_advisory_lock(1)`;
      c.table = { ...c.table, columns: [["id", "bigint"]] };
      const batch = [c.announce(), c.put({ id: 2 ** 40 })];
      assertStringIncludes(
        await stop(sink.write(batch, 300)),
        "is still migrating",
      );
      await until(async () =>
        (await sql`select from pg_locks where not granted`).length > 0
      );
      await holder`select pg_advisory_unlock(1)`;
      await sink.write(batch);
      assertEquals(await server.count("slow"), 2);
    },
  );

  await t.step(
    "lets each query of a notice outlive the timeout of its batch",
    async () => {
      const c = new Changes("patient");
      await using sink = await open("patient");
      await sink.write(c.start());
      using holder = await sql.reserve();
      await holder`begin; lock conveyor.mirror_tables`.simple();
      const batch = [c.announce(), c.put({ id: 1 })];
      const message = await stop(sink.write(batch, 300));
      await holder`commit`;
      assertStringIncludes(message, "is still migrating");
      await sink.write(batch);
      assertEquals(await rows("patient"), ["(1,,)"]);
    },
  );

  await t.step(
    "stops at a new foreign key if it may not switch triggers off",
    async () => {
      await sql.unsafe(`create role plain login password 'secret';
      grant all on schema conveyor, public to plain;
      grant all on all tables in schema conveyor to plain`);
      const c = new Changes("parents");
      await using sink = await open("parents", {
        url: url.replace("postgres:elephant", "plain:secret"),
      });
      await sink.write([...c.start(), c.put({ id: 1 })]);
      await sql.unsafe(
        `create table children (id int references parents on delete cascade);
      insert into children values (1)`,
      );
      const move = c.put({ id: 2 }, { before: { id: 1 } });
      assertStringIncludes(
        await stop(sink.write([move])),
        "grant set on parameter",
      );
      assertEquals(await rows("children"), ["(1)"]);
    },
  );

  await t.step("runs no text of a record as SQL", async () => {
    const c = new Changes("odd");
    c.table = { ...c.table, columns: [["id", "integer, other text"]] };
    await using sink = await open("odd");
    assertStringIncludes(
      await stop(sink.write(c.start())),
      "no name of a type",
    );
  });
});

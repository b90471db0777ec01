/** Each rule that keeps a copy exact while changes flow. A step fails if its rule is removed. */
import { assert, assertEquals } from "@std/assert";
import { ChunkReader } from "../../../lib/connectors/postgres/backfill/chunk_reader.ts";
import { PostgresCopier } from "../../../lib/connectors/postgres/backfill/copier.ts";
import { stateOf } from "../../../lib/connectors/postgres/backfill/copy_state.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { CopyTrial } from "./copy.ts";

shortenPolls();

/** Runs `work` once, between the query of the `nth` chunk from now and its marker. */
function afterChunk(work: () => Promise<unknown>, nth = 1): void {
  const { ranges } = ChunkReader.prototype;
  ChunkReader.prototype.ranges = async function (...given) {
    const rows = await ranges.apply(this, given);
    if (--nth > 0) return rows;
    ChunkReader.prototype.ranges = ranges;
    await work();
    return rows;
  };
}

/** Reads until the copy has waited twice for a transaction, or has ended without waiting. */
async function waitsOrEnds(copy: CopyTrial): Promise<void> {
  const { prototype } = PostgresCopier, unseen = prototype["unseen"];
  let waits = 0;
  prototype["unseen"] = async function () {
    const pause = await unseen.call(this);
    if (pause) waits++;
    return pause;
  };
  await copy.until(() => waits > 1 || copy.notices("items").includes("copied"))
    .finally(() => prototype["unseen"] = unseen);
}

testOrSkip(postgresMissing, "postgres copy rules", async (t) => {
  await using server = await PostgresServer.start();
  await server.restart(
    "synchronous_commit=local",
    "synchronous_standby_names=nobody",
  );
  const { sql } = server;

  /** The rows take three chunks. Rows 5 and 9,500 have a large value. */
  async function trial(): Promise<CopyTrial> {
    await sql.unsafe(`drop table if exists items;
      create table items (id int primary key, n int, large text);
      alter table items alter large set storage external;
      insert into items select i, 0, case when i in (5, 9500) then repeat('x', 9000) end
      from generate_series(1, 10000) i`);
    return new CopyTrial(server, { tables: ["items"] });
  }
  const hasChunk = (copy: CopyTrial) => stateOf(copy.cursor)?.running?.after;

  /** Commits so that the WAL has the change, and no query sees it until the result is called. */
  async function hiddenCommit(statement: string): Promise<() => Promise<void>> {
    const done = sql.unsafe(`set local synchronous_commit = on; ${statement}`)
      .execute();
    const held = sql`from pg_stat_activity where wait_event = 'SyncRep'`;
    await until(async () => (await sql`select ${held}`).length > 0);
    return async () => {
      await sql`select pg_cancel_backend(pid) ${held}`;
      await done;
    };
  }
  const hasUpdate = (copy: CopyTrial) =>
    copy.seen.some(({ payload }) => payload.startsWith('{"op":"update"'));
  /** Such a commit passes with the first chunk, and changes a row of the last one. */
  async function passHiddenCommit(copy: CopyTrial) {
    let show!: () => Promise<void>;
    afterChunk(async () => {
      show = await hiddenCommit("update items set n = 1 where id = 9999");
    });
    await copy.until(() => hasUpdate(copy) && hasChunk(copy));
    return show;
  }

  await t.step(
    "visible: a chunk waits for a commit that has passed",
    async () => {
      await using copy = await trial();
      const show = await passHiddenCommit(copy);
      await waitsOrEnds(copy);
      await show();
      await copy.equals("items");
    },
  );

  await t.step(
    "start: also for a commit that an earlier read passed",
    async () => {
      await using copy = await trial();
      const show = await passHiddenCommit(copy);
      await copy.stop();
      await waitsOrEnds(copy);
      await show();
      await copy.equals("items");
      // The second read went on behind the last chunk.
      assertEquals(copy.seen.filter(({ isCopied }) => isCopied).length, 10_000);
    },
  );

  await t.step("drop: a change wins over the row of a chunk", async () => {
    await using copy = await trial();
    afterChunk(() =>
      sql.unsafe(
        `delete from items where id = 1; update items set n = 1 where id = 2;
        update items set id = -3 where id = 3`,
      )
    );
    await copy.equals("items");
  });

  await t.step("drop: a truncate empties the chunk", async () => {
    await using copy = await trial();
    afterChunk(() =>
      sql.unsafe("truncate items; insert into items values (7)")
    );
    await copy.equals("items");
  });

  for (const isolation of ["read committed", "repeatable read"]) {
    await t.step(
      `lock: a chunk sees the rows of a rewrite that it has waited for, with ${isolation}`,
      async () => {
        await using copy = await trial();
        const sinksBehind = () => Promise.resolve({ takeBlocks: true });
        Object.assign(copy.stage, { sinksBehind });
        await sql.unsafe(
          `alter role current_user set default_transaction_isolation = '${isolation}'`,
        );
        let rewrite: Promise<unknown> | undefined;
        afterChunk(() => {
          // The stream lacks such a column, so it causes no new copy.
          rewrite = sql.unsafe(`do $$ begin
            alter table items add twice int generated always as (2 * n) stored;
            while not exists(select from pg_locks where not granted) loop perform pg_sleep(0.002); end loop;
          end $$`).execute();
          return until(async () =>
            (await sql`select from pg_stat_activity where wait_event = 'PgSleep'`)
              .length > 0
          );
        });
        await copy.settle();
        await rewrite;
        await sql`alter role current_user reset all`;
        assertEquals(copy.rows("items").length, 10_000);
      },
    );
  }

  await t.step(
    "merge: an update without its large value joins the row",
    async () => {
      await using copy = await trial();
      afterChunk(() =>
        sql.unsafe(
          `update items set n = 1 where id = 5; update items set n = null where id = 5`,
        )
      );
      await copy.equals("items");
    },
  );

  await t.step(
    "again: such an update moves a row behind the copy",
    async () => {
      await using copy = await trial();
      afterChunk(() => sql`update items set id = -1 where id = 9500`, 3);
      await copy.until(() => hasChunk(copy));
      await copy.until(() => !stateOf(copy.cursor)!.running);
      // The copy is complete but for this key, and the row moves on.
      await copy.stop();
      await sql`update items set id = -2 where id = -1`;
      await copy.equals("items");
      assertEquals(
        copy.notices("items").filter((it) => it === "copy").length,
        1,
      );
    },
  );

  await t.step(
    "columns: old rows get the default of a new column",
    async () => {
      await using copy = await trial();
      afterChunk(() => sql`alter table items add early float8 default 1.5`);
      await copy.equals("items");
      const copiesAgain = async (statement: string) => {
        const { length } = copy.seen;
        await sql.unsafe(statement);
        await copy.until(() =>
          copy.seen.slice(length).some(({ notice }) => notice?.kind === "copy")
        );
        await copy.equals("items");
      };
      await copiesAgain(
        "alter table items add token uuid default gen_random_uuid()",
      );
      await copiesAgain("alter table items alter n type int using id * 2");
      await copy.stop();
      await copiesAgain("alter table items drop token, add token uuid");
      assert(copy.rows("items").every(({ token }) => token === null));
    },
  );
});

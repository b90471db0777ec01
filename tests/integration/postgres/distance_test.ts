/** The numbers of round trips to a distant PostgreSQL. */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { Buffer } from "node:buffer";
import {
  type Answer,
  RowConnection,
} from "../../../lib/connectors/postgres/backfill/row_connection.ts";
import {
  connect,
  disconnect,
} from "../../../lib/connectors/postgres/database.ts";
import {
  postgresSink,
  postgresSource,
} from "../../../lib/connectors/postgres/definition.ts";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { postgresSinkCopyRowsMin } from "../../../lib/connectors/postgres/limits.ts";
import { postgresDialect } from "../../../lib/connectors/postgres/query/session.ts";
import { copyIn } from "../../../lib/connectors/postgres/wire/copy_in.ts";
import { JsonNulls } from "../../../lib/connectors/shared/sql/json_nulls.ts";
import { RowBuffer } from "../../../lib/connectors/shared/sql/query/row_buffer.ts";
import { optionsOf, stageOf } from "../../fixtures/drivers/direct_stage.ts";
import { assertTrips } from "../../fixtures/net/link.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import { pgbouncerMissing } from "../../fixtures/servers/pgbouncer.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { trialOf } from "../sql/created_tables.ts";
import { distanceSteps, statementTrips } from "../sql/distance_steps.ts";

/** The first value of each row. */
function textsOf({ view, starts }: Answer): string[] {
  return starts.map((at) =>
    `${
      Buffer.from(view.buffer, view.byteOffset + at + 6, view.getInt32(at + 2))
    }`
  );
}

testOrSkip(
  postgresMissing ?? pgbouncerMissing,
  "a distant PostgreSQL behind PgBouncer",
  async (t) => {
    await using server = await PostgresServer.start({
      roundTripMs: 2,
      pgbouncer: { poolSize: 2 },
    });
    const { link, sql } = server, url = `${server.url}?sslmode=disable`;
    const trial = await trialOf(
      postgresSink,
      { url },
      (text) => sql.unsafe(text).values(),
    );

    const large = Array.from(
      { length: postgresSinkCopyRowsMin },
      (_, n) => `{"n":${n}}`,
    );
    const waitsForLock = async () =>
      (await sql`select from pg_locks where not granted`).length > 0;

    await distanceSteps(t, trial, link);

    await t.step(
      "a large batch has its statements in two round trips, and checks its lease",
      async () => {
        await sql`create table large (n int primary key, command text default left(current_query(), 4))`;
        await using sink = await trial.open("large", { create: false });
        const ended = new ConveyorError(
          Code.Unavailable,
          "The lease has ended",
        );
        await assertRejects(
          () =>
            sink.write(
              large,
              undefined,
              undefined,
              () => Promise.reject(ended),
            ),
          Error,
          ended.message,
        );
        assertEquals(await server.count("large"), 0);
        await sink.write([]);
        const trips = await statementTrips(link, () => sink.write(large));
        // The data and its end do not wait, but an answer can come before them.
        assertTrips(trips.filter((trip) => /^[PQ] .*[a-z]{4}/.test(trip)), 2);
        assertEquals(
          await trial.rows("select command, count(*) from large group by 1"),
          [`copy|${large.length}`],
        );
      },
    );

    await t.step("a COPY that is given up does not commit later", async () => {
      await sql.unsafe(`create table given_up (n int);
        create function rest() returns trigger language plpgsql as $$ begin
          perform pg_advisory_xact_lock(1); return null;
        end $$;
        create trigger rest after insert on given_up execute function rest()`);
      await using sink = await trial.open("given_up", { create: false });
      using locker = await sql.reserve();
      await locker`select pg_advisory_lock(1)`;
      const stop = new AbortController();
      const ended = assertRejects(() =>
        sink.write(large, undefined, stop.signal)
      );
      await until(waitsForLock);
      stop.abort();
      await ended;
      await locker`select pg_advisory_unlock(1)`;
      await sink.write(large);
      await locker.unsafe("begin; lock table given_up; commit");
      assertEquals(await server.count("given_up"), large.length);
    });

    await t.step("tables that meet a deadlock are written alone", async () => {
      const options = { create: false, unknown_fields: "ignore" };
      await using sink = await trial.open("{{json.to}}", options);
      using other = await sql.reserve();
      await other.unsafe(
        "begin; set local deadlock_timeout = '1min'; lock far1",
      );
      const writing = sink.write(
        ["far0", "far1", "far2"].map((to) => `{"to":"${to}","id":6}`),
      );
      await until(waitsForLock);
      await other.unsafe("lock far0; commit");
      assertEquals(await writing, ["ok", "ok", "ok"]);
      assertEquals(await trial.rows("select max(id) from far2"), ["6"]);
    });

    await t.step(
      "COPY sends its data before the server has answered",
      async () => {
        await using owner = new AsyncDisposableStack();
        const client = owner.adopt(
          connect({ url, tls: undefined }),
          disconnect,
        );
        await sql`create table early (n int)`;
        using locker = await sql.reserve();
        await locker.unsafe("begin; lock table early");
        async function* pieces() {
          yield* ["1\n", "2\n"].map((line) => Buffer.from(line));
          await locker`commit`;
        }
        await client.begin((each) =>
          copyIn(each, "copy early from stdin", pieces())
        );
        await assertRejects(
          () =>
            client.begin((each) =>
              copyIn(each, "copy missing from stdin", [Buffer.from("3\n")])
            ),
          Error,
          "does not exist",
        );
        assertEquals(`${await client`select n from early`.values()}`, "1,2");
      },
    );

    await t.step(
      "a query is described in two round trips, and read in one",
      async () => {
        const query = "select generate_series(1, 50000) as n";
        const options = optionsOf(postgresSource, { url, query }) as Parameters<
          typeof postgresDialect
        >[0];
        await using owner = new AsyncDisposableStack();
        const session = owner.adopt(
          postgresDialect(options, stageOf().log).open(),
          (it) => it.close(),
        );
        const rows = new RowBuffer(new Uint8Array(0), false, new JsonNulls());
        const trips = await statementTrips(link, async () => {
          await session.describe();
          await session.select("");
          while (await session.fetch(rows));
        });
        assertTrips(trips, 3);
        assertEquals(rows.batch.count, 50_000);
        rows.batch.release();
      },
    );

    await t.step("queries for rows share a round trip", async () => {
      await using owner = new AsyncDisposableStack();
      const connection = owner.adopt(
        new RowConnection(
          { url: `${server.unpooledUrl}?sslmode=disable`, tls: undefined },
          {},
        ),
        (it) => it.close(),
      );
      const rows = (text: string, count: number) =>
        connection.query(`select $1::text from generate_series(1, ${count})`, [
          text,
        ]);
      (await rows("released", 9_000)).release();
      const counts = [1, 9_000, 0, 2, 20_000, 3];
      const trips = await statementTrips(link, async () => {
        const failed = assertRejects(() => connection.query("select 1 / 0"));
        const answers = await Promise.all(
          counts.map((n) => rows(`of ${n}`, n)),
        );
        await failed;
        assertEquals(
          answers.map(textsOf),
          counts.map((n) => Array(n).fill(`of ${n}`)),
        );
      });
      assertTrips(trips, 1);

      const large = "x".repeat(2 ** 20);
      const [cut] = await Promise.all([
        rows(large, 20),
        assertRejects(() => rows("behind", 1), Error, "closed"),
      ]);
      assert(cut.isCut && connection.isClosed);
      assert(textsOf(cut).join("") === large.repeat(5));
    });
  },
);

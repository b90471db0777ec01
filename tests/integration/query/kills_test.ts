/**
 * Goal: a query source loses no row under late commits and `kill -9`. Method: the pipeline of the manual
 * copies a table, with a short overlap, while seeded transactions insert and update rows. Some commit many
 * rounds late, so far beyond the overlap, and some write many rows with one time. Router and server crash
 * at random. At the end, the copy equals the table. With `-- long` there are more rounds and seeds.
 */
import { assertEquals, assertMatch } from "@std/assert";
import type postgres from "postgres";
import { parse } from "yaml";
import type { Random } from "../../../lib/base/random.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { blockUnder } from "../../fixtures/manual/manual_blocks.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { progressOf } from "../../fixtures/routers/progress.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { SqliteFile } from "../sqlite/file.ts";
import { testSeeds } from "../../fixtures/test_seed.ts";

const isLong = Deno.args.includes("long");
const seeds = testSeeds(isLong ? 4 : 1);
const rounds = isLong ? 60 : 6;

/** A writer changes only its own rows, so no writer waits for another. */
class Writer {
  #open: postgres.ReservedSql | undefined;

  constructor(
    readonly server: PostgresServer,
    readonly number: number,
    readonly random: Random,
  ) {}

  async write(): Promise<void> {
    const { random, number } = this;
    const sql = this.#open ?? await this.server.sql.reserve();
    if (!this.#open) await sql`begin`;
    this.#open = sql;
    await sql`insert into orders (writer)
      select ${number} from generate_series(1, ${
        Math.ceil(random() ** 3 * 9_000)
      }::int)`;
    await sql`update orders set changes = changes + 1, updated_at = now()
      where writer = ${number} and id % 50 = ${Math.floor(random() * 50)}`;
  }

  async commit(): Promise<void> {
    await this.#open?.unsafe("commit");
    this.#open?.release();
    this.#open = undefined;
  }
}

for (const seed of seeds) {
  testOrSkip(
    postgresMissing,
    `a query source loses no row, SEED ${seed}`,
    async () => {
      const random = seededRandom(seed);
      await using server = await PostgresServer.start();
      using file = new SqliteFile();
      await using router = await HostedRouter.start({
        env: { PG_URL: server.url.replace("postgres:elephant", "reader:owl") },
      });
      await server.sql.unsafe(
        `create table orders (id serial primary key, writer int,
        changes int default 0, updated_at timestamptz default now());
      create index on orders (updated_at);
      create user reader password 'owl'; grant select on orders to reader`,
      );
      file.exec(
        "pragma journal_mode = wal; create table orders (id integer primary key, writer, changes, updated_at)",
      );
      const pipeline = parse(
        await blockUnder(
          "docs/reference/connectors/query.md",
          "A query as a source",
          "yaml",
        ),
      );
      const [read, copy] = pipeline.stages;
      Object.assign(read.connector.postgres, { overlap: "1ms", every: "20ms" });
      copy.connector.sqlite.path = file.path;
      const { stdout, stderr } = await router.tryApply(
        JSON.stringify(pipeline),
      );
      assertMatch(stdout + stderr, /sees no deletes/);

      const hasArrived = (id: number) =>
        file.values(`select 1 from orders where id = ${id}`).length > 0;
      const writers = [1, 2, 3].map((n) => new Writer(server, n, random));
      for (let round = 1; round <= rounds; round++) {
        for (const writer of writers) await writer.write();
        const [mark] = await server
          .sql`insert into orders default values returning id`;
        await until(() => hasArrived(mark!.id), {
          progress: progressOf(router, pipeline.id),
        });
        const serverDies = round % 6 === 4;
        for (const writer of writers) {
          if (serverDies || random() < 0.5) await writer.commit();
        }
        // The kill comes at some row of the late transactions, or at once.
        const count = () =>
          Number(file.values("select count(*) from orders")[0]![0]);
        const share = random(),
          before = count(),
          all = await server.count("orders");
        await until(() => count() >= before + share * (all - before), {
          pollMs: 10,
          progress: count,
        }).catch(
          (cause) => {
            throw new Error(
              `Round ${round}: ${count()} of ${all} rows have arrived`,
              { cause },
            );
          },
        );
        if (serverDies) await server.crash();
        else if (round % 2) await router.restart();
      }
      for (const writer of writers) await writer.commit();

      const query = "select id || ' ' || changes from orders order by id";
      const expected = (await server.sql.unsafe(query).values()).join();
      const found = () => file.values(query).join();
      await until(() => found() === expected, { progress: found }).catch(() =>
        assertEquals(found(), expected)
      );
    },
  );
}

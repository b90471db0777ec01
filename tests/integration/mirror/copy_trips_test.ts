/** The round trips that the source of a mirror needs for a table and for a chunk. */
import { assertEquals } from "@std/assert";
import { driver as mysqlDriver } from "../../../lib/connectors/mysql/changes/source.ts";
import { mysqlSource } from "../../../lib/connectors/mysql/source_definition.ts";
import { postgresSource } from "../../../lib/connectors/postgres/definition.ts";
import { driver as postgresDriver } from "../../../lib/connectors/postgres/source.ts";
import type {
  Reader,
  StageContext,
} from "../../../lib/connectors/shared/contract/contract.ts";
import { recordsOf } from "../../fixtures/drivers/batches.ts";
import {
  optionsOf,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { assertTrips, type Link } from "../../fixtures/net/link.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  flavors,
  mysqlMissing,
  MySqlServer,
} from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

interface Database {
  readonly link: Link;
  readonly open: (stage: StageContext) => Reader;
  readonly run: (statements: string[]) => Promise<unknown>;
  /** The round trips of a read that finds nothing to do, and of a step. */
  readonly start: number;
  readonly step: number;
  /** The further trips of a large table. The link counts the trips of each of its connections. */
  readonly further?: number;
}

/** Looks at the catalog, and signs of life, follow a timer. */
const tripsEachSecond = 6;

async function tripSteps(
  t: Deno.TestContext,
  { link, open, run, start, step, further = 0 }: Database,
): Promise<void> {
  const stage = stageOf();
  let cursor: string | undefined;

  /** Reads to the end in at most `max` round trips. Returns the ids that each table has sent. */
  async function read(max: number): Promise<Record<string, number[]>> {
    const ids: Record<string, number[]> = {}, reader = open(stage);
    const { signal } = new AbortController(), startMs = performance.now();
    const trips = await link.tripsOf(async () => {
      const from = { partition: 0, cursor, until: "now", signal } as const;
      for await (const event of reader.read(from)) {
        for (const record of recordsOf(event)) {
          cursor = record.cursor;
          if (record.skip) continue;
          const { table, after } = JSON.parse(textOf(record.payload));
          if (after) (ids[table.split(".")[1]] ??= []).push(after.id);
        }
      }
    });
    await reader.close?.();
    const seconds = Math.floor((performance.now() - startMs) / 1_000);
    assertTrips(trips, max + seconds * tripsEachSecond);
    return ids;
  }
  const upTo = (count: number) => Array.from({ length: count }, (_, n) => n);
  /** Each row has a text of `bytes`. */
  const table = (name: string, rows: number, bytes: number) => [
    `create table ${name} (id int primary key, note text)`,
    `insert into ${name} values ${
      upTo(rows).map((id) => `(${id}, repeat('x', ${bytes}))`)
    }`,
  ];
  const names = upTo(110).map((n) => `small${n}`);
  const each = (ids: number[]) =>
    Object.fromEntries(names.map((name) => [name, ids]));

  await t.step("a hundred small tables share a step", async () => {
    await run(names.flatMap((name) => table(name, 2, 1)));
    assertEquals(await read(start + 3 * step), each([0, 1]));
  });

  await t.step("their first changes cost no round trip", async () => {
    await run(names.map((name) => `insert into ${name} values (2, '')`));
    assertEquals(await read(start), each([2]));
  });

  await t.step("a chunk takes one step", async () => {
    await run(table("large", 1_000 + 6 * 3_000, 1_000));
    assertEquals(await read(start + 9 * step + further), {
      large: upTo(19_000),
    });
  });

  await t.step("a request that is cut loses no row of its tables", async () => {
    await run([
      ...table("cut1", 100, 40_000),
      ...table("cut2", 200, 40_000),
      ...table("cut3", 1_200, 1),
      ...table("cut4", 1, 1),
    ]);
    assertEquals(await read(start + 12 * step), {
      cut1: upTo(100),
      cut2: upTo(200),
      cut3: upTo(1_200),
      cut4: [0],
    });
  });
}

testOrSkip(postgresMissing, "a copy from a distant PostgreSQL", async (t) => {
  await using server = await PostgresServer.start({ roundTripMs: 2 });
  const options = optionsOf(postgresSource, {
    url: `${server.url}?sslmode=disable`,
    tables: ["public.*"],
    existing_rows: true,
  });
  await tripSteps(t, {
    link: server.link,
    open: (stage) => postgresDriver.open(options, stage) as Reader,
    run: (statements) => server.sql.unsafe(statements.join(";")),
    start: 40,
    step: 2,
    // Three logins, and the borders of each step.
    further: 3 * 5 + 6,
  });
});

for (const flavor of flavors) {
  testOrSkip(
    mysqlMissing(flavor),
    `a copy from a distant ${flavor}`,
    async (t) => {
      await using server = await MySqlServer.start({ flavor, roundTripMs: 2 });
      const options = optionsOf(mysqlSource, {
        url: `${server.url}?ssl-mode=disabled&allowPublicKeyRetrieval=true`,
        tables: ["shop.*"],
        existing_rows: true,
      });
      await tripSteps(t, {
        link: server.link,
        open: (stage) => mysqlDriver.open(options, stage) as Reader,
        run: (statements) => server.query(...statements),
        start: 55,
        step: 3,
      });
    },
  );
}

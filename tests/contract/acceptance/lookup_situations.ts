/** The situations that every lookup must pass, in the pipeline `in -> find -> out`. A new entry runs for all. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { bytesOf } from "../../fixtures/drivers/direct_stage.ts";
import { integerKeys, none, resultsAt, timeKeys } from "./spellings.ts";
import { type Database, needed } from "./subject.ts";
import type { Trial } from "./trial.ts";

type Situation = (trial: Trial, database: Database) => Promise<void>;

const byId = "select name, zip from customers where id = $1;";
const byZipOrName = "select id from customers where zip = $1 or name = $1";
const zoe = { name: 'Zoë "Z"', zip: "007" };

export const lookupSituations = {
  /** No digit is lost. A key that no row can have is a miss, and its record passes. */
  async "exact values"(trial, database): Promise<void> {
    await start(trial, database, byId);
    const hits = ["1", '"1"', "2", "9007199254740993"];
    const misses = [
      ...["9007199254740992", '""', '"x\' or 1=1"', "1.5", "null"],
      ...['"\\u0000"', "[1]"],
    ];
    const records = [...hits, ...misses, "1"].map((id) => `{"id":${id}}`);
    assertEquals(await find(trial, ...records, "{}"), [
      ...[zoe, zoe, { name: "" }, { name: "big", zip: "007" }],
      ...misses.map(() => ({})),
      zoe,
      {},
    ]);
  },

  async spellings(trial, database): Promise<void> {
    const rows = [10, 12, 14].map((n) => `(${n}, '2026-01-31 ${n}:00:00')`);
    await database.run(
      `create table hours (id int, began timestamp); insert into hours values ${rows}`,
    );
    const query = "select id from hours where id = $1 or began = $2";
    await start(trial, database, query, { key_fields: ["json.id", "json.at"] });
    const found: { id?: string }[] = await find(
      trial,
      ...integerKeys.map(([id]) => `{"id":${id},"at":"2000-01-01 00:00:00"}`),
      ...timeKeys.map(([at]) => `{"id":0,"at":${at}}`),
    );
    assertEquals(
      found.map(({ id }) => id ?? none),
      resultsAt(trial.connector, [...integerKeys, ...timeKeys]),
    );
  },

  /** The stage has two keys and a prefix, and drops a miss. */
  async "several keys"(trial, database): Promise<void> {
    const query = "select id from customers where name = $2 and zip = $1 -- $3";
    await start(trial, database, query, {
      key_fields: ["json.a.zip", "json.name"],
      output_prefix: "c.",
      on_miss: "drop",
    });
    assertEquals(
      await find(
        trial,
        '{"a":{"zip":"7"},"name":"big"}',
        '{"a":{"zip":"007"},"name":"big"}',
      ),
      [{ "c.id": "9007199254740993" }],
    );
  },

  /** Only the records that are at fault become dead letters, each with its reason. */
  async "bad records"(trial, database): Promise<void> {
    const query =
      `select name, ${database.failing} as n from customers where id = $1`;
    await start(trial, database, query, { on_miss: "error" });
    await database.run(
      `insert into customers values (4, '${"x".repeat(70_000)}', '')`,
    );
    const records = [1, 2, 4, 5, 1].map((id) => `{"id":${id}}`);
    assertEquals((await find(trial, ...records, "{")).length, 2);
    assertMatch(
      (await reasons(trial)).join("\n"),
      /refused the lookup.*\n.*must be JSON.*\n.*at most 65536 bytes.*\n.*found nothing[^\n]*$/,
    );
  },

  async "several rows"(trial, database): Promise<void> {
    await start(trial, database, byZipOrName);
    assertEquals(await find(trial, '{"id":"big"}', '{"id":"007"}'), [
      { id: "9007199254740993" },
    ]);
    assertMatch(
      (await reasons(trial)).join("\n"),
      /^The query finds several rows[^\n]*$/,
    );
  },

  /** A batch in which all records fail is no outage, so the stage does not wait. */
  async "only bad records"(trial, database): Promise<void> {
    await start(trial, database, byZipOrName, { on_miss: "error" });
    assertEquals((await find(trial, '{"id":"big"}')).length, 1);
    for (const record of ['{"id":"007"}', '{"id":"none"}', "{"]) {
      assertEquals(await find(trial, ...Array(6).fill(record)), []);
    }
    assertEquals((await reasons(trial)).length, 18);
  },

  /** The cache keeps the keys that were used last. A key that it has dropped shows a new column. */
  async cache(trial, database): Promise<void> {
    await database.run(
      "create table prices (id int); insert into prices values (1), (2)",
    );
    await start(trial, database, "select * from prices where id = $1", {
      cache_ttl: "1h",
      cache_entries: 2,
    });
    await find(trial, '{"id":1}', '{"id":2}');
    await database.run(
      "alter table prices add more text; update prices set more = 'm'",
    );
    assertEquals(await find(trial, '{"id":1}'), [{ id: "1" }]);
    await find(trial, '{"id":3}');
    assertEquals(await find(trial, '{"id":1}', '{"id":2}'), [
      { id: "1" },
      { id: "2", more: "m" },
    ]);
  },

  /** The outage outlasts the stage's attempts. Records wait without an ack. */
  async outage(trial, database): Promise<void> {
    await start(trial, database, byId);
    await find(trial, '{"id":1}');
    const [finding] = await trial.during(
      needed(database, "outage"),
      async () => {
        const finding = find(trial, '{"id":1}'), isAcked = trial.begin(finding);
        await trial.reported();
        await trial.until(async () =>
          (await trial.stages())["find"]!.errors > 1n
        );
        assert(!isAcked(), "no ack comes while the server is down");
        return [finding];
      },
    );
    assertEquals(await finding, [zoe]);
  },

  /** `apply` refuses a query that cannot work, or that would write. */
  async "wrong query"(trial, database): Promise<void> {
    await createCustomers(database);
    for (
      const [query, reason] of [
        ["select nme from customers where id = $1", /nme/],
        [
          "select id, id from customers where id = $1",
          /two columns named "id"/,
        ],
        [
          "delete from customers where id = $1 returning id",
          /syntax error|error in your SQL syntax/,
        ],
      ] as const
    ) {
      const applying = apply(trial, database, query);
      assertMatch(
        (await rejection(applying, Code.InvalidArgument)).message,
        reason,
      );
    }
  },
} satisfies { readonly [name: string]: Situation };

async function createCustomers(database: Database): Promise<void> {
  await database.run(`
    create table customers (id bigint primary key, name text, zip text);
    insert into customers values (1, 'Zoë "Z"', '007'), (2, '', null), (9007199254740993, 'big', '007')`);
}

async function start(
  trial: Trial,
  database: Database,
  query: string,
  lookup: object = {},
): Promise<void> {
  await createCustomers(database);
  await trial.serveReceiver();
  await apply(trial, database, query, lookup);
}

function apply(
  trial: Trial,
  { options }: Database,
  query: string,
  lookup: object = {},
): Promise<unknown> {
  const { id, connector } = trial;
  return trial.applyFile({
    id,
    enabled: true,
    stages: [
      { id: "in", source: id },
      {
        id: "find",
        connector: { [connector]: { ...options, query } },
        lookup: { key_fields: ["json.id"], ...lookup },
        retry: { max_attempts: 1 },
      },
      { id: "out", sink: id },
    ],
    edges: ["in -> find -> out"],
  });
}

/** Pushes records, and returns the metadata of the records that arrive. */
async function find(
  trial: Trial,
  ...payloads: readonly string[]
): Promise<object[]> {
  await trial.push(payloads.map((text) => ({ payload: bytesOf(text) })));
  return trial.receiver.metadata.splice(0);
}

async function reasons(trial: Trial): Promise<string[]> {
  return (await trial.takeDeadLetters()).map(({ errorMessage }) => errorMessage)
    .sort();
}

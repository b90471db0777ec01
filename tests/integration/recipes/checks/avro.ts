/** The router is killed while a batch waits for a lock of the table. The schema changes meanwhile. */
import { assertEquals } from "@std/assert";
import type { RecipeChecks } from "../../../fixtures/manual/recipe.ts";
import { MockRegistry } from "../../../fixtures/mocks/mock_registry.ts";
import { until } from "../../../fixtures/time/until.ts";
import { kafkaMissing, KafkaServer } from "../../../fixtures/servers/kafka.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../../fixtures/servers/postgres.ts";

const fields = Object.entries({
  id: "long",
  total: { type: "bytes", logicalType: "decimal", precision: 30, scale: 2 },
  at: { type: "long", logicalType: "timestamp-micros" },
  receipt: ["null", "bytes"],
}).map(([name, type]) => ({ name, type }));

const firstId = 2n ** 62n;

/** Every tenth order is not paid. */
function orders(from: number, to: number, receipt = ""): string[] {
  return Array.from({ length: to - from }, (_, i) => {
    const n = from + i, total = n % 10 ? "12345678901234567890.10" : "0";
    return `{"id":${
      firstId + BigInt(n)
    },"total":${total},"at":"2026-01-31T08:00:00.123456Z"${receipt}}`;
  });
}

export const checks: RecipeChecks = {
  "From an Avro topic to PostgreSQL": {
    missing: kafkaMissing ?? postgresMissing,
    async check(recipe) {
      await using kafka = await KafkaServer.start();
      await using database = await PostgresServer.start();
      await using registry = new MockRegistry();
      const { sql } = database;
      const version = (count: number) =>
        registry.avro("orders-value", {
          type: "record",
          name: "Order",
          fields: fields.slice(0, count),
        });
      const hasRows = (count: number) =>
        until(async () => await database.count("orders") === count);
      const page = new URL(
        "../../../../docs/tasks/recipes.md",
        import.meta.url,
      );
      await sql.unsafe(
        /^create table orders .*receipt.*$/m.exec(
          Deno.readTextFileSync(page),
        )![0],
      );
      await kafka.createTopic("orders", 3);
      const first = await version(3);
      await kafka.produce("orders", orders(0, 2_000).map(first));
      recipe.replace("postgres://ada@localhost/shop", database.url);
      recipe.replace("kafka.example.com:9092", kafka.address);
      recipe.replace("https://registry.example.com", registry.url);
      await recipe.run();
      await hasRows(1_800);
      await sql.begin(async (locker) => {
        await locker`lock table orders`;
        await kafka.produce("orders", orders(2_000, 4_000).map(first));
        await until(async () =>
          (await locker`select from pg_locks where not granted`).length > 0
        );
        await recipe.crash();
      });
      const later = orders(4_000, 6_000, ',"receipt":"AP8="').map(
        await version(4),
      );
      await kafka.produce("orders", ["not Avro", ...later]);
      await recipe.shell("conveyor serve orders.yaml &");
      await hasRows(5_400);
      const rows = await sql`
        select total::text, to_char(at at time zone 'utc', 'SS.US') as at, encode(receipt, 'hex') as receipt,
          count(*)::int, sum(id - ${`${firstId}`}::bigint)::int
        from orders group by 1, 2, 3 order by 3`;
      const same = { total: "12345678901234567890.10", at: "00.123456" };
      assertEquals(
        [...rows],
        [
          { ...same, receipt: "00ff", count: 1_800, sum: 9_000_000 },
          { ...same, receipt: null, count: 3_600, sum: 7_200_000 },
        ],
      );
      let letters: string[] = [];
      await until(async () => {
        const output = await recipe.shell("conveyor letters list");
        return (letters = output.match(/ INVALID_ARGUMENT .*| DATA_LOSS .*/g) ??
          []).length > 0;
      });
      assertEquals(
        letters.map((line) => line.includes("Cannot decode the value")),
        [true],
      );
      await recipe.shell("kill $!; wait $! || true");
    },
  },
};

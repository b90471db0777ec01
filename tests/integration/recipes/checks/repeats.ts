/** A router is killed, and the others get its payments again. The cluster also tries `dedupe`, as the recipe advises. */
import { assertEquals } from "@std/assert";
import type { Recipe, RecipeChecks } from "../../../fixtures/manual/recipe.ts";
import { freePorts } from "../../../fixtures/process/free_ports.ts";
import { until } from "../../../fixtures/time/until.ts";
import { kafkaMissing, KafkaServer } from "../../../fixtures/servers/kafka.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../../fixtures/servers/postgres.ts";

export const checks: RecipeChecks = {
  "Drop repeats across three routers": {
    missing: postgresMissing ?? kafkaMissing,
    async check(recipe) {
      await using database = await PostgresServer.start();
      await using kafka = await KafkaServer.start();
      const ports = freePorts(6);
      for (
        const [at, shown] of [7001, 7002, 7003, 7011, 7012, 7013].entries()
      ) {
        recipe.replace(`:${shown}`, `:${ports[at]}`);
        recipe.replace(` ${shown}`, ` ${ports[at]}`);
      }
      recipe.replace("postgres://ada@localhost/shop", database.url);
      await recipe.run();
      assertEquals(await database.count("payments"), 1);
      await useDedupe(recipe, kafka, database);

      const push = (router: string, count: number, cents: number) =>
        recipe.shell(
          `seq -f '{"id":%g,"cents":${cents}}' ${count} | conveyor push till --router http://$${router}`,
        );
      await push("c", 100, 1);
      await recipe.crash();
      await push("a", 200, 2);
      await push("b", 300, 3);
      const rows = await database
        .sql`select cents::int, count(*)::int from payments group by 1 order by 1`;
      assertEquals(rows.map(Object.values), [
        [1, 99],
        [2, 100],
        [3, 100],
        [950, 1],
      ]);
      await recipe.shell("kill $(jobs -p); wait");
    },
  },
};

async function useDedupe(
  recipe: Recipe,
  kafka: KafkaServer,
  database: PostgresServer,
): Promise<void> {
  await database.sql`create table firsts (id int)`;
  await kafka.createTopic("wide", 3);
  for (const partition of [0, 1, 2]) {
    await kafka.produce("wide", ['{"id":9}', `{"id":${partition}}`], partition);
  }
  const topic = { brokers: kafka.addresses, topic: "wide" };
  const table = { url: "${env:DATABASE_URL}", table: "firsts" };
  const stages = [
    { id: "in", connector: { kafka: topic } },
    { id: "new", dedupe: { key: "json.id", within: "1h" } },
    { id: "out", connector: { postgres: table } },
  ];
  const edges = ["in -> new -> out"];
  recipe.write(
    "new.yaml",
    JSON.stringify({ id: "wide", enabled: true, stages, edges }),
  );
  await recipe.shell("conveyor apply -f new.yaml --router http://$a");
  await until(async () =>
    (await database.sql`select distinct id from firsts`).length === 4
  );
  assertEquals(await database.count("firsts"), 4);
}

/** A router is killed, and the others get its payments again. Then the cluster tries the advice of `apply` for `dedupe`. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import type { Recipe, RecipeChecks } from "../../../fixtures/manual/recipe.ts";
import { freePorts } from "../../../fixtures/process/free_ports.ts";
import { until } from "../../../fixtures/time/until.ts";
import { kafkaMissing, KafkaServer } from "../../servers/kafka.ts";
import { postgresMissing, PostgresServer } from "../../servers/postgres.ts";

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
      await followWarning(recipe, kafka, database);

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
      assertEquals(rows.map(Object.values), [[1, 99], [2, 100], [3, 100], [
        950,
        1,
      ]]);
      await recipe.shell("kill $(jobs -p); wait");
    },
  },
};

async function followWarning(
  recipe: Recipe,
  kafka: KafkaServer,
  database: PostgresServer,
): Promise<void> {
  const apply = (topic: string, routers: number[] = []) => {
    const stages = [
      {
        id: "in",
        routers,
        connector: { kafka: { brokers: kafka.addresses, topic } },
      },
      { id: "new", dedupe: { key: "json.id", within: "1h" } },
      {
        id: "out",
        connector: {
          postgres: { url: "${env:DATABASE_URL}", table: "firsts" },
        },
      },
    ];
    const enabled = routers.length > 0;
    recipe.write(
      "new.yaml",
      JSON.stringify({
        id: topic,
        enabled,
        stages,
        edges: ["in -> new -> out"],
      }),
    );
    return recipe.shell("conveyor apply -f new.yaml --router http://$a");
  };
  await database.sql`create table firsts (id int)`;
  await kafka.createTopic("narrow");
  await kafka.createTopic("wide", 3);
  for (const partition of [0, 1, 2]) {
    await kafka.produce("wide", ['{"id":9}', `{"id":${partition}}`], partition);
  }
  assertStringIncludes(await apply("wide"), "Or give the source routers: [1]");
  const quiet = await apply("narrow") + await apply("wide", [1]);
  assertEquals(quiet.match(/.*can miss repeats.*/), null);
  await until(async () =>
    (await database.sql`select distinct id from firsts`).length === 4
  );
  assertEquals(await database.count("firsts"), 4);
}

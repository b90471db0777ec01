/** The recipes that keep a router running: a system of services, and a webhook. */
import { assertEquals, assertMatch } from "@std/assert";
import { resolve } from "node:path";
import type { RecipeChecks } from "../../../fixtures/manual/recipe.ts";
import { packInto } from "../../../fixtures/package/tarballs.ts";
import { freePort } from "../../../fixtures/process/free_ports.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../../fixtures/servers/postgres.ts";
import { until } from "../../../fixtures/time/until.ts";

export const checks: RecipeChecks = {
  "Start a system of services": async (recipe) => {
    await packInto(resolve(recipe.folder, "../conveyor"));
    recipe.write("dev.log", "");
    recipe.replace("conveyor dev", "conveyor dev >> dev.log 2>&1 &");
    assertMatch(await recipe.run(), /pass 2\n.*fail 0/);
    await until(() => recipe.read("dev.log").includes("2 x tea, 900 cents"));
  },
  "Receive webhooks": {
    missing: postgresMissing,
    async check(recipe) {
      await using database = await PostgresServer.start();
      const address = `127.0.0.1:${freePort()}`;
      recipe.replace("127.0.0.1:8080", address);
      recipe.replace("postgres://ada@localhost/shop", database.url);
      await recipe.run();
      const rows = () => database.count("events").catch(() => 0);
      await until(async () => await rows() === 1);
      await database.kill();
      await recipe.shell(
        `for id in 1 2; do curl -fsS -d '{"id":'$id',"type":"paid"}' ${address}; done`,
      );
      await database.restart();
      await until(async () => await rows() > 1);
      assertEquals(await rows(), 2);
    },
  },
};
